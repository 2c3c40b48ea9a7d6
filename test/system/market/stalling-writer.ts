/** Preloaded into the market's servers. The first draft of all stops for good at one word, so a kill surely interrupts it. */
import { existsSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';

const { STALL_WORD = '', STALL_FILE = '' } = process.env;
const { setTimeout } = timers;

timers.setTimeout = (millis, value, options) => {
  if (value !== STALL_WORD || existsSync(STALL_FILE)) return setTimeout(millis, value, options);
  writeFileSync(STALL_FILE, '');
  console.log(`the writer stalls in process ${process.pid}`);
  return new Promise(() => undefined);
};
syncBuiltinESMExports();
