/** A page of the index entries of many tablets takes one range of their store, and is what they have at one moment. */
import { deepStrictEqual as same } from 'node:assert';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { Database } from '../../../../../actors/storage/disk/engine.js';
import { systemFiles } from '../../../../../actors/storage/disk/system-files.js';
import type { Tablet } from '../../../../../actors/storage/store/tablet-types.js';
import { emptyTablet, Tablets } from '../../../../../actors/storage/store/tablets/tablets.js';
import type { Change, KeyRange, Row, Store, Volume } from '../../../../../actors/storage/store/volume.js';
import { isDamage } from '../../../../../actors/storage/store/volumes/directory.js';
import { type Head, headSpace, rowSpace } from '../../../../../actors/storage/store/volumes/head.js';
import { engineOf, openStore } from '../../../../../actors/storage/store/volumes/store.js';
import { summaryOf } from '../../../../../actors/storage/store/volumes/summary.js';
import { RowBatch, RowReader } from '../../../../../actors/storage/store/volumes/witnesses.js';
import { createRandom, pick } from '../../../../../transport/simulation/random.js';
import { stageOf } from '../../../../harness/stage.js';
import { eventually } from '../../../../harness/waiting.js';
import { newDisk, processOn } from '../../disk/folders.js';
import { Site } from './stores.js';

const all: KeyRange = { from: 'cx', to: 'cx\uffff\uffff\uffff' };
const clock = {
  wall: Date.now,
  after: (millis: number, run: () => void) => setTimeout(run, millis),
  cancel: (timer?: object) => clearTimeout(timer as NodeJS.Timeout),
};

function both(title: string, run: (t: ExecutionContext, site: Site) => Promise<void>): void {
  test.serial(`${title} (simulated)`, (t) => run(t, new Site(processOn(newDisk()), 'a.rows')));
  test.serial(`${title} (LevelDB)`, (t) => run(t, new Site(systemFiles, join(stageOf(t).folder, 'a.rows'))));
}

/** The entry and the state of an object. */
function rowsOf(key: string, position: string): Row[] {
  return [
    [`cx${position}:${key}`, key.length],
    [`s${key}`, `at ${position}`],
  ];
}

/** The volumes `a` and `b`, with an object of that name each. */
async function fill(site: Site): Promise<void> {
  const store = await site.open('create');
  for (const id of ['a', 'b']) await (await store.create(0, id)).fill(rowsOf(id, `of ${id}`));
  await store.close();
}

async function beneath<T>({ files, path }: Site, use: (database: Database) => Promise<T>): Promise<T> {
  const database = await engineOf(files).open(path, 'write');
  return use(database).finally(() => database.close());
}

async function copiesIn(site: Site): Promise<string[]> {
  const scan = { from: 'runion:', to: 'runion;', most: 100, reverse: false };
  return beneath(site, async (database) => (await database.scan([scan]))[0]!.keys);
}

/** Writes as release 0.5.0 does: it keeps the fields of a head that it does not know, and makes no copies. */
function writeAsFormer(site: Site, change: (batch: RowBatch, heads: Head[]) => void): Promise<void> {
  return beneath(site, async (database) => {
    const { items } = await new RowReader(database, (call) => call()).rows(headSpace, { from: '' }, 99);
    const batch = new RowBatch();
    change(
      batch,
      items.map(([, text]) => JSON.parse(text as string) as Head),
    );
    await database.write(batch.entries);
  });
}

function setOf({ volumes }: Store) {
  return volumes.get('a')?.setOf?.([...volumes.values()], 9);
}

