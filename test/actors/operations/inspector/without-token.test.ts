/** Without its token, the inspector shows no keys, metadata, summaries or errors: in no stream, and on no page. */
import { once } from 'node:events';
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { WebSocket } from 'ws';
import { spawnReplicated } from '../../../../actors/index.js';
import type { DomainSnapshot } from '../../../../actors/operations/inspector/format.js';
import { publicRecords, publicSnapshot } from '../../../../actors/operations/inspector/without-token.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { eventually } from '../../../harness/waiting.js';
import { closeBrowser, faultsOf, openPage, until, whyNoBrowser } from './browser.js';
import { shop, shows } from './shop.js';

const secrets = ['secret-metadata', 'secret-summary', 'secret-key'];
const missing = whyNoBrowser();
if (missing) console.log(`the page without a token is not tried: ${missing}`);
const inBrowser = missing ? test.serial.skip : test.serial;
test.after.always(closeBrowser);

/** A node with a secret in its metadata, one in a summary, and one as the key of a send that keeps failing. */
async function secretShop(t: ExecutionContext) {
  const all = await shop(t, { token: 'a+b/c=d&e#f%g-0123456789' }, { metadata: { token: 'secret-metadata' } });
  const summary = () => [{ title: 'Guests', columns: ['name'], rows: [['secret-summary']] }];
  spawnReplicated(all.system, (state: number) => state, 'guests', { initialState: 0, summary });
  const session = defineObject({
    state: () => 0,
    methods: { fail: (): Promise<void> => Promise.reject(new Error('secret-error')) },
  });
  dispatch(spawnObjects(all.system, session, 'sessions', { shards: 1 }).of('secret-key'), ['fail']);
  return all;
}

/** Gives a function that returns all that a stream of server-sent events has brought so far. */
async function eventsAt(t: ExecutionContext, url: string, token?: string): Promise<() => string> {
  const reading = new AbortController();
  t.teardown(() => reading.abort());
  const headers = token === undefined ? {} : { 'x-inspector-token': token };
  const { body } = await fetch(`${url}events?group=sessions`, { headers, signal: reading.signal });
  let text = '';
  const sink = new WritableStream<string>({ write: (part) => void (text += part) });
  body?.pipeThrough(new TextDecoderStream()).pipeTo(sink).catch(String);
  return () => text;
}

/** The same for a WebSocket. */
async function socketAt(t: ExecutionContext, url: string, token?: string): Promise<() => string> {
  const protocols = token === undefined ? [] : [`token.${Buffer.from(token).toString('hex')}`];
  const socket = new WebSocket(`${url.replace('http', 'ws')}events?group=sessions`, protocols);
  t.teardown(() => socket.terminate());
  let text = '';
  await once(
    socket.on('message', (data: Buffer) => (text += data.toString())),
    'open',
  );
  return () => text;
}

test.serial('only a stream with the token has keys, metadata and summaries', async (t) => {
  const { url, token } = await secretShop(t);
  const open = (shown?: string) => Promise.all([eventsAt(t, url, shown), socketAt(t, url, shown)]);
  const strangers = (await Promise.all([undefined, `${token}x`, token.slice(0, -1)].map(open))).flat();
  const owners = await open(token);
  await eventually(() => owners.every((text) => secrets.every((each) => text().includes(each))), 'the secrets');
  const signs = ['1 message keeps failing', 'held up', '"name":"guests"', '"lacksToken":true'];
  await eventually(() => strangers.every((text) => signs.every((each) => text().includes(each))), 'the health');
  for (const text of strangers) t.notRegex(text(), /secret|"summary"/);
});

test('a field that nobody has listed stays hidden, and so do the causes of failures', (t) => {
  const more = { added: 'secret' };
  const own = { status: 'left', why: 'its function threw: secret', ...more };
  const group = { name: 'g', own, timers: { count: 1, nextName: 'secret' }, ...more };
  const snapshot = { phase: 'refused', lack: 'secret', nodes: [more], groups: [group], ...more };
  const records = [{ t: 1, p: 'a#1', e: 'unmerged', g: 'g', c: '1', why: 'secret', h: 'secret' }] as const;
  const shown = [publicSnapshot(snapshot as unknown as DomainSnapshot), publicRecords({ records, ...more } as never)];
  t.notRegex(JSON.stringify(shown), /secret/);
  t.regex(JSON.stringify(shown), /"status":"left".*"count":1.*"e":"unmerged"/);
});

for (const way of ['a WebSocket', 'server-sent events'])
  inBrowser(`the page works without the token, and shows more once it has it: ${way}`, async (t) => {
    const { url, token } = await secretShop(t);
    const page = await openPage(t, url, { beside: await openPage(t, url) });
    if (way !== 'a WebSocket') {
      await page.routeWebSocket(/events/, (socket) => socket.close());
      await page.reload();
    }
    await shows(page, '#health', 'message keeps failing');
    await shows(page, '#sends', 'held up');
    await shows(page, '#token-note', 'hidden');
    t.notRegex(await page.content(), /secret-/);
    t.deepEqual(await faultsOf(page), []);
    await page.fill('#token', token);
    await page.press('#token', 'Enter');
    const hasAll = `${JSON.stringify(secrets)}.every((each) => document.body.innerHTML.includes(each))`;
    await until(page, hasAll);
    await page.reload();
    await until(page, hasAll);
    t.false(await page.isVisible('#token-note'));
  });
