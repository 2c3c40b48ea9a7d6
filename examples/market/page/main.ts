/** Shows the view that the address names. It begins anew when the address or the user changes. */
import { accountBar, onUserChange } from './account.js';
import { catalogView } from './catalog.js';
import { client, type Visit } from './client.js';
import { h, messageOf } from './elements.js';
import { listingView } from './listing.js';
import { sellView } from './sell.js';

const status = h('span', { id: 'status', role: 'status' });
const account = h('nav', { ariaLabel: 'Account' });
const main = h('main', { tabIndex: -1 });
let shown = new AbortController();

function viewOf(visit: Visit): HTMLElement {
  const key = /^#listing\/(\d+)$/.exec(location.hash)?.[1];
  if (key) return listingView(key, visit);
  if (location.hash === '#sell' && visit.me) return sellView(visit.me, visit.signal);
  return catalogView(visit);
}

async function show(): Promise<void> {
  shown.abort();
  shown = new AbortController();
  const { signal } = shown;
  main.replaceChildren();
  try {
    const { me } = await client.catalogs.of('all', { signal }).read();
    account.replaceChildren(...accountBar(me));
    main.replaceChildren(viewOf({ me, signal }));
    main.focus({ preventScroll: true });
  } catch (error) {
    if (!signal.aborted) main.replaceChildren(h('p', { role: 'alert' }, messageOf(error)));
  }
}

document.body.append(h('header', {}, h('a', { href: '#', className: 'brand' }, 'Flea market'), status, account), main);
client.status.subscribe((now) => {
  status.className = now?.state ?? 'idle';
  status.textContent = now?.server ? `Live at ${now.server}` : 'Connecting…';
});
addEventListener('hashchange', () => void show());
onUserChange(() => void show());
await show();
