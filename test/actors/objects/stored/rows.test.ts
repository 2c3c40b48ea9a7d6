/** Stored rows without a running system: they agree with rows in memory, and with each other byte for byte. */
import { isDeepStrictEqual } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import { defaultCodec } from '../../../../actors/storage/codec/codec.js';
import { noRefs } from '../../../../actors/storage/codec/wire-format.js';
import { commit, receive } from '../../../../actors/objects/replica/apply.js';
import { encodeEffect } from '../../../../actors/objects/replica/codec.js';
import { type Effect, emptyShared, type Shared } from '../../../../actors/objects/replica/records/shard.js';
import { layerStoreOf } from '../../../../actors/objects/replica/store.js';
import { referToOldLetters } from '../../../../actors/objects/replica/rows/back-references.js';
import { MemoryRows, MemoryStore } from '../../../../actors/objects/replica/rows/memory.js';
import type { Later, Rows } from '../../../../actors/objects/replica/rows/rows.js';
import { emptyStored, type StoredShared } from '../../../../actors/objects/replica/stored/data.js';
import { nameAt, nameKey, numberAt, numberKey } from '../../../../actors/objects/replica/stored/layout.js';
import { contentsOfRow, residentContents } from '../../../../actors/objects/replica/stored/offline.js';
import { TabletStore } from '../../../../actors/objects/replica/stored/store.js';
import { StoredRows } from '../../../../actors/objects/replica/stored/stored-rows.js';
import { Tablets } from '../../../../actors/storage/store/tablets/tablets.js';
import { chance, createRandom, pick } from '../../../../transport/simulation/random.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { ColdTablet } from '../cold/tablet.js';
import { copyOfRows } from '../cold/thaw.js';
import { randomEffects, randomMessage } from '../random-messages.js';

const codec = defaultCodec(noRefs);
const store = new TabletStore(codec, new Tablets());
const answer = ['result', 1] as const;

function coldRows(data: StoredShared, wait = () => Promise.resolve()): Rows {
  return new StoredRows(data, new ColdTablet(data.$tablet, { wait, complain() {} }), codec);
}

/** ava's own comparison takes ten times as long, and minds the order in maps. */
function same(t: ExecutionContext, one: unknown, other: unknown): void {
  if (isDeepStrictEqual(one, other)) t.pass();
  else t.deepEqual(one, other);
}

/** Applies a message as a replica does, and gives its replies. */
function applied(rows: Rows, key: string, time: number, message: unknown, isCommit = true): Later<unknown[]> {
  const apply = (): unknown[] => {
    const replies: unknown[] = [];
    let stamps = 10 * time;
    const reply = (value: unknown) => replies.push(value);
    const ctx = { key, time, source: '', stamp: () => stamps++, reply, remove() {} } as never;
    if (isCommit) commit(codec, undefined, message as Effect[], ctx, rows);
    else receive(codec, undefined, message, ctx, rows);
    return replies;
  };
  const encoded = isCommit ? (message as Effect[]).map(encodeEffect) : message;
  const store = rows.states && layerStoreOf(codec, { rowsOf: () => rows }, emptyStored());
  return store?.load({ key, message: encoded, isCommit }, apply) ?? apply();
}

function derivedOf(rows: Rows, withReceipts = false): Later<unknown> {
  const { indexes, totals } = rows.derived;
  const all = Object.values(indexes).filter((index) => withReceipts || index !== indexes.receipts);
  const read = () => all.map((index) => [...new Set(index.upTo(Infinity).map(({ at, name }) => `${at} ${name}`))]);
  const sizes = new Map(Array.from(rows.inboxSizes.owners(), (key) => [key, rows.inboxSizes.sizeOf(key)]));
  return rows.load(read, () => ({ ...totals, highestLetter: 0, sizes, marks: read() }));
}

/** The rows, and the orders that matter: of each journal's entries, and of the sends that no operator has retried. */
function viewOf(shared: object): unknown {
  const copy = copyOfRows(shared);
  const entries = new Map(Array.from(copy.journals ?? [], ([id, journal]) => [id, [...journal.entries.keys()]]));
  const sends = Array.from(copy.inboxes, ([key, box]) => [
    key,
    [...box.values()].filter(({ source }) => source === ''),
  ]);
  return { copy, entries, sends: Object.fromEntries(sends) as unknown };
}

function converted(shared: Shared): StoredShared {
  const steps = store.convert(shared, new Map());
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
}

