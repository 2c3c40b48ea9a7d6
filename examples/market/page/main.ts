/** Shows the view that the address names. It begins anew when the address or the user changes. */
import { accountBar } from './account.js';
import { catalogView } from './catalog.js';
import { client, type Visit } from './client.js';
import { h, messageOf } from './elements.js';
import { listingView } from './listing.js';
import { ordersView } from './orders.js';
import { profileView } from './profile.js';
import { sellView } from './sell.js';

const status = h('span', { id: 'status', role: 'status' });
const account = h('nav', { ariaLabel: 'Account' });
const main = h('main', { tabIndex: -1 });
let shown = new AbortController();
let me: Visit['me'] | undefined;

function viewOf(visit: Visit): HTMLElement {
  const [view, rest] = location.hash.slice(1).split('/');
  if (view === 'listing' && rest) return listingView(rest, visit);
  if (view === 'sell' && visit.me) return sellView(visit.me, visit.signal);
  if (view === 'account' && visit.me) return profileView(visit.me, visit.signal, rest);
  if (view === 'bought' || view === 'sold') return ordersView(view, rest, visit);
  return catalogView(rest, visit);
}

function show(): void {
  if (me === undefined) return;
  shown.abort();
  shown = new AbortController();
  const visit = { me, signal: shown.signal };
  account.replaceChildren(...accountBar(visit));
  main.replaceChildren(viewOf(visit));
  main.focus({ preventScroll: true });
}

document.body.append(h('header', {}, h('a', { href: '#', className: 'brand' }, 'Flea market'), status, account), main);
client.status.subscribe((now) => {
  status.className = now?.state ?? 'idle';
  status.textContent = now?.server ? `Live at ${now.server}` : 'Connecting…';
});
addEventListener('hashchange', show);
client.names.of('mine').watch(
  (name) => {
    if (name === me) return;
    me = name;
    show();
  },
  (error) => main.replaceChildren(h('p', { role: 'alert' }, messageOf(error))),
);
