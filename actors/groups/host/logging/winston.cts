/**
 * Loads winston, which takes a third as long as all the rest of the library. This is CommonJS, since only `require`
 * both returns at once and shows a bundler what it loads.
 */
import type * as Winston from 'winston';

/** Returns winston, and loads it at the first call. */
function loadWinston(): typeof Winston {
  // oxlint-disable-next-line typescript/no-require-imports
  return require('winston') as typeof Winston;
}

export = loadWinston;
