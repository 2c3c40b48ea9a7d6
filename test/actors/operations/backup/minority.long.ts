/** Every order in which three or five voters start on restored, empty and intact disks (P15). */
import test from 'ava';
import { expectSum, ordersOf, sums } from './power-cut.js';

/** The order itself, and those in which the first node restarts while it waits. */
function withRestarts(order: string): string[] {
  const names = order.split(' ');
  if (names[0]!.startsWith('i')) return [order];
  return [order, ...[1, 2].map((at) => names.toSpliced(at, 0, names[0]!).join(' '))];
}

let seed = 0;
for (const kinds of ['rii', 'cii', 'riiii', 'rriii', 'reiii', 'rrr', 'rre', 'rrrrr']) {
  const sum = kinds.includes('i') ? sums.confirmed : sums.backup;
  for (const order of ordersOf(kinds).flatMap(withRestarts))
    for (const pause of kinds.length === 3 ? [0, 450, 1300] : [(seed * 370) % 3000])
      test.serial(`${order}, ${pause} ms apart`, expectSum, order, pause, sum, ++seed);
}
