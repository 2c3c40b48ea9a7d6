/** Runs the README's server and page from its own text, and uses them as a visitor with many tabs does. */
import { execFileSync } from 'node:child_process';
import { createHash, createPublicKey } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { compileFunction } from 'node:vm';
import type { ExecutionContext } from 'ava';
import { start } from 'nact';
import { z } from 'zod';
import { expose, gateway } from '../../../actors/web/gateway/index.js';
import { groups, leaveDomain, memory, memoryHub } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { readmeSamples } from '../../harness/readme.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain, patience } from '../../harness/waiting.js';
import { inAll, type OpenTab, startChromium, type Tab } from './chromium.js';

/** The ways to a server. Browsers speak HTTP/2 only with TLS. */
export const ways = {
  'HTTP/1.1': { host: 'http://localhost', protocol: 'http/1.1', isSecure: true },
  'HTTP/1.1 outside a secure context': { host: 'http://posts.test', protocol: 'http/1.1', isSecure: false },
  'HTTP/2': { host: 'https://posts.test', protocol: 'h2', isSecure: true },
} as const;

/** The name of one. */
export type Way = keyof typeof ways;

/** Longer than any wait of a client, so a tab that keeps asking cannot be quiet for so long. */
const quietMillis = 3500;

const samples = readmeSamples();
const serverCode = samples.server.replace(/^(import |const system ).*$|^export /gm, '');
const pageCode = samples.client.replace(/^import .*$|http:\/\/localhost:8080/gm, '');
const client = readFileSync(new URL('../../../package/actors/web/client/index.js', import.meta.url));

/** Each load likes once. `restored` counts its returns from the back/forward cache. */
const page = `<!doctype html>
<link rel="icon" href="data:,">
<script type="module">
  import { connect } from '/client.js';
  const console = { log: (likes) => (window.likes = likes) };
  window.restored = 0;
  addEventListener('pageshow', ({ persisted }) => (restored += persisted));
  ${pageCode.replace('<typeof api>', '')}
  window.hello = hello;
</script>`;

/** The server, and a browser. */
interface Site {
  readonly url: string;
  readonly open: OpenTab;
  /** Of the requests to the gateway: how many have come, how many are open, and when the last came. */
  readonly requests: { count: number; open: number; lastAt: number };
}

async function startSite(t: ExecutionContext, way: Way): Promise<Site> {
  const { logger } = rememberingLogger();
  const system = start(groups({ domain: freshDomain(), transport: memory(memoryHub()), logger }));
  t.teardown(() => leaveDomain(system));
  // the server below has a free port, and the page too
  const scope = { system, z, defineObject, spawnObjects, expose, gateway, createServer: () => ({ listen: () => 0 }) };
  const api = (
    compileFunction(`${serverCode}return api;`, [], { contextExtensions: [scope] }) as () => RequestListener
  )();
  const requests = { count: 0, open: 0, lastAt: 0 };
  const serve: RequestListener = (request, response) => {
    if (request.url === '/client.js')
      return void response.writeHead(200, { 'content-type': 'text/javascript' }).end(client);
    if (!request.url?.startsWith('/api/'))
      return void response.writeHead(200, { 'content-type': 'text/html' }).end(page);
    requests.count += 1;
    requests.open += 1;
    requests.lastAt = performance.now();
    response.on('close', () => (requests.open -= 1));
    api(request, response);
  };
  const tls = way === 'HTTP/2' ? certificate() : undefined;
  const server = tls ? createSecureServer({ key: tls.pem, cert: tls.pem }, serve as never) : createServer(serve);
  t.teardown(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `${ways[way].host}:${(server.address() as AddressInfo).port}`;
  return { url, requests, open: startChromium(t, ...(tls ? [tls.flag] : [])) };
}

/** A key with its certificate, and the flag by which the browser trusts it. */
function certificate(): { pem: Buffer; flag: string } {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=posts.test -keyout - -out -';
  const pem = execFileSync('openssl', request.split(' '), { stdio: 'pipe' });
  const key = createPublicKey(pem).export({ type: 'spki', format: 'der' });
  return { pem, flag: `--ignore-certificate-errors-spki-list=${createHash('sha256').update(key).digest('base64')}` };
}

/** Opens twenty tabs, and makes so many page visits in the last. */
export async function browse(
  t: ExecutionContext,
  way: Way,
  opening: 'one by one' | 'at once',
  visits: number,
): Promise<void> {
  t.timeout(15 * patience);
  const { url, open, requests } = await startSite(t, way);
  const opened: Promise<Tab>[] = [];
  for (let likes = 1; likes <= 20; likes++) {
    const tab = open(`${url}/0`);
    opened.push(tab);
    if (opening === 'one by one') await (await tab).until('likes', likes);
  }
  const tabs = await Promise.all(opened);
  const front = tabs.at(-1) as Tab;
  await inAll(tabs, 'hello && likes', 20);
  await inAll(tabs.slice(0, -1), 'document.hidden');
  t.is(await front.evaluate('isSecureContext'), ways[way].isSecure);
  t.is(await front.evaluate('performance.getEntries()[0].nextHopProtocol'), ways[way].protocol);
  t.log(`${requests.count} requests for twenty tabs`);
  await eventually(
    () => requests.open <= 2 && performance.now() > requests.lastAt + quietMillis,
    () => `idle tabs with two streams and no requests: ${JSON.stringify(requests)}`,
    3 * patience,
  );

  const likes = await wander(t, front, visits, 20);
  const answers = await Promise.all(tabs.map((tab) => tab.evaluate<number>('hello.like()')));
  t.is(new Set(answers).size, 20);
  await inAll(tabs, 'likes', likes + 20);
  t.log(`${requests.count} requests in all`);
  await Promise.all(tabs.map((tab) => tab.close()));
  await eventually(() => requests.open === 0, 'the end of all streams');
}

/** Makes so many page visits in the only tab, so that each page has a connection of its own. */
export async function browseAlone(t: ExecutionContext, way: Way, visits: number): Promise<void> {
  t.timeout(15 * patience);
  const { url, open, requests } = await startSite(t, way);
  const tab = await open(`${url}/0`);
  await tab.until('hello && likes', 1);
  await wander(t, tab, visits, 1, () => requests.open === 1);
}

/** Goes seven pages on and three back, again and again. Each visit likes once. Resolves with the likes at the end. */
async function wander(
  t: ExecutionContext,
  tab: Tab,
  visits: number,
  likes: number,
  isTidy = () => true,
): Promise<number> {
  let depth = 0;
  let restored = 0;
  for (let visit = 0; visit < visits; visit++) {
    const isBack = visit % 10 >= 7;
    depth += isBack ? -1 : 1;
    tab.leaveBy(isBack ? 'history.back()' : `location.assign('/${depth}')`);
    await tab.until("hello && document.readyState === 'complete' && location.pathname", `/${depth}`);
    if (isBack) await tab.until(`likes >= ${likes + visit}`);
    // a busy browser may drop a page from its cache
    if (isBack && (await tab.evaluate('restored > 0 && hello.like()'))) restored += 1;
    await tab.until('likes', likes + visit + 1);
    // the browser itself would close the connection of a cached page after a minute
    await eventually(isTidy, 'no connection for a page in the cache', patience / 2);
  }
  t.log(`${restored} of ${0.3 * visits} steps back came from the cache`);
  t.true(restored > 0);
  return likes + visits;
}