both('the union follows what release 0.5.0 has written, and keeps nothing that it has removed', async (t, site) => {
  await fill(site);
  await writeAsFormer(site, (batch, [a, b]) => {
    const moved = rowsOf('a', 'moved');
    for (const head of [a!, b!])
      for (const [key] of rowsOf(head.id, `of ${head.id}`)) batch.set(rowSpace(head), key, null);
    for (const [key, value] of moved) batch.set(rowSpace(a!), key, value);
    batch.set(headSpace, String(a!.slot), JSON.stringify({ ...a, summary: summaryOf(moved) }));
    batch.set(headSpace, String(b!.slot), null);
  });
  const resting = await site.open('write');
  t.is(setOf(resting), undefined);
  await resting.close();
  const store = await openStore({ files: site.files, path: site.path, id: 'store', mode: 'write', clock });
  await eventually(() => setOf(store) !== undefined, 'the union');
  t.like(await setOf(store)!.entries(all, 9, 9), { keys: ['cxmoved:a'], states: ['at moved'], isLast: true });
  await store.close();
  await eventually(async () => {
    const again = await openStore({ files: site.files, path: site.path, id: 'store', mode: 'write', clock });
    await new Promise((resolve) => setTimeout(resolve, 20));
    await again.close();
    return (await copiesIn(site)).length === 1;
  }, 'the end of the stale copies');
});

both('a union that takes many steps has the writes beside it, and goes on after restarts', async (t, site) => {
  let store = await site.open('create');
  const positions = new Map<string, string>();
  for (const id of 'abcdefghijklmnopqr') {
    const keys = Array.from({ length: id === 'a' ? 6500 : 3 }, (_, n) => `${id}${n}`);
    for (const key of keys) positions.set(key, `5 ${key}`);
    await (await store.create(0, id)).fill(keys.flatMap((key) => rowsOf(key, `5 ${key}`)));
  }
  await store.close();
  await writeAsFormer(site, (batch, heads) => {
    for (const head of heads) batch.set(headSpace, String(head.slot), JSON.stringify({ ...head, union: undefined }));
  });
  const move = (key: string, to: string, version: number): Promise<void> => {
    const changes = new Map<string, Change>();
    for (const [row] of rowsOf(key, positions.get(key)!)) changes.set(row, [null, version]);
    for (const [row, value] of rowsOf(key, to)) changes.set(row, [value, version]);
    positions.set(key, to);
    return store.volumes.get('a')!.write(changes, version);
  };
  let steps = 0;
  for (store = await site.open('write'); !setOf(store); store = await site.open('write')) {
    steps += 1;
    // one goes behind the step, and one ahead of it
    await Promise.all([site.clock.pass(1), move(`a${steps}`, '9', 2 * steps), move(`a99${steps}`, '1', 2 * steps + 1)]);
    await store.close();
  }
  t.is(steps, 4);
  const found: string[] = [];
  for (let isLast = false; !isLast;) {
    const page = await setOf(store)!.entries({ ...all, from: `${found.at(-1) ?? all.from}\0` }, 2000, 0);
    found.push(...page.keys);
    ({ isLast } = page);
  }
  t.deepEqual(found, Array.from(positions, ([key, position]) => `cx${position}:${key}`).sort());
  await store.close();
});

both('the copies of a removed volume go with its rows', async (t, site) => {
  await fill(site);
  const store = await site.open('write');
  const set = setOf(store)!;
  const volume = store.volumes.get('b') as Volume & { clear(): Promise<void> };
  await volume.remove();
  await t.throwsAsync(set.entries(all, 9, 9), { message: /was removed/ });
  await volume.clear();
  await store.close();
  t.deepEqual(await copiesIn(site), ['runion:of a:a\x001']);
});

for (const [damage, key, value] of [
  ['a hidden copy', 'runion:of a:a\x001', null],
  ['a hidden witness', 'wunion:of a:a\x001', null],
  ['a changed copy', 'runion:of a:a\x001', '2'],
  ['a copy that shows again', 'runion:old:a\x001', '1'],
  ['a hidden state', 'r1:sa', null],
] as const)
  both(`a page notices ${damage}`, async (t, site) => {
    await fill(site);
    await beneath(site, (database) => database.write({ keys: [key], values: [value] }));
    t.true(isDamage(await t.throwsAsync(setOf(await site.open('write'))!.entries(all, 9, 9))));
  });

const letters = ['', '\0', '\x01', '\x02', 'a', '\ud800', '\uffff'];

