/**
 * The second tier within a test file. A file that ava runs by its name declares all its tests, and `npm test` only
 * those of the first tier. A whole file of the second tier is called `NAME.second.ts`.
 */
import test, { type Implementation } from 'ava';

/** A function of ava that declares a test, such as `test.serial`. */
export type Declare = <Args extends unknown[]>(title: string, body: Implementation<Args>, ...args: Args) => void;

let hasSecondTier = true;

/** Leaves the second tier out of the test files that this process loads afterwards. */
export function leaveOutSecondTier(): void {
  hasSecondTier = false;
}

function inSecondTier(declare: Declare): Declare {
  return (title, body, ...args) => {
    if (hasSecondTier) declare(title, body, ...args);
  };
}

/** Declares a test of the second tier, as ava's `test`, `test.serial` and `test.serial.skip` do. */
export const secondTier = Object.assign(inSecondTier(test), {
  serial: Object.assign(inSecondTier(test.serial), { skip: inSecondTier(test.serial.skip) }),
});

/** The cases of a sweep over seeds, sizes or faults: all of them, or without the second tier only `first`. */
export function sweep<Case>(all: readonly Case[], first: readonly NoInfer<Case>[] = all.slice(0, 1)): readonly Case[] {
  return hasSecondTier ? all : first;
}
