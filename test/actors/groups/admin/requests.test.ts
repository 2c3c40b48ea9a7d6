/** An operator's requests to the tools, in virtual time. Node a asks, and holds no tool itself. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { tell } from '../../../../actors/groups/host/host.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { type AuthorizeRequest, domain, serveOperators } from '../../../../actors/index.js';
import type { EntryRow, AdminActions } from '../../../../actors/groups/admin/requests.js';
import { decodeShown, encodeShown } from '../../../../actors/groups/admin/values.js';
import { testDomain, type TestDomainOptions } from '../../../../actors/testkit/index.js';
import { jobs, lock, sharedMap } from '../../../../actors/toolkit/index.js';
import { groupFor } from '../../../../actors/toolkit/link/registry.js';
import { groupOfTool } from '../../../../actors/operations/cli/operating.js';
import { takeApart } from '../../../../lib/wire/parts.js';
import { Section } from '../../../../lib/wire/packet.js';
import { secondTier } from '../../../harness/tiers.js';
import { times } from '../../toolkit/trio.js';
import { askingAt } from './asking.js';

const stock = 'tools.map.stock';

async function opened<T>(
  t: ExecutionContext,
  open: (system: Ref<unknown>) => T,
  groups?: TestDomainOptions<T>['groups'],
) {
  const shop = await testDomain({ groups, spawn: (system, name) => (name === 'a' ? undefined : open(system)) });
  t.teardown(() => shop.stop());
  const [b, c] = [shop.node('b').actors, shop.node('c').actors] as [T, T];
  return { shop, b, c, ask: askingAt(shop, 'a') };
}

const openStock = (system: Ref<unknown>) => sharedMap(system, 'stock');

/** Has the packets of admin RPCs that a node sends go through a function. */
function intercept(system: Ref<unknown>, pass: (send: () => void, bytes: Uint8Array) => void): void {
  const {
    network: { transport },
  } = hostOf(system);
  const stream = transport!.stream.bind(transport);
  transport!.stream = (to, bytes) =>
    bytes[takeApart(bytes).head.length] === Section.adminRpc ? pass(() => stream(to, bytes), bytes) : stream(to, bytes);
}

test.serial('operator: the command line names the groups of tools as the toolkit does', (t) => {
  for (const name of ['carts', 'a b/ü', 'x'.repeat(200)]) t.is(groupOfTool('map', name), groupFor('map', name));
});

test.serial('operator: the log names each change of a map, and none of its keys', async (t) => {
  const { shop, ask } = await opened(t, openStock);
  const value = encodeShown(1);
  await ask(stock, 'map.import', { rows: [['hunter2', value, null]] });
  await ask(stock, 'map.set', { key: 'hunter2', value, ttl: null });
  await ask(stock, 'map.delete', { key: 'hunter2' });
  t.regex(shop.log.join('\n'), /imports 1 entries into map 'stock'[^]*sets the key[^]*deletes the key/);
  t.false(shop.log.join().includes('hunter2'));
});

secondTier.serial(
  'operator: sets, gets and deletes values of megabytes, and keeps the limits of the map',
  async (t) => {
    const { shop, b, ask } = await opened(t, (system) => sharedMap(system, 'stock', { maxEntries: 1, ttl: 50 }));
    const large = Buffer.from(times(700_000, (n) => n).join(''));
    await ask(stock, 'map.set', { key: 'tea', value: encodeShown(large), ttl: null });
    await shop.advance(100);
    const { entry } = await ask(stock, 'map.get', { key: 'tea' });
    t.true(large.equals(decodeShown(entry!.value) as Buffer) && large.equals(b.get('tea') as Buffer));
    const more = { key: 'rum', value: encodeShown(1), ttl: null };
    await t.throwsAsync(ask(stock, 'map.set', more), { code: 'failed', message: /maxEntries/ });
    t.like(await ask(stock, 'map.import', { rows: [['rum', more.value, null]] }), { written: 0 });
    t.deepEqual(
      [await ask(stock, 'map.delete', { key: 'tea' }), await ask(stock, 'map.delete', { key: 'tea' })],
      [true, false],
    );
    await t.throwsAsync(ask('tools.map.stok', 'map.set', more), { code: 'missing' });
    t.deepEqual(
      domain(shop.node('a').system).groups.map(({ members }) => members.length),
      [2],
    );
    t.regex(
      shop.log.join('\n'),
      /operator a#\d+ sets the key ‹hidden› of map 'stock'[^]*has failed: [^]*deletes the key ‹hidden›/,
    );
  },
);

