/** What the reader of a stream can rely on, through retries and crashes (rule B8). */
import test, { type ExecutionContext } from 'ava';
import { pack } from '../../../actors/storage/codec/packed.js';
import type { ShardClient } from '../../../actors/objects/client/shard-client.js';
import { decodeToClient } from '../../../actors/objects/client/wire.js';
import { callAs } from '../../../actors/objects/index.js';
import { clientOf } from '../../../actors/objects/layer.js';
import { ProgressSender } from '../../../actors/objects/serving/progress-sender.js';
import { RecentTranscripts, Transcript } from '../../../actors/objects/run/transcript.js';
import type { Cells } from '../../../actors/sharding/layer.js';
import { secondTier } from '../../harness/tiers.js';
import { itemsOf, Page } from './reading.js';
import { nodes, script, started, upTo } from './scripted.js';

const counting = script(async function* (ctx, { sleep }) {
  for (const n of upTo(4)) {
    yield `${ctx.user?.id ?? ''}${n}`;
    await sleep(100);
  }
  return ctx.state.push('done');
});
const all = ['ann1', 'ann2', 'ann3', 'ann4'];

/** A page has had two values through `z`, which has died. */
async function interrupted(t: ExecutionContext) {
  const { domain, lists, coordinator } = await started(t, {}, { nodes });
  const page = new Page();
  void callAs(lists.of('k'), page.next())
    .act(counting)
    .catch(() => undefined);
  await domain.until(() => page.items.length === 2);
  domain.crash('z');
  const retry = async (reader: Page, user?: string, job = counting): Promise<unknown[]> => {
    await domain.until(callAs(domain.node(coordinator).actors.of('k'), reader.next(user)).act(job));
    return reader.items;
  };
  return { domain, page, retry };
}

test('a retry goes on behind its cursor, during the run and just after it', async (t) => {
  for (const millis of [0, 150, 5000]) {
    const { domain, page, retry } = await interrupted(t);
    await domain.advance(millis);
    t.deepEqual(await retry(page), all);
    t.deepEqual(await retry(new Page()), all);
  }
});

test('a retry that gets only a receipt gets a gap', async (t) => {
  const { domain, page, retry } = await interrupted(t);
  await domain.advance(15_000);
  t.deepEqual(await retry(page), ['ann1', 'ann2', 'restart', 'gap']);
  t.deepEqual(await retry(new Page()), ['gap']);
});

test('a wrong cursor leads to a restart', async (t) => {
  const { page, retry } = await interrupted(t);
  const run = page.cursor!.split('.')[0]!;
  for (const cursor of [`${run}.99`, `${run}.-1`, `${run}.1e3`, 'other.2', '\ud800\n', 'x'.repeat(1e7)])
    t.deepEqual(await retry(new Page('key', cursor)), ['restart', ...all]);
});

test('the key and the cursor of a call show nothing to another user, or to another call', async (t) => {
  const { page, retry } = await interrupted(t);
  t.deepEqual(await retry(new Page('key', page.cursor), 'bob'), ['restart', 'bob1', 'bob2', 'bob3', 'bob4']);
  const other = new Page('key', page.cursor);
  await t.throwsAsync(
    retry(
      other,
      'ann',
      script(() => 0),
    ),
    { code: 'conflict' },
  );
  t.deepEqual(other.items, []);
});

test('the values of an earlier run do not pass for those of a run that streams none', async (t) => {
  const { domain, lists } = await started(t);
  let runs = 0;
  async function* draft() {
    yield await Promise.resolve('draft');
  }
  const job = script((ctx) => (++runs === 1 ? draft() : ctx.state.push(1)));
  const page = new Page();
  const late = new Page();
  for (const each of [page, page, late]) await domain.until(callAs(lists.of('k'), each.next()).act(job));
  t.deepEqual([page.items, late.items], [['draft', 'restart', 'gap'], ['gap']]);
});

test('no result overtakes its progress at a holder', async (t) => {
  const { domain } = await started(t, {}, { nodes });
  const job = (writes: boolean) =>
    script(async function* (ctx) {
      yield await Promise.resolve('only');
      if (writes) ctx.state.push(1);
    });
  for (const name of nodes) {
    const ref = domain.node(name).actors.of('k');
    const loops = [false, true, true].map((writes) => itemsOf(ref.act(job(writes))));
    t.deepEqual(await domain.until(Promise.all(loops)), [['only'], ['only'], ['only']]);
  }
});

test('a caller without a cursor is told nothing of progress', async (t) => {
  const { domain, lists } = await started(t);
  const client = (lists.of('k') as unknown as { [clientOf](key: string): ShardClient })[clientOf]('k');
  const call = pack(client.env.codec, ['act', counting]);
  const reply = await domain.until(client.request({ key: 'k', call, origin: undefined }));
  t.like(reply, { answer: ['result', 1], progressEnd: undefined });
});

