/** One listing with its live price, beside its chat. */
import { chatPanel } from './chat.js';
import { client, type Visit } from './client.js';
import { cover } from './cover.js';
import { dollars, field, form, h, priceInput } from './elements.js';

function priceForm(label: string, verb: string, action: (price: number) => Promise<void>): HTMLElement {
  const price = priceInput();
  return form('row', [field(label, price), h('button', {}, verb)], async () => {
    await action(price.valueAsNumber);
    price.value = '';
  });
}

function dealing(key: string, seller: string, { me }: Visit): HTMLElement {
  if (!me) return h('p', { className: 'note' }, 'Sign in to make an offer.');
  if (me === seller) return priceForm('New price', 'Change', client.listings.of(key).reprice);
  return priceForm('Your private offer', 'Offer', client.chats.of(key).offer);
}

/** Only the price of a listing changes, so the rest is drawn once. */
export function listingView(key: string, visit: Visit): HTMLElement {
  const view = h('div', { className: 'columns' });
  const price = h('p', { className: 'price', ariaLive: 'polite' });
  client.listings.of(key, { signal: visit.signal }).watch((listing) => {
    if (!listing) return view.replaceChildren(h('p', {}, 'Nothing is listed here yet.'));
    price.textContent = dollars(listing.price);
    if (view.contains(price)) return;
    const details = h(
      'article',
      { className: 'panel stack' },
      cover(key, listing.title),
      h('h1', {}, listing.title),
      price,
      h('p', { className: 'description' }, listing.description),
      h('p', { className: 'note' }, `Sold by ${listing.seller}`),
      dealing(key, listing.seller, visit),
    );
    view.replaceChildren(details, chatPanel(key, visit));
  });
  return view;
}
