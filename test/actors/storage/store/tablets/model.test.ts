/** A tablet against a sorted map, while loads, writes, flushes and the cache's hand race each other. */
import { deepStrictEqual as same } from 'node:assert';
import test from 'ava';
import type { Tablet } from '../../../../../actors/storage/store/tablet-types.js';
import { emptyTablet, Tablets } from '../../../../../actors/storage/store/tablets/tablets.js';
import { type KeyRange, type Packed, restOf, type Row } from '../../../../../actors/storage/store/volume.js';
import { summaryOf } from '../../../../../actors/storage/store/volumes/summary.js';
import { createRandom, pick } from '../../../../../transport/simulation/random.js';
import { change, rowsIn, SlowVolume } from './slow-volume.js';

const letters = ['', '\0', 'a', 'b', '\uffff'];

class World {
  readonly model = new Map<string, Packed>();
  readonly volume: SlowVolume;
  readonly tablets: Tablets;
  tablet: Tablet;
  past = { version: 0, rows: new Map<string, Packed>() };
  readonly #random: ReturnType<typeof createRandom>;

  constructor(seed: number) {
    this.#random = createRandom(seed);
    this.volume = new SlowVolume(() => this.wait(), this.any(1, 3, 100));
    this.tablets = new Tablets({ bytesMax: this.any(1, 8000, 16_000, 1e6), volumeOf: () => this.volume });
    this.tablet = this.tablets.open(emptyTablet());
  }

  any<T>(...items: T[]): T {
    return pick(this.#random, items);
  }

  key(): string {
    return this.any(...letters) + this.any(...letters) + this.any(...letters);
  }

  range(): KeyRange {
    return {
      from: this.any('', this.key()),
      to: this.any(0, 1, 1) ? this.key() : undefined,
      reverse: this.any(true, false),
    };
  }

  async wait(): Promise<void> {
    for (let turns = this.any(0, 1, 5, 20, 150); turns > 0; turns--) await Promise.resolve();
  }

  write(key: string, isPut: boolean, rows = this.model): void {
    const value = this.tablet.data.version;
    if (isPut) this.tablet.put(key, value);
    else this.tablet.delete(key);
    change(rows, [[key, [isPut ? value : null, 0]]]);
  }
}

/** Writes, reads and consumes the front of a range. Its last dry run must see what its real run sees. */
async function transact(world: World): Promise<void> {
  const { tablet, model } = world;
  const plan = { key: world.key(), isPut: world.any(true, false), read: world.key(), range: world.range() };
  const most = world.any(1, 2, 5);
  const consumes = world.any(true, false, false);
  let fault: unknown;
  const run = (rows: typeof model): void => {
    world.write(plan.key, plan.isPut, rows);
    const expected = [rows.get(plan.read), ...rowsIn(rows, plan.range).slice(0, most)];
    const got: unknown[] = [tablet.get(plan.read)];
    for (const row of tablet.range(plan.range)) {
      if (consumes) world.write(row[0], false, rows);
      if (got.push(row) > most) break;
    }
    fault = JSON.stringify(got) === JSON.stringify(expected) ? undefined : { plan, got, expected };
  };
  await tablet.load(
    () => run(new Map(model)),
    () => {
      same(fault, undefined);
      run(model);
      same(fault, undefined);
    },
  );
}

async function readSlowly(world: World): Promise<void> {
  const { tablet, model } = world;
  const key = world.key();
  const range = world.any(world.range(), { from: '', to: '' });
  const read = () => [tablet.get(key), ...tablet.range(range)];
  await tablet.load(read, async () => {
    for (let i = 0; i < 4; i++) {
      same(read(), [model.get(key), ...rowsIn(model, range)]);
      await world.wait();
    }
  });
}

/** So many ranges at once that they share a page. */
async function readInCrowd(world: World): Promise<void> {
  const { tablet, model } = world;
  const loads = Array.from({ length: 24 }, async () => {
    const from = world.key();
    const range = world.any(world.range(), { from, to: `${from}b` }, { from, to: `${from}a`, reverse: true });
    const read = (): Row[] => [...tablet.range(range)];
    await tablet.load(read, () => same(read(), rowsIn(model, range)));
  });
  await Promise.all(loads);
}

async function freeze(world: World): Promise<void> {
  const { tablet, past } = world;
  const rows = new Map(world.model);
  const frozen = tablet.freeze();
  const range = world.range();
  const got: Row[] = [];
  for (let rest = range; ;) {
    const { items, isLast } = await frozen.rows(rest, world.any(2, 50));
    got.push(...items);
    if (isLast) break;
    rest = restOf(rest, (items.at(-1) as Row)[0]);
  }
  same(got, rowsIn(rows, range));
  same(await frozen.summary(), summaryOf(rows));
  const pages = frozen.changesSince(past.version);
  for await (const page of pages ?? []) change(past.rows, page);
  if (pages) same(past.rows, rows);
  world.past = { version: frozen.version, rows };
}

async function flush(world: World): Promise<void> {
  const captured = world.tablet.capture();
  await world.wait();
  await world.tablet.flush(captured, world.volume);
}

async function race(world: World): Promise<void> {
  const repeat = async (times: number, step: (world: World) => unknown): Promise<void> => {
    for (let i = 0; i < times; i++) await world.wait().then(() => step(world));
  };
  const write = (): void => world.write(world.key(), world.any(true, true, false));
  const readers = [transact, transact, readSlowly, readSlowly].map((step) => repeat(15, step));
  await Promise.all([...readers, repeat(120, write), repeat(30, flush), repeat(3, freeze), repeat(5, readInCrowd)]);
  await repeat(20, write);
  const range = world.range();
  const keys = rowsIn(world.model, range).map(([key]) => key);
  const { items, isLast } = await world.tablet.keys(range, 7);
  same(items, isLast ? keys : keys.slice(0, items.length || 1));
}

test('a tablet is a sorted map, whatever races with its reads', async (t) => {
  for (let seed = 1; seed <= Number(process.env['SEEDS'] ?? 30); seed++) {
    const world = new World(seed);
    await t.notThrowsAsync(race(world), `seed ${seed}`);
    world.tablets.release(world.tablet.data);
    world.tablet = world.tablets.open(world.tablet.capture());
    await t.notThrowsAsync(race(world), `seed ${seed}, after a restart`);
  }
});
