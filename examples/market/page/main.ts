/** Shows the view that the address names. It begins anew when the address or the user changes. */
import { accountBar } from './account.js';
import { catalogView } from './catalog.js';
import { client, type Visit } from './client.js';
import { h, messageOf } from './elements.js';
import { listingView } from './listing.js';
import { sellView } from './sell.js';

const status = h('span', { id: 'status', role: 'status' });
const account = h('nav', { ariaLabel: 'Account' });
const main = h('main', { tabIndex: -1 });
let shown = new AbortController();
let me: Visit['me'] | undefined;

function viewOf(visit: Visit): HTMLElement {
  const key = /^#listing\/(\d+)$/.exec(location.hash)?.[1];
  if (key) return listingView(key, visit);
  if (location.hash === '#sell' && visit.me) return sellView(visit.me, visit.signal);
  return catalogView(visit);
}

function show(): void {
  if (me === undefined) return;
  shown.abort();
  shown = new AbortController();
  account.replaceChildren(...accountBar(me));
  main.replaceChildren(viewOf({ me, signal: shown.signal }));
  main.focus({ preventScroll: true });
}

document.body.append(h('header', {}, h('a', { href: '#', className: 'brand' }, 'Flea market'), status, account), main);
client.status.subscribe((now) => {
  status.className = now?.state ?? 'idle';
  status.textContent = now?.server ? `Live at ${now.server}` : 'Connecting…';
});
addEventListener('hashchange', show);
client.catalogs.of('all').watch(
  (catalog) => {
    if (catalog.me === me) return;
    me = catalog.me;
    show();
  },
  (error) => main.replaceChildren(h('p', { role: 'alert' }, messageOf(error))),
);