/** Some tablets of one store, and the position of each object in them. */
class Shards {
  readonly positions = new Map<string, string>();
  readonly tablets: Tablet[];
  readonly #random: ReturnType<typeof createRandom>;

  constructor(
    seed: number,
    readonly volumes: readonly Volume[],
  ) {
    this.#random = createRandom(seed);
    const home = new Tablets({
      bytesMax: this.any(1, 20_000, 1e7),
      volumeOf: ({ volume }) => volumes.find(({ name }) => name.volume === volume),
    });
    this.tablets = volumes.map(() => home.open(emptyTablet()));
  }

  any<T>(...items: T[]): T {
    return pick(this.#random, items);
  }

  text(): string {
    return this.any(...letters) + this.any(...letters);
  }

  async wait(): Promise<void> {
    for (let turns = this.any(0, 1, 5, 20, 150); turns > 0; turns--) await Promise.resolve();
  }

  /** Moves or removes an object. Its key begins with the place of its tablet. */
  write(): void {
    const place = this.any(...this.tablets.keys());
    const [tablet, key, to] = [
      this.tablets[place]!,
      place + this.text(),
      this.any(this.text(), this.text(), undefined),
    ];
    for (const [row] of rowsOf(key, this.positions.get(key) ?? '')) tablet.delete(row);
    this.positions.delete(key);
    if (to === undefined) return;
    this.positions.set(key, to);
    for (const [row, value] of rowsOf(key, to)) tablet.put(row, value);
  }

  async flush(place: number): Promise<void> {
    const captured = this.tablets[place]!.capture();
    await this.wait();
    await this.tablets[place]!.flush(captured, this.volumes[place]!);
  }

  expected({ from, to = '', reverse }: KeyRange, most: number): unknown[] {
    const rows = [...this.positions]
      .map(([key, position]) => rowsOf(key, position) as [Row, Row])
      .filter(([[entry]]) => entry >= from && entry < to && !/:3/.test(entry))
      .sort(([[one]], [[other]]) => (one < other === !reverse ? -1 : 1));
    return rows.slice(0, most).map(([[entry], [, state]]) => [entry, state]);
  }

  /** Reads a page of all but the last tablet. False if that has given up. */
  async read(moments: Set<() => void>): Promise<boolean> {
    const range = {
      from: `cx${this.any('', this.text())}`,
      to: this.any(all.to, `cx${this.text()}`),
      reverse: this.any(true, false),
    };
    const most = this.any(1, 3, 10, 200);
    const possible: unknown[][] = [];
    const note = (): void => void possible.push(this.expected(range, most));
    note();
    moments.add(note);
    const tablets = this.tablets.slice(0, 3);
    const rows = await tablets[0]!.pageAcross!(tablets, { range, most, states: most, bytesMax: Infinity });
    moments.delete(note);
    const got = rows?.map(({ key, state }) => [key, state]);
    if (got) same(got, possible.find((each) => JSON.stringify(each) === JSON.stringify(got)) ?? possible.at(-1));
    return got !== undefined;
  }
}

test('a page across tablets is what they have at one moment, whatever races with it', async (t) => {
  const outcomes: boolean[] = [];
  for (let seed = 1; seed <= Number(process.env['SEEDS'] ?? 12); seed++) {
    const store = await new Site(processOn(newDisk()), 'a.rows').open('create');
    const shards = new Shards(seed, await Promise.all([0, 1, 2, 3].map(() => store.create(0))));
    const moments = new Set<() => void>();
    const repeat = async (times: number, step: () => unknown): Promise<void> => {
      for (let i = 0; i < times; i++) await shards.wait().then(step);
    };
    const write = (): void => {
      shards.write();
      for (const note of moments) note();
    };
    const readers = [0, 1, 2].map(() => repeat(60, async () => outcomes.push(await shards.read(moments))));
    const flushers = [0, 1, 2, 3].map((place) => repeat(25, () => shards.flush(place)));
    await t.notThrowsAsync(Promise.all([...readers, ...flushers, repeat(600, write)]), `seed ${seed}`);
  }
  t.true(outcomes.filter(Boolean).length > 0.9 * outcomes.length);
});
