/** How long receipts stay when a client numbers its calls, and how shards share the room for them. */
import test, { type ExecutionContext } from 'ava';
import { Serials } from '../../../actors/web/client/serials.js';
import { explain } from '../../../actors/index.js';
import { callAs, type Caller, type ObjectProps } from '../../../actors/objects/index.js';
import { secondTier } from '../../harness/tiers.js';
import { nodes, outcomes, started, upTo } from './scripted.js';

async function withClient(t: ExecutionContext, props: ObjectProps = {}, options: Parameters<typeof started>[2] = {}) {
  const site = await started(t, props, { nodes, ...options });
  const serials = new Serials();
  const send = async (serial: string, more: Caller = {}, key = 'k'): Promise<unknown> => {
    const caller = { user: { id: 'ann' }, idempotencyKey: serial, serial, ...more };
    const call = callAs(site.domain.node('z').actors.of(key), caller).add(0);
    return (await site.domain.until(outcomes([call])))[0];
  };
  /** Makes a call and closes it. Resolves with its serial. */
  const call = async (more?: Caller): Promise<string> => {
    const { number, text } = serials.open();
    t.is(typeof (await send(text, more)), 'number');
    serials.close(number);
    return text;
  };
  return { ...site, serials, send, call };
}

test('a late duplicate has no effect for rememberFor, also at the next coordinator; then nothing is left', async (t) => {
  const { domain, call, send, list, replica, coordinator, cohorts } = await withClient(t);
  await call();
  await domain.advance(200_000);
  const closed = await call();
  const last = await call();
  domain.crash(coordinator);
  await domain.advance(299_000);
  t.deepEqual([await send(closed), await send(last), await list('k')], ['conflict', 3, [0, 0, 0]]);
  await domain.advance(120_000);
  const clients = { records: new Map(), authors: new Map() };
  t.deepEqual(replica(cohorts[0]).shared.receipts, { bytes: 0, byUser: new Map(), clients });
});

secondTier('closed calls stay closed after a loss of all power', async (t) => {
  for (const snapshotEvery of [1, 1000]) {
    const { domain, call, send } = await withClient(t, { durable: true, snapshotEvery });
    const closed = await call();
    const last = await call();
    domain.losePower();
    for (const node of nodes) domain.start(node);
    t.deepEqual([await send(closed), await send(last)], ['conflict', 2]);
  }
});

test('a slow call holds no other back, and still takes effect once', async (t) => {
  const { serials, call, send } = await withClient(t, { rememberBytesMax: 4000 });
  const unanswered = serials.open().text;
  const delayed = serials.open().text;
  await send(unanswered);
  const closed = await call();
  for (const _ of upTo(50)) await call();
  t.deepEqual([await send(unanswered), await send(delayed), await send(closed)], [1, 53, 'conflict']);
});

test('more slow calls than a serial can list all stay open', async (t) => {
  const { serials, call, send } = await withClient(t);
  const delayed: string[] = [];
  for (const _ of upTo(30)) {
    delayed.push(serials.open().text);
    await call();
  }
  for (const [index, serial] of delayed.reverse().entries()) t.is(await send(serial), 31 + index);
});

test("a chosen key keeps its result, and no user closes another's calls", async (t) => {
  const { call, send } = await withClient(t);
  await call({ idempotencyKey: 'chosen' });
  const last = await call();
  await call({ user: { id: 'bob' } });
  t.deepEqual([await send('chosen'), await send(last)], [1, 2]);
});

test('a client that has filled its room frees it with its next call', async (t) => {
  const { serials, send } = await withClient(t, { rememberBytesMax: 4000 });
  const burst = upTo(10).map(() => serials.open());
  for (const { text } of burst) await send(text);
  for (const { number } of burst) serials.close(number);
  const { text } = serials.open();
  t.deepEqual([await send(text), await send(text)], ['busy', 6]);
});

test('one object may use the room of all shards, and explain names the refusal', async (t) => {
  const { domain, send, coordinator } = await withClient(t, { shards: 4, rememberBytesMax: 2 * 20 * 208 });
  for (const n of upTo(20)) t.is(await send(`key ${n}`), n);
  for (const key of 'kabcdef') t.is(await send('one more', {}, key), 'busy');
  t.is(await send('one more', { user: { id: 'bob' } }), 21);
  t.regex(JSON.stringify(explain(domain.node(coordinator).actors)), /has refused a call.*rememberBytesMax/);
});
