/** Numbers that are unique within a system, and the same in each run of the test kit. */
import type { Environment } from '../../index.js';

const lastNumbers = new WeakMap<object, number>();

/** The system's next number. */
export function nextNumber({ system }: Environment): number {
  const number = (lastNumbers.get(system) ?? 0) + 1;
  lastNumbers.set(system, number);
  return number;
}