function asSnapshot<T>(value: T): T {
  return codec.decode(codec.encode(value)) as T;
}

/** In memory a receipt waits for the older ones of its user. That shows only if their times differ. */
function withOneTime(effect: Effect): Effect {
  return effect.kind === 'receipt' ? { ...effect, receipt: { ...effect.receipt, until: 3 } } : effect;
}

for (const [seed, frontBytesMax] of sweep([...[0, 700, 32_768].entries()])) {
  secondTier(
    `any messages lead to the same rows in memory, offline and stored, with fronts of ${frontBytesMax} bytes`,
    async (t) => {
      const random = createRandom(seed + 1);
      const shared = emptyShared();
      const offline = emptyShared();
      const encoded = emptyStored(frontBytesMax);
      const memory = new MemoryStore().rowsOf(shared);
      const cold = coldRows(encoded);
      // this replica runs no dry runs, and often restarts
      let warm = emptyStored(frontBytesMax);
      const used = new Set<string | undefined>();
      for (let time = 1; time <= 3000; time++) {
        const key = pick(random, ['j', 'j\0']);
        const isCommit = chance(random, 0.85);
        const effects = (): Effect[] => randomEffects(random, shared, key).map(withOneTime);
        const more = (): Effect[] => effects().filter(({ kind }) => !kind.startsWith('journal-'));
        const message = isCommit ? [...effects(), ...more()] : randomMessage(random, shared);
        const replies = applied(memory, key, time, message, isCommit);
        for (const rows of [new MemoryRows(offline), cold, store.rowsOf(warm)])
          same(t, await applied(rows, key, time, message, isCommit), replies);
        for (const row of encoded.$tablet.changes.keys()) used.add(row[0]);
        if (time % 10 !== 0) continue;
        same(t, [offline, warm, viewOf(encoded)], [shared, encoded, viewOf(shared)]);
        same(t, derivedOf(memory, true), derivedOf(new MemoryRows(offline), true));
        same(t, await derivedOf(cold), derivedOf(memory));
        t.is(store.rowsOf(warm).derived.indexes.timers.firstAt, memory.derived.indexes.timers.firstAt);
        if (time % 100 !== 0) continue;
        const late = converted(shared);
        const withLeads = asSnapshot(shared);
        Array.from(referToOldLetters(memory, new MemoryRows(withLeads)));
        same(t, [viewOf(late), derivedOf(store.rowsOf(late))], [viewOf(withLeads), derivedOf(memory)]);
        same(t, converted(asSnapshot(offline)), late);
        warm = asSnapshot(warm);
      }
      const expected = frontBytesMax === 0 ? '01234567ITaefhijkmnrst' : '0123457ITfmnst';
      t.deepEqual(
        [...expected].filter((prefix) => !used.has(prefix)),
        [],
      );
    },
  );
}

test('a cold row is at hand only during its load, and a dryRun writes nothing', async (t) => {
  const rows = coldRows(emptyStored());
  const read = () => rows.states?.get('k');
  t.throws(read, { message: /not loaded/ });
  t.is(await rows.load(() => [read(), rows.states?.put('k', 1), rows.states?.count(1)], read), undefined);
  t.is(rows.states?.size, 0);
  t.throws(read, { message: /not loaded/ });
});

test('keys sort as their numbers and names do, and give them back', (t) => {
  const numbers = [-Infinity, -1e15, -1, -0.5, 0, 5e-324, 0.1, 1, 127, 128, 1.8e12 + 0.5, 2 ** 53, Infinity];
  const names = ['', '\0', '\0\0', '\x01', '\x01\x02', '\x01\x03', '\x02', 'a', 'a\0', 'ab', '😀', '\uffff'];
  const numberKeys = numbers.map(numberKey).sort();
  const nameKeys = names.map((name) => `${nameKey(name)}~`).sort();
  t.deepEqual([numberKeys.map((key) => numberAt(key, 0)), nameKeys.map((key) => nameAt(key, 0))], [numbers, names]);
});

test('the entries of a long journal keep their order', (t) => {
  const { entries } = store.rowsOf(emptyStored());
  for (const name of 'zyxwvuat' + 'v') entries.put('j', name, { name } as never);
  entries.delete('j', 'y');
  entries.put('j', 'b', { name: 'b' } as never);
  t.is(Array.from(entries.range('j'), ([name]) => name).join(''), 'zxwvuatb');
});

