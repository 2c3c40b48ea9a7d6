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

function dealing(key: string, seller: string, { me }: Visit, shownPrice: () => number): HTMLElement[] {
  if (!me) return [h('p', { className: 'note' }, 'Sign in to buy it, or to make an offer.')];
  if (me === seller) return [priceForm('New price', 'Change', client.listings.of(key).reprice)];
  const checkout = form('row', [h('button', {}, 'Buy')], async () => {
    await client.orders.of(key).place(shownPrice());
    location.hash = 'bought';
  });
  return [checkout, priceForm('Your private offer', 'Offer', client.chats.of(key).offer)];
}

/** A listing only changes its price and is sold, so the rest is drawn once. */
export function listingView(key: string, visit: Visit): HTMLElement {
  const view = h('div', { className: 'columns' });
  const price = h('p', { className: 'price', ariaLive: 'polite' });
  const deals = h('div', { className: 'stack' });
  const showNone = () => view.replaceChildren(h('p', {}, 'Nothing is listed here.'));
  let shownPrice = 0;
  client.listings.of(key, { signal: visit.signal }).watch((listing) => {
    if (!listing) return showNone();
    shownPrice = listing.price;
    price.textContent = listing.isSold ? 'Sold' : dollars(listing.price);
    if (listing.isSold) deals.replaceChildren();
    if (view.contains(price)) return;
    if (!listing.isSold) deals.append(...dealing(key, listing.seller, visit, () => shownPrice));
    const details = h(
      'article',
      { className: 'panel stack' },
      cover(key, listing.title),
      h('h1', {}, listing.title),
      price,
      h('p', { className: 'description' }, listing.description),
      h('p', { className: 'note' }, `Sold by ${listing.seller}`),
      deals,
    );
    view.replaceChildren(details, chatPanel(key, visit));
  }, showNone);
  return view;
}