test.serial('operator: pages of keys have each key once and in order', async (t) => {
  const { shop, b, ask } = await opened(t, openStock);
  const keys = times(500, (n) => `${n % 2 ? 'a' : 'b'}${(n * 7919) % 500}`);
  await shop.until(b.setMany(keys.map((key) => [key, 1])));
  const found: string[] = [];
  for (let hasMore = true; hasMore;) {
    const page = await ask(stock, 'map.keys', { prefix: 'a', after: found.at(-1) ?? null, limit: 50 });
    found.push(...page.keys);
    ({ hasMore } = page);
    t.is(page.keys.length, 50);
  }
  t.deepEqual(found, keys.filter((key) => key.startsWith('a')).sort());
});

test.serial('operator: an export is of one moment, and an import gives the same entries and ends', async (t) => {
  const open = (system: Ref<unknown>) => [openStock(system), sharedMap(system, 'copy', { whenCut: 'both' })] as const;
  const { shop, b, ask } = await opened(t, open);
  await shop.until(
    b[0].setMany(
      times(6, (n) => [`k${n}`, String(n).repeat(400_000)]),
      { ttl: 60_000 },
    ),
  );
  const before = times(6, (n) => [`k${n}`, 400_000, b[0].entry(`k${n}`)?.expiresAt]);
  const exported = async (group: string, between: () => unknown = () => undefined): Promise<EntryRow[]> => {
    let page: AdminActions['map.export']['answer'] = await ask(group, 'map.export', { prefix: '', cursor: null });
    const rows = [...page.rows];
    await between();
    await t.throwsAsync(ask(group, 'map.export', { prefix: '', cursor: 'other' }), { message: /begin it again/ });
    while (page.cursor !== null)
      rows.push(...(page = await ask(group, 'map.export', { prefix: '', cursor: page.cursor })).rows);
    return rows;
  };
  const rows = await exported(stock, () =>
    shop.until(Promise.all([b[0].set('k5', 0), b[0].delete('k4'), b[0].set('k6', 0)])),
  );
  const brief = (all: EntryRow[]) => all.map(([key, value, end]) => [key, String(decodeShown(value)).length, end]);
  t.deepEqual(brief(rows), before);
  const answer = await ask('tools.map.copy', 'map.import', { rows: [...rows, ['old', encodeShown(1), 1e12]] });
  t.deepEqual(answer, { written: 6, expired: 1, refusal: null });
  t.deepEqual(brief(await exported('tools.map.copy')), brief(rows));
});

test.serial('operator: a request that is lost, repeated or replayed takes effect once', async (t) => {
  let runs = 0;
  const { shop, ask } = await opened(t, (system) => {
    serveOperators(system, stock, { 'map.clear': { changes: () => 'counts', run: () => ++runs } });
    return openStock(system);
  });
  const recorded: Uint8Array[] = [];
  let packets = 0;
  for (const name of ['a', 'b']) {
    intercept(shop.node(name).system, (send, bytes) => {
      if (name === 'a') recorded.push(bytes);
      // of three packets one is lost, one arrives, and one arrives twice
      times(++packets % 3, send);
    });
  }
  for (const count of [1, 2, 3]) t.is<unknown, unknown>(await ask(stock, 'map.clear', null), count);
  // the second replay comes when the node has forgotten the session
  for (const pause of [0, 125_000]) {
    await shop.advance(pause);
    for (const bytes of recorded)
      for (const name of ['b', 'c'])
        tell(hostOf(shop.node(name).system), { kind: 'stream', bytes, from: 'simulated:a' });
    await shop.advance(100);
    t.is(runs, 3);
  }
  t.is<unknown, unknown>(await ask(stock, 'map.clear', null), 4);
});

test.serial('operator: a read goes on at another node, and a change without an answer is never repeated', async (t) => {
  const { shop, c, ask } = await opened(t, openStock);
  const changes = () => shop.log.filter((line) => line.includes('sets the key')).length;
  intercept(shop.node('b').system, (send) => changes() === 0 && send());
  const set = ask(stock, 'map.set', { key: 'tea', value: encodeShown(5), ttl: null }, 500);
  await t.throwsAsync(set, {
    code: 'uncertain',
    message: /b#\d+ has not answered in time; it may have made the change/,
  });
  t.deepEqual([changes(), c.get('tea')], [1, 5]);
  t.like(await ask(stock, 'map.describe', null), { entries: 1, isCurrent: true });
});

