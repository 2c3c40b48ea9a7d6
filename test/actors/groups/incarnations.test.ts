/**
 * Each incarnation of a node has a number. Numbers are unique, safe integers and rising, whatever the clock shows. The
 * tests draw them as the system does.
 */
import { randomInt } from 'node:crypto';
import test from 'ava';
import { createIncarnations } from '../../../actors/groups/host/runtime/incarnations.js';

const day = 86_400_000;
const today = Date.UTC(2027, 5, 1);
const clocks: Readonly<Record<string, number>> = {
  'before 1970': -400 * day,
  'of nobody': NaN,
  '1970': 0,
  '1970, after a minute': 60_000,
  '2019': Date.UTC(2019, 0, 1),
  'a year ago': today - 365 * day,
  today,
  '2037': Date.UTC(2037, 6, 1),
  '2106': Date.UTC(2106, 1, 7),
  '9999': Date.UTC(9999, 11, 31),
  'the last there is': 8.64e15,
  'of no end': Infinity,
};

/** A process whose clock shows this. */
function processAt(clock: () => number): () => number {
  return createIncarnations(clock, (limit) => randomInt(limit));
}

for (const [name, time] of Object.entries(clocks)) {
  test(`processes that start at the same moment get different numbers: clock ${name}`, (t) => {
    const numbers = Array.from({ length: 8 }, () => processAt(() => time)());
    t.true(numbers.every((each) => Number.isSafeInteger(each) && each > 0));
    // by chance two of eight are equal once in 150,000 times
    t.is(new Set(numbers).size, numbers.length);
  });
}

test('numbers rise within a process, wherever its clock jumps', (t) => {
  const times = Object.values(clocks);
  let now = today;
  const next = processAt(() => now);
  let last = next();
  for (const time of [...times, ...times.toReversed(), ...times.toReversed(), ...times]) {
    now = time;
    for (let i = 0; i < 10; i++) {
      const number = next();
      t.true(number > last && Number.isSafeInteger(number), `${number} at ${time} after ${last}`);
      last = number;
    }
  }
});

test('a process that starts later gets the larger number, unless its clock was set back', (t) => {
  for (const [from, pause] of [
    [today, 300],
    [Date.UTC(2036, 0, 1) - 200, 400],
    [60_000, 20_000],
    [Date.UTC(2106, 0, 1), 300_000],
    // set right between two incarnations
    [0, today],
  ] as const) {
    for (let i = 0; i < 100; i++) t.true(processAt(() => from + pause)() > processAt(() => from)());
  }
});

test('numbers are larger than those of the first release at the same time', (t) => {
  const released = (Date.now() - Date.UTC(2020, 0, 1)) * 2 ** 14;
  t.true(processAt(() => Date.now() + 10)() > released);
});
