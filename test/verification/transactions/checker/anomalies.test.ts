/** The checker names each anomaly, and agrees with a search of all serial orders. */
import { isDeepStrictEqual } from 'node:util';
import test from 'ava';
import { chance, createRandom, integer, pick, type SimulationRandom } from '../../../../transport/simulation/random.js';
import { secondTier } from '../../../harness/tiers.js';
import { anomaliesIn } from './anomalies.js';
import type { Access, History, Lists, Transaction } from './history.js';

/** `x12+3` sees the values 1 and 2 in the list x, and appends 3. */
function accessesIn(text: string): Access[] {
  return [...text.matchAll(/([a-z])(\d*)(?:\+(\d))?/g)].map(([, list = '', seen = '', value]) => ({
    list,
    seen: [...seen],
    ...(value && { value }),
  }));
}

/** Transactions with `|` between them are concurrent, and those behind a `;` begin later. One with `?` has no end. */
function historyOf(text: string, last: string): History {
  const transactions = text.split('; ').flatMap((phase, begin) =>
    phase.split(' | ').map((name) => ({
      name: `(${name})`,
      begin,
      end: name.includes('?') ? Infinity : begin,
      accesses: accessesIn(name),
    })),
  );
  return { transactions, lists: Object.fromEntries(accessesIn(last).map(({ list, seen }) => [list, seen])) };
}

for (const [expected, text, last] of [
  ['', 'x+1 x1+2 y+3; x12 y3+4 | y3', 'x12 y34'],
  ['', 'x+1 | x', 'x1'],
  ['', 'x+1 ?; x; x1', 'x1'],
  ['DUPLICATE', 'x+1', 'x11'],
  ['ABORTED-WRITE', 'x+1', 'x12'],
  ['ABORTED-READ', 'x1', 'x'],
  ['INTERMEDIATE-READ READ-SKEW', 'x+1 x1+2 | x1', 'x12'],
  ['LOST-WRITE', 'x+1 y+2', 'x1 y'],
  ['LOST-UPDATE LOST-WRITE', 'x+1 | x+2', 'x1'],
  ['FORK', 'x+1 | x1+2 | x2', 'x12'],
  ['INTERNAL', 'x+1 x', 'x1'],
  ['WRITE-CYCLE CIRCULAR-FLOW', 'x+1 y3+4 | x1+2 y+3', 'x12 y34'],
  ['CIRCULAR-FLOW', 'x+1 y2 | y+2 x1', 'x1 y2'],
  ['READ-SKEW', 'x+1 y+2 | x y2', 'x1 y2'],
  ['WRITE-SKEW', 'y x+1 | x y+2', 'x1 y2'],
  ['WRITE-SKEW', 'x+1 | y+2 | x1 y | x y2', 'x1 y2'],
  ['REAL-TIME', 'x+1; y; x', 'x1'],
  ['REAL-TIME', 'x1; x+1', 'x1'],
  ['REAL-TIME', 'x+1 y+2 ?; x1; y', 'x1 y2'],
] as const) {
  test(`${text}, and at last ${last}: ${expected || 'no anomaly'}`, (t) => {
    const names = anomaliesIn(historyOf(text, last)).map((line) => line.split(':')[0]);
    t.is([...new Set(names)].join(' '), expected);
  });
}

test('a cycle names its transactions and lists', (t) => {
  t.deepEqual(anomaliesIn(historyOf('x+1 y+2 | x y2', 'x1 y2')), [
    'READ-SKEW: (x y2) -rw x-> (x+1 y+2) -wr y-> (x y2)',
  ]);
});

function hasSerialOrder(left: readonly Transaction[], before: Lists, last: Lists): boolean {
  if (left.length === 0) return isDeepStrictEqual(before, last);
  return left.some((first, i) => {
    const lists = { ...before };
    for (const { list, seen, value } of first.accesses) {
      if (!isDeepStrictEqual(lists[list], seen)) return false;
      if (value) lists[list] = [...seen, value];
    }
    return left.every(({ end }) => end >= first.begin) && hasSerialOrder(left.toSpliced(i, 1), lists, last);
  });
}

/** What a store without any isolation does, which now and then also gives an old list. */
function carelessHistory(random: SimulationRandom): History {
  const lists: Record<string, readonly string[]> = { x: [], y: [], z: [] };
  const transactions = [...'ABCD'].map((name) => {
    const begin = integer(random, 0, 3);
    return { name, begin, end: begin + pick(random, [0, 1, 3, Infinity]), accesses: [] as Access[] };
  });
  for (let step = integer(random, 3, 9); step > 0; step--) {
    const list = pick(random, Object.keys(lists));
    const seen = lists[list]!.slice(0, chance(random, 0.1) ? -1 : undefined);
    const value = chance(random, 0.5) && String(step);
    if (value) lists[list] = [...pick(random, [seen, lists[list]!]), value];
    pick(random, transactions).accesses.push({ list, seen, ...(value && { value }) });
  }
  return { transactions, lists };
}

secondTier('a random history has an anomaly exactly if no serial order explains it', (t) => {
  const random = createRandom(1);
  const histories = Array.from({ length: 3000 }, () => carelessHistory(random));
  const good = new Set(
    histories.filter((each) => hasSerialOrder(each.transactions, { x: [], y: [], z: [] }, each.lists)),
  );
  t.is(
    histories.find((each) => good.has(each) !== (anomaliesIn(each).length === 0)),
    undefined,
  );
  t.true(good.size > 500 && good.size < 2500);
});
