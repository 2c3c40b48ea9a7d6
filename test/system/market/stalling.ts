/**
 * Preloaded into the market's servers. The first draft of all stops for good at one word, and the first payment before its
 * verdict. So a kill surely interrupts them.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';

const { STALL_WORD = '', STALL_FILE = '' } = process.env;
const { setTimeout } = timers;
const waiters = new Map<unknown, string>([
  [STALL_WORD, 'writer'],
  ['approved', 'provider'],
]);

timers.setTimeout = (millis, value, options) => {
  const who = waiters.get(value);
  if (who === undefined || existsSync(`${STALL_FILE}-${who}`)) return setTimeout(millis, value, options);
  writeFileSync(`${STALL_FILE}-${who}`, '');
  console.log(`the ${who} stalls in process ${process.pid}`);
  return new Promise(() => undefined);
};
syncBuiltinESMExports();