test.serial('operator: a node that is cut off says so, and refuses changes', async (t) => {
  const { shop, c } = await opened(t, openStock, { voters: 3 });
  await shop.until(c.set('tea', 5));
  shop.partition(['a', 'b'], ['c']);
  await shop.until(() => c.status.state === 'wedged');
  const ask = askingAt(shop, 'c');
  t.deepEqual(await ask(stock, 'map.keys', { prefix: '', after: null, limit: 9 }), {
    isCurrent: false,
    keys: ['tea'],
    hasMore: false,
  });
  await t.throwsAsync(ask(stock, 'map.delete', { key: 'tea' }), { code: 'failed', message: /cut off/ });
});

const judges: Record<string, readonly [(request: AuthorizeRequest) => boolean | string, readsWork: boolean]> = {
  'knows no operations': [(request) => request.kind !== 'group' || request.node.name !== 'a' || 'not you', false],
  'lets operators only read': [({ operation }) => operation?.changes !== true || 'not you', true],
};
for (const [what, [authorize, readsWork]] of Object.entries(judges)) {
  test.serial(`operator: is refused by an authorize that ${what}`, async (t) => {
    const { shop, b, ask } = await opened(t, openStock, { authorize });
    await shop.until(b.set('tea', 5));
    const refused = { code: 'refused', message: /authorize refuses .*: not you/ };
    await t.throwsAsync(ask(stock, 'map.delete', { key: 'tea' }), refused);
    await t.throwsAsync(ask(stock, 'group.delete', null), refused);
    if (readsWork) t.truthy((await ask(stock, 'map.get', { key: 'tea' })).entry);
    else await t.throwsAsync(ask(stock, 'map.get', { key: 'tea' }), refused);
    t.is((await shop.until(b.fetch('tea')))?.value, 5);
    t.regex(shop.log.join('\n'), /a#\d+ may not do map.delete in .*: not you/);
  });
}

test.serial('operator: lists, retries, pauses, cancels and removes jobs', async (t) => {
  let isBroken = true;
  const work = (mail: string) => {
    if (isBroken) throw new Error(`no ${mail.slice(0, 3)}`, { cause: new Error('down') });
    return mail === 'hang' ? new Promise(() => undefined) : mail;
  };
  const { shop, b, ask } = await opened(t, (system) => jobs(system, 'mails', work));
  const mails = 'tools.jobs.mails';
  for (const id of ['ann', 'bob'])
    await t.throwsAsync(shop.until(b.add(id.repeat(id === 'bob' ? 9000 : 1), { id }).done));
  const first = await ask(mails, 'jobs.list', { state: 'failed', offset: 0, limit: 1 });
  t.like(first, { hasMore: true, jobs: [{ id: 'ann', error: 'Error: no ann' }] });
  t.regex(first.jobs[0]?.stack ?? '', /at work /);
  t.like(decodeShown(first.jobs[0]?.cause as Uint8Array), { message: 'down' });
  const second = await ask(mails, 'jobs.list', { state: 'failed', offset: 1, limit: 9 });
  t.deepEqual([second.hasMore, typeof second.jobs[0]?.data], [false, 'number']);
  t.is(decodeShown((await ask(mails, 'jobs.get', { id: 'bob' })).job?.data as Uint8Array), 'bob'.repeat(9000));
  isBroken = false;
  await ask(mails, 'jobs.pause', null);
  t.deepEqual(await ask(mails, 'jobs.retry', { ids: ['ann', 'nobody'] }), ['ann']);
  t.like(await ask(mails, 'jobs.describe', null), { isPaused: true, counts: { waiting: 1, failed: 1 } });
  await ask(mails, 'jobs.resume', null);
  t.is(await shop.until(b.result('ann')), 'ann');
  await shop.until(Promise.all(['x', 'y'].map((id) => b.add('hang', { id }))));
  t.deepEqual(await ask(mails, 'jobs.remove', { ids: ['x', 'bob'], force: false }), ['bob']);
  t.deepEqual(await ask(mails, 'jobs.remove', { ids: ['x'], force: true }), ['x']);
  t.deepEqual(await ask(mails, 'jobs.cancel', { ids: ['y'] }), ['y']);
});

test.serial('operator: lists locks, and hands one on', async (t) => {
  const { shop, b, c, ask } = await opened(t, (system) => lock(system, 'till'));
  const held = await shop.until(b.acquire());
  const next = c.acquire();
  await shop.advance(50);
  const title = "lock 'till'";
  t.like(await ask('tools.locks', 'locks.list', null), {
    locks: [{ title, holders: [{ node: 'b' }], waiting: ['c'] }],
  });
  t.deepEqual(await ask('tools.locks', 'locks.release', { title }), ['b']);
  t.true((await shop.until(next)).fence > held.fence && held.lost.aborted);
});
