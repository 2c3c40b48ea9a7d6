/** The front page: the newest listings, each with its live price. */
import { client, type Visit } from './client.js';
import { cover } from './cover.js';
import { dollars, h } from './elements.js';

/** Puts a card at the front of the list. The result removes it. */
function addCard(list: HTMLElement, key: string, signal: AbortSignal): () => void {
  const link = h('a', { href: `#listing/${key}`, className: 'panel' }, 'Loading…');
  const card = h('li', {}, link);
  list.prepend(card);
  const stop = client.listings.of(key, { signal }).watch((listing) => {
    if (!listing) return;
    link.replaceChildren(
      cover(key, listing.title),
      h('h2', {}, listing.title),
      h('p', { className: 'price' }, dollars(listing.price)),
      h('p', { className: 'note' }, `Sold by ${listing.seller}`),
    );
  });
  return () => {
    stop();
    card.remove();
  };
}

/** New listings appear as they come. */
export function catalogView({ signal }: Visit): HTMLElement {
  const list = h('ul', { className: 'cards' });
  const note = h('p', { className: 'note' });
  const cards = new Map<string, () => void>();
  client.catalogs.of('all', { signal }).watch(({ newest }) => {
    note.textContent =
      newest.length > 0 ? 'Ask the seller, or make an offer.' : 'Nothing is for sale yet. Be the first!';
    for (const key of newest.toReversed()) if (!cards.has(key)) cards.set(key, addCard(list, key, signal));
    for (const [key, remove] of cards) {
      if (newest.includes(key)) continue;
      remove();
      cards.delete(key);
    }
  });
  return h('section', { className: 'stack' }, h('h1', {}, 'Good things, second hand'), note, list);
}
