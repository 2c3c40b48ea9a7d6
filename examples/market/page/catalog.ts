/** The front page: what is for sale, newest first. */
import { watchQuery } from 'nact-groups/client';
import type { Listing } from '../objects/listing.js';
import { client, type Visit } from './client.js';
import { cover } from './cover.js';
import { dollars, h } from './elements.js';
import { cardList } from './list.js';

/** Listings come, go and change their prices while it is shown. */
export function catalogView(cursor: string | undefined, { signal }: Visit): HTMLElement {
  const { elements, show, fail } = cardList<Listing>({
    href: '#',
    ifEmpty: 'Nothing is for sale.',
    card: ({ key, value: { title, price, seller } }) => [
      cover(key, title),
      h('h2', {}, title),
      h('p', { className: 'price' }, dollars(price)),
      h('p', { className: 'note' }, `Sold by ${seller}`),
    ],
  });
  signal.addEventListener('abort', watchQuery(client.listings, 'forSale', { cursor }, show, fail));
  return h('section', { className: 'stack' }, h('h1', {}, 'Good things, second hand'), ...elements);
}
