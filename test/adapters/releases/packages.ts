/** The packages whose releases `npm run releases` tries. A new adapter adds a row here. */

/** A package, and the tests of its adapter. */
export interface Tried {
  readonly name: string;
  /** Files of ava in `dist/test`. They import the package by its name, and get the release under test. */
  readonly tests: readonly string[];
  /** Releases to try besides the newest and the one before, as npm's ranges. */
  readonly older?: readonly string[];
  /** What a release needs beside it, as arguments of `npm install`. All else comes from this project. */
  readonly beside?: (major: number) => readonly string[];
}

/** See the top of this file. */
export const packages: readonly Tried[] = [
  { name: 'express-session', tests: ['adapters/stores.test.js', 'adapters/processes.test.js'] },
];