test('of many timers of one object only the due ones are read, and none leaves a row behind', (t) => {
  const data = emptyStored();
  const { timers } = store.rowsOf(data);
  const set = (id: number, at: number) => timers.put('k', id, { id, at, call: '', source: null, failures: 0 });
  for (let id = 1; id <= 100; id++) set(id, 1000 - id);
  set(99, 2000);
  t.is(Array.from(timers.upTo?.('k', 903) ?? [], ([id]) => id).join(), '1,2,3,4,100,98,97,96');
  for (const [id] of timers.range('k')) timers.delete('k', id);
  t.is(data.$tablet.changes.size, 0);
});

test('a call with a key reads nothing at a replica, and writes about two rows', (t) => {
  const data = emptyStored(0);
  const rows = coldRows(data, () => t.fail());
  for (let n = 1; n <= 320; n++) {
    void applied(rows, `k${n}`, n, [
      { kind: 'state', data: n },
      { kind: 'count', more: 1 },
      { kind: 'answer', client: 'a', number: n, lowest: n, answer },
      { kind: 'new-receipt', user: 'ann', id: `r${n}`, receipt: { digest: '', answer, until: 1 } },
    ] satisfies Effect[]);
  }
  t.deepEqual([rows.states?.size, data.$tablet.version], [320, 2 * 320 + 9]);
});

test('a tick ends only a few large receipts', (t) => {
  const rows = store.rowsOf(emptyStored(0));
  const receipt = { digest: '', answer: ['result', 'x'.repeat(40_000)], until: 0 } as const;
  for (let n = 0; n < 129; n++) void applied(rows, 'k', n, [{ kind: 'new-receipt', user: '', id: `${n}`, receipt }]);
  void applied(rows, 'k', 200, [{ kind: 'tick', absent: [] }]);
  t.deepEqual([rows.receipts.sizeOf(''), rows.expiry?.isBehind(0)], [96, true]);
});

for (const table of ['memos', 'journals'] as const) {
  test(`a tick ends only a few large ${table}, and the same with cold rows`, async (t) => {
    const large = ['result', 'x'.repeat(100_000)] as const;
    const effectsFor = (id: string) => ({
      memos: [{ kind: 'memo', id, memo: { digest: '', answer: large, ticks: 0 } }],
      journals: [
        { kind: 'journal-open', id, head: { call: 'call', source: { kind: 'method' } }, dropped: [] },
        { kind: 'journal-entry', id, entry: { name: 'step', answer: large } },
        { kind: 'journal-fail', id, failure: { answer, next: 'afresh' }, ticks: 0 },
      ],
    });
    for (const rows of [store.rowsOf(emptyStored()), coldRows(emptyStored())]) {
      for (let n = 0; n < 50; n++) await applied(rows, 'k', n, effectsFor(`${n}`)[table]);
      await applied(rows, 'k', 50, [{ kind: 'tick', absent: [] }]);
      t.is(rows[table].size, 39);
      for (let n = 51; n < 55; n++) await applied(rows, 'k', n, [{ kind: 'expire' }]);
      t.is(rows[table].size, 0);
    }
  });
}

secondTier('what stays in memory does not grow with objects, timers, sends and receipts', (t) => {
  const data = emptyStored();
  const rows = store.rowsOf(data);
  const residentAfter = (first: number): number => {
    for (let n = first; n < first + 2048; n++) {
      void applied(rows, `k${n}`, n, ['add', 1], false);
      void applied(rows, `k${n}`, n, [
        { kind: 'state', data: n },
        { kind: 'after', at: n, call: 'call', name: undefined, every: undefined },
        { kind: 'receipt', user: 'ann', id: `r${n}`, receipt: { digest: '', answer, until: 1 } },
      ] satisfies Effect[]);
    }
    return codec.encode({ ...data, $tablet: null }).length;
  };
  t.true(residentAfter(10_000) + 20 > residentAfter(20_000));
  for (let n = 0; n < 70; n++) void applied(rows, 'long', 30_000 + n, ['add', 1], false);
  t.is(rows.inboxSizes.sizeOf('long'), 70);
  const contents = [...data.$tablet.changes].flatMap(([key, [value]]) => contentsOfRow(codec, key, value ?? ''));
  contents.push(...residentContents(data));
  const counts = ['states', 'timers', 'inboxes'].map((name) => contents.filter(({ table }) => table === name).length);
  t.deepEqual([...counts, contents.filter(({ key }) => key === 'long').length], [4096, 4096, 4166, 70]);
});
