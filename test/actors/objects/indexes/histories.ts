/** Random writes, transactions and queries against a model, through faults, splits and deploys. */
import type { ExecutionContext } from 'ava';
import type { IndexPage, ObjectProps } from '../../../../actors/objects/index.js';
import { chance, createRandom, integer, pick } from '../../../../transport/simulation/random.js';
import { coldProps } from '../cold/rows.js';
import { anyKey, anyRange } from '../collections/model.js';
import { seen, upTo } from '../scripted.js';
import { byA, byB, type Card, program, script, started, type Variant } from './kit.js';
import { allPages, expectedOf, expectIndexesEqualScan } from './scan.js';

/** Where the rows are, and the size of a state. */
export const modes: Record<string, [props: ObjectProps, padding: number]> = {
  'in memory': [{}, 0],
  'with cold rows': [coldProps(), 0],
  'on disk': [{ durable: true, snapshotEvery: 20 }, 3000],
};

/** All have `x`, which the caller queries throughout. */
const variants: readonly Variant[] = [
  { indexes: { x: byA } },
  { indexes: { x: byA, y: byB } },
  { indexes: { x: byA, y: ({ b }, { key }) => (key.endsWith('7') ? key : b) } },
  // most writes claim a value, and none is refused
  { indexes: { x: byA, w: byB }, unique: { u: ({ b }, { key }) => [key, typeof b] } },
];
const holders = ['a', 'b', 'c', 'd'];

/** Runs one history. Each restart may bring other code, as in deploys and rollbacks that overtake each other. */
export async function checkHistory(t: ExecutionContext, mode: string, seed: number, rounds: number): Promise<void> {
  const random = createRandom(seed);
  const [given, padding] = modes[mode]!;
  const props = { ...given, timeout: 120_000 };
  const { domain, cards, coordinator } = await started(t, props, {
    seed,
    nodes: [...holders, 'z'],
    groups: { limits: { cacheBytesMax: 100_000 } },
    spawn: (system, node) => program(pick(random, variants), props)(system, node),
  });
  const model = new Map<string, Card>();
  const expected = (range = {}) =>
    expectedOf(
      Array.from(model, ([key, state]) => ({ key, state })),
      byA,
      range,
    );
  const index = cards().index('x');
  const live = [{ limit: 5 }, { limit: 2, reverse: true }, anyRange(random)].map((range) => ({
    range,
    pages: seen(index.watch(range)),
  }));
  const write = async (key: string): Promise<void> => {
    const card = { a: chance(random, 0.9) ? anyKey(random) : undefined, b: anyKey(random), note: ''.padEnd(padding) };
    const isRemoved = chance(random, 0.15);
    const change = (own = cards()) => (isRemoved ? own.of(key).remove() : own.of(key).set(card));
    await (chance(random, 0.3)
      ? cards()
          .of(`root ${key}`)
          .transact(script((_, here) => change(here.cards)))
      : change());
    if (isRemoved) model.delete(key);
    else model.set(key, card);
  };
  const work = async (): Promise<void> => {
    for (const _ of upTo(3)) {
      await Promise.all([...new Set(upTo(10).map(() => `k${integer(random, 0, 60)}`))].map(write));
      const { limit, reverse, ...bounds } = anyRange(random);
      const range = { ...bounds, reverse };
      const found = await Promise.all([
        index.list({ ...range, limit }).then(({ items }) => items),
        allPages(index, { ...range, limit: 9 }),
        index.count(bounds),
      ]);
      t.deepEqual(found, [expected({ ...range, limit }), expected(range), expected(range).length]);
    }
  };
  const splits = [0, 2, 0];
  for (const _ of upTo(rounds)) {
    const victim = await coordinator(`k${integer(random, 0, 60)}`);
    const fault = pick(random, ['crash', 'leave', 'cut', 'split']);
    const working = work();
    await domain.advance(integer(random, 0, 25));
    if (fault === 'crash') domain.crash(victim);
    else if (fault === 'leave') await domain.leave(victim);
    else if (fault === 'cut') domain.partition([victim], [...holders.filter((name) => name !== victim), 'z']);
    else if (splits.length > 0) await domain.until(cards().split(splits.shift()!));
    await domain.until(working);
    domain.heal();
    if (fault === 'crash' || fault === 'leave') await domain.join(victim);
    await domain.expectConverged();
    await domain.advance(600);
    for (const { range, pages } of live) t.deepEqual((pages.at(-1) as IndexPage<Card>).items, expected(range));
  }
  const last = pick(random, variants.slice(1));
  await domain.deploy(program(last, props), { atOnce: Boolean(props.durable) });
  await domain.until(expectIndexesEqualScan(cards(), last));
}
