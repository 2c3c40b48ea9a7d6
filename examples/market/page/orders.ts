/** What a member has bought or sold, newest first. */
import { watchQuery } from 'nact-groups/client';
import type { Order } from '../objects/order.js';
import { client, type Visit } from './client.js';
import { dollars, h } from './elements.js';
import { cardList } from './list.js';

/** The page names only the query. The server knows whose orders that means. */
export function ordersView(query: 'bought' | 'sold', cursor: string | undefined, { signal }: Visit): HTMLElement {
  const { elements, show, fail } = cardList<Order>({
    href: `#${query}`,
    ifEmpty: 'Nothing yet.',
    card: ({ value: { title, price, buyer, seller } }) => [
      h('h2', {}, title),
      h('p', { className: 'price' }, dollars(price)),
      h('p', { className: 'note' }, `From ${seller} to ${buyer}`),
    ],
  });
  signal.addEventListener('abort', watchQuery(client.orders, query, { cursor }, show, fail));
  return h('section', { className: 'stack' }, h('h1', {}, `What you have ${query}`), ...elements);
}
