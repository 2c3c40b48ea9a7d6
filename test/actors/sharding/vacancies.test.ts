/** A host that restarts keeps its place in groups with much data (rule Z4). */
import test from 'ava';
import { secondTier } from '../../harness/tiers.js';
import { filled } from '../storage/store/transfers/kit.js';
import { keysUpTo, placementOf } from './kit.js';
import { Planner } from './planner.js';

/** One shard on a, b and c, with spare hosts. */
function bulky(replicas = 3): Planner {
  const planner = new Planner({ shards: 1, isDurable: true, replicas });
  for (const node of 'abcde') {
    planner.join(node);
    planner.settle();
  }
  planner.report('a', { isBulky: true });
  return planner;
}

for (const isOrderly of [true, false]) {
  test(`a host that ${isOrderly ? 'leaves' : 'crashes'} gets its shard back, and no spare host gets it`, (t) => {
    const planner = bulky();
    for (const node of 'abc') {
      if (isOrderly) planner.report(node, { isLeaving: true });
      planner.crash(node);
      planner.wait(4000);
      t.deepEqual(planner.incoming, []);
      planner.report(`${node}2`, { hello: { terms: planner.terms, zone: '', machine: node, begun: [0] }, logs: [0] });
      t.deepEqual(planner.incoming, [[0, `${node}2`]]);
      planner.drain();
    }
  });
}

test('a spare host gets the shard after rebalanceAfter, even while other hosts keep coming', (t) => {
  const planner = bulky();
  planner.crash('a');
  planner.wait(3000);
  planner.join('f');
  planner.wait(3000);
  t.deepEqual(planner.incoming, [[0, 'd']]);
});

test('a shard with one copy left waits for nobody', (t) => {
  const three = bulky();
  three.crash('a');
  three.crash('b');
  t.is(three.incoming.length, 2);
  const two = bulky(2);
  two.crash('a');
  t.is(two.incoming.length, 1);
});

secondTier('stored objects move no rows for a restart, although a spare host is there', async (t) => {
  const { domain, docs, tap } = await filled(t);
  for (const key of keysUpTo(90)) await domain.until(docs().of(`large ${key}`).put('x'.repeat(50_000)));
  await domain.join('d');
  await domain.advance(40_000);
  const holders = () => placementOf(docs())?.shards[0]?.holders.toSorted() ?? [];
  const before = holders();
  tap.before = 0;
  tap.joining = 0;
  for (const [i, how] of (['crash', 'leave'] as const).entries()) {
    await domain[how](before[i]!);
    await domain.advance(10_000);
    await domain.join(before[i]!);
    await domain.until(() => holders().length === 3);
    t.deepEqual(holders(), before);
  }
  t.is(tap.before + tap.joining, 0);
});