test('a shard forgets the answers of streams that their caller has had', async (t) => {
  const { domain, lists, replica } = await started(t);
  for (const n of upTo(5)) t.is(await domain.until(lists.of('k').act(counting)), n);
  t.deepEqual(
    [...replica().shared.sessions.values()].map(({ answers }) => answers.size),
    [1],
  );
});

test('a full connection gets nothing until it has room, and then what is left', (t) => {
  const sent: unknown[] = [];
  const alarms: (() => void)[] = [];
  const after = (_: number, run: () => void) => {
    alarms.push(run);
    return () => undefined;
  };
  const send = (cells: Cells): void => {
    const message = decodeToClient(cells);
    if (message.kind === 'progress') sent.push(`${message.value ? 'value' : 'at'} ${message.cursor.count}`);
  };
  const connection = { client: 'z', isFull: true, send };
  const transcript = new Transcript();
  new ProgressSender({ after }, connection, { number: 1, progressAfter: '' }, transcript, () => true);
  upTo(10).forEach(() => transcript.add('x'.repeat(500_000)));
  connection.isFull = false;
  alarms.pop()!();
  t.deepEqual(sent, ['at 0', 'at 8', 'value 9', 'value 10']);

  const site = { env: { after }, transcriptBytes: 0 };
  const recent = new RecentTranscripts(site);
  for (const n of upTo(100)) recent.keep(`${n}`, transcript);
  t.is(upTo(100).filter((n) => recent.get(`${n}`)).length, 33);
  for (const alarm of alarms) alarm();
  t.is(site.transcriptBytes, 0);
});

type Value = { readonly run: number; readonly n: number };
const length = 12;

function checkPromise(t: ExecutionContext, items: unknown[], committed: unknown, where: string): void {
  const text = `${where}: run ${String(committed)} has committed, and the reader got ${JSON.stringify(items)}`;
  let last: Value | undefined;
  let isBehindGap = false;
  for (const item of items as (Value | 'gap' | 'restart')[]) {
    if (item === 'restart') last = undefined;
    else if (item !== 'gap') {
      const step = item.n - (last?.n ?? 0);
      t.true(item.run === (last ?? item).run && (isBehindGap ? step > 0 : step === 1), text);
      last = item;
    }
    isBehindGap = item === 'gap';
  }
  if (!isBehindGap) t.deepEqual(last, { run: committed, n: length }, text);
}

/** Pages and loops read streams while holders crash or stall, and pages change their nodes. Returns what they have got. */
async function readThroughFaults(t: ExecutionContext, seed: number): Promise<unknown[]> {
  const { domain, lists, act, list } = await started(t, { timeout: 120_000 }, { nodes, seed });
  let state = seed * 7919;
  const below = (most: number): number => {
    state = (state * 48_271) % 2_147_483_647;
    return state % most;
  };
  let runs = 0;
  const job = (hasJournal: boolean, millis: number) =>
    script(async function* (ctx, { sleep }) {
      const run = ++runs;
      if (hasJournal) await ctx.step('clock', () => 0);
      for (const n of upTo(length)) {
        if (millis > 0) await sleep(millis);
        yield { run, n };
      }
      ctx.state.push(run);
    });
  const seen: unknown[] = [];
  for (const round of upTo(3)) {
    const victim = (await domain.until(act('k', (_, { node }) => node))) as string;
    const survivors = nodes.filter((name) => name !== victim);
    const at = (names: string[], key: string) => domain.node(names[below(names.length)]!).actors.of(key);
    const calls = upTo(16).map((n) => {
      const key = `${round} ${n}`;
      const own = job(below(2) === 0, below(12));
      if (n % 2 === 0) return { key, own, loop: itemsOf(at(survivors, key).act(own)) };
      const page = new Page();
      void callAs(at(nodes, key), page.next())
        .act(own)
        .catch(() => undefined);
      return { key, own, page };
    });
    await domain.advance(12 * below(8) + below(4));
    const isCrash = below(3) > 0;
    if (isCrash) domain.crash(victim);
    else domain.pause(victim);
    await domain.advance(below(2) * below(2000));
    const ends = calls.map(async ({ key, own, page, loop }) => {
      if (!page) return loop;
      await callAs(at(survivors, key), page.next()).act(own);
      return page.items;
    });
    await domain.advance(below(3000));
    if (!isCrash) domain.resume(victim);
    const read = await domain.until(Promise.all(ends));
    for (const [i, { key }] of calls.entries()) {
      const committed = await list(key);
      t.is(committed.length, 1);
      checkPromise(t, read[i]!, committed[0], `seed ${seed}, key ${key}`);
    }
    seen.push(...read.flat());
    if (isCrash) await domain.join(victim);
    await domain.advance(5000);
    await domain.until(lists.of('k').add(0));
  }
  domain.stop();
  return seen;
}

secondTier('through crashes a reader has the values of the run that commits, or a gap', async (t) => {
  const seen = new Set<unknown>();
  for (const seed of upTo(8)) for (const item of await readThroughFaults(t, seed)) seen.add(item);
  t.true(seen.has('restart') && seen.has('gap'));
});
