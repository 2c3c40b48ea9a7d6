/** Indexes and their parts against plain models. */
import test from 'ava';
import { LiveRange, LiveRanges } from '../../../../actors/objects/indexes/live-ranges.js';
import { SpanTree } from '../../../../actors/objects/indexes/span-tree.js';
import { chance, createRandom, integer } from '../../../../transport/simulation/random.js';
import { secondTier } from '../../../harness/tiers.js';
import { upTo } from '../scripted.js';
import { checkHistory } from './histories.js';

test('a tree of spans finds those that hold a key', (t) => {
  const random = createRandom(1);
  const any = (): string => String(integer(random, 0, 99));
  const tree = new SpanTree<number>();
  const model: { from: string; to: string; n: number; remove: () => void }[] = [];
  for (const n of upTo(600)) {
    const span = { from: any(), to: any() };
    model.push({ ...span, n, remove: tree.add(span, n) });
    if (chance(random, 0.6)) model.splice(integer(random, 0, model.length - 1), 1)[0]?.remove();
    const key = any();
    const holding = model.filter(({ from, to }) => from <= key && key < to).map((each) => each.n);
    t.is(
      tree
        .at(key)
        .sort((one, other) => one - other)
        .join(),
      holding.join(),
    );
  }
});

test('a write makes only its own pages stale, also while they are read', (t) => {
  const isStale = (reverse: boolean, during: string[], after: string[]): boolean => {
    const ranges = new LiveRanges();
    const range = new LiveRange(ranges, {
      verb: 'watch',
      name: '',
      digest: '',
      from: '2',
      to: '8',
      limit: 1,
      reverse,
      first: 0,
      end: 1,
    });
    let isTold = false;
    for (const position of during) ranges.touch(0, 'k', '', position);
    range.narrow('5:k', () => (isTold = true));
    for (const position of after) ranges.touch(0, 'k', position, '');
    return isTold;
  };
  for (const [reverse, near, far] of [
    [false, '3', '7'],
    [true, '7', '3'],
  ] as const) {
    t.false(isStale(reverse, ['1', far, '9'], ['1', far, '9']));
    t.true(isStale(reverse, [far, near, far], []));
    t.true(isStale(reverse, [], ['5']));
  }
});

secondTier('indexes equal a scan through faults and deploys', (t) => checkHistory(t, 'on disk', 3, 3));
