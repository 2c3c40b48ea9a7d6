/** Rows in memory, without a running system. */
import test from 'ava';
import { defaultCodec } from '../../../actors/storage/codec/codec.js';
import { noRefs } from '../../../actors/storage/codec/wire-format.js';
import { commit } from '../../../actors/objects/replica/apply.js';
import { emptyShared } from '../../../actors/objects/replica/records/shard.js';
import { MemoryRows, MemoryStore } from '../../../actors/objects/replica/rows/memory.js';
import { MemoryIndex } from '../../../actors/objects/replica/rows/memory-index.js';
import { createRandom, integer, pick } from '../../../transport/simulation/random.js';

const codec = defaultCodec(noRefs);

test('in memory a load makes no dryRun and no promise', (t) => {
  t.is(
    new MemoryRows(emptyShared()).load(
      () => t.fail(),
      () => 7,
    ),
    7,
  );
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
