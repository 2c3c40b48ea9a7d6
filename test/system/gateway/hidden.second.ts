/** In a long hidden tab, Chromium runs the later timers of a chain only once a minute. A client must build no such chain. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import express from 'express';
import { whyNoWholeBrowser } from '../../actors/operations/inspector/browser.js';
import { longHidden, startChromium } from './chromium.js';

const lack = whyNoWholeBrowser();
if (lack) console.log(`hidden tabs are not tried: ${lack}`);

/** `wait` starts a client behind two tabs that claim the seats for so many seconds, and then say nothing. */
const page = `<!doctype html>
<script type="module">
  import { connect } from '/client/index.js';
  const send = fetch;
  window.tries = {};
  window.fetch = (url, options) => {
    if (url.includes('&carry=')) tries[new URL(url).origin] += 1;
    return send(url, options);
  };
  window.wait = (seconds) => {
    const origin = 'http://after-' + seconds + '.test:' + location.port;
    const others = new BroadcastChannel('nact-groups ' + origin);
    tries[origin] = 0;
    others.onmessage = () => {
      for (const since of [1, 2]) others.postMessage({ since, url: origin + '/api', until: Date.now() + 1000 * seconds });
      // a sign of failure, so that a silent try is short
      others.postMessage(null);
      others.close();
    };
    connect(origin + '/api').rooms.of('hall').watch(() => undefined);
  };
</script>`;

(lack ? test.skip : test)('a hidden tab that has waited for a seat gives a frozen server up', async (t) => {
  const server = express()
    .use('/client', express.static(fileURLToPath(new URL('../../../actors/web/client', import.meta.url))))
    .get('/', (_request, response) => response.send(page))
    .use('/api', () => undefined)
    .listen(0, '127.0.0.1');
  t.teardown(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const open = startChromium(t, longHidden);
  const tab = await open(`http://chat.test:${(server.address() as AddressInfo).port}/`);
  await tab.until('typeof wait', 'function');
  await open('about:blank');
  await tab.until('document.hidden');
  await tab.evaluate('[2, 5, 8].forEach(wait)');
  await t.notThrowsAsync(tab.until('Object.values(tries).map((count) => Math.min(count, 2)).join()', '2,2,2'));
});
