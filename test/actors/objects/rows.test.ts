/** Rows without a running system: both implementations agree, and what is derived follows them. */
import { isDeepStrictEqual } from 'node:util';
import test from 'ava';
import { defaultCodec } from '../../../actors/codec/codec.js';
import { noRefs } from '../../../actors/codec/wire-format.js';
import { commit, receive } from '../../../actors/objects/replica/apply.js';
import { type Effect, emptyShared } from '../../../actors/objects/replica/records.js';
import { layerStoreOf } from '../../../actors/objects/replica/store.js';
import { MemoryRows, MemoryStore } from '../../../actors/objects/rows/memory.js';
import { MemoryIndex } from '../../../actors/objects/rows/memory-index.js';
import type { Later, Rows } from '../../../actors/objects/rows/rows.js';
import { chance, createRandom, integer, pick } from '../../../transport/simulation/random.js';
import { ColdRows, emptyCold } from './cold/rows.js';
import { thawed } from './cold/thaw.js';
import { randomEffects, randomMessage } from './random-messages.js';

const codec = defaultCodec(noRefs);
const manners = { wait: () => Promise.resolve(), complain() {} };

function derivedOf(rows: Rows): Later<unknown> {
  const { indexes, totals } = rows.derived;
  const read = () => Object.values(indexes).map((index) => index.upTo(Infinity).map(({ at, name }) => [at, name]));
  return rows.load(read, () => ({ ...totals, highestLetter: 0, marks: read() }));
}

test('any messages lead to the same rows, indexes and totals: in memory, offline and cold', async (t) => {
  const random = createRandom(1);
  const shared = emptyShared();
  const offline = emptyShared();
  const encoded = emptyCold();
  const memory = new MemoryStore().rowsOf(shared);
  const cold = new ColdRows(encoded, codec, manners);
  // ava's own comparison takes ten times as long
  const same = (one: unknown, other: unknown) => (isDeepStrictEqual(one, other) ? t.pass() : t.deepEqual(one, other));
  for (let time = 1; time <= 3000; time++) {
    const key = pick(random, ['j', 'k']);
    const isCommit = chance(random, 0.85);
    const message = isCommit ? randomEffects(random, shared, key) : randomMessage(random, shared);
    const apply = (rows?: Rows): unknown[] => {
      const replies: unknown[] = [];
      const reply = (value: unknown) => replies.push(value);
      const ctx = { key, time, shared: offline, source: '', stamp: () => time, reply, remove() {} } as never;
      if (isCommit) commit(codec, undefined, message as Effect[], ctx, rows);
      else receive(codec, undefined, message, ctx, rows);
      return replies;
    };
    const replies = apply(memory);
    same(
      [apply(), await layerStoreOf(codec, cold)?.load({ key, message, isCommit }, () => apply(cold))],
      [replies, replies],
    );
    if (time % 10 !== 0) continue;
    same([offline, thawed(encoded)], [shared, shared]);
    const anew = derivedOf(new MemoryRows(offline));
    same([derivedOf(memory), await derivedOf(cold)], [anew, anew]);
  }
  t.is(encoded.used.size, 17);
});

test('in memory a load makes no trial and no promise', (t) => {
  t.is(
    new MemoryRows(emptyShared()).load(
      () => t.fail(),
      () => 7,
    ),
    7,
  );
});

test('a cold row is at hand only during its load, and a trial writes nothing', async (t) => {
  const rows = new ColdRows(emptyCold(), codec, manners);
  const read = () => rows.authors.get('call');
  t.throws(read, { message: /not loaded/ });
  t.is(await rows.load(() => rows.authors.put('call', 'ann'), read), undefined);
  t.throws(read, { message: /not loaded/ });
});

test('a sweep looks only at rows whose time is up', (t) => {
  const shared = emptyShared();
  const looks = new Set<string>();
  const watched = <Row extends object>(name: string, row: Row): Row =>
    new Proxy(row, { get: (target, field) => looks.add(name) && (Reflect.get(target, field) as unknown) });
  const rows = new MemoryStore().rowsOf(shared);
  for (const until of [0, 1]) {
    const kept = { digest: '', answer: ['result', 0], until } as const;
    rows.memos.put(`m${until}`, watched(`memo ${until}`, { ...kept, attempt: 0, ticks: 0, root: undefined }));
    rows.accounts.put(`u${until}`, { bytes: 208 });
    rows.receipts.put(`u${until}`, 'r', watched(`receipt ${until}`, kept));
  }
  looks.clear();
  commit(codec, 0, [{ kind: 'tick', absent: [] }], {} as never, rows);
  t.deepEqual([[...looks], rows.memos.size, rows.accounts.size], [['memo 0', 'receipt 0'], 1, 1]);
});

test('an index stays sorted while it grows to many pages and shrinks to none', (t) => {
  const random = createRandom(2);
  const index = new MemoryIndex();
  const draw = () => ({ at: integer(random, 100, 400), name: pick(random, [...'abcdefgh']) });
  const textOf = ({ at, name }: ReturnType<typeof draw>): string => `${at} ${name}`;
  const marks = Array.from({ length: 3000 }, draw);
  for (const { at, name } of marks) index.add(at, name);
  while (marks.length > 0) {
    const from = draw();
    const expected = [...new Set(marks.map(textOf))].sort().filter((text) => text >= textOf(from) && text < '391');
    t.is(index.upTo(390, from, 600).map(textOf).join(), expected.slice(0, 600).join());
    for (const { at, name } of marks.splice(-100)) index.remove(at, name);
    t.is(index.firstAt, Math.min(...marks.map(({ at }) => at)));
  }
});
