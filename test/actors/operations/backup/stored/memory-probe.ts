/** For `node --expose-gc --import`: samples the memory that a process holds, and tells the peak at its end. */
import { writeSync } from 'node:fs';

let peak = 0;

/** The megabytes of heap and buffers that survive a collection. */
export function sample(): number {
  globalThis.gc!();
  const { heapUsed, external } = process.memoryUsage();
  const held = (heapUsed + external) / 1e6;
  peak = Math.max(peak, held);
  return held;
}

/** Samples until the result is called, which gives the peak. */
export function watchMemory(): () => number {
  peak = 0;
  const look = (): void => {
    const since = performance.now();
    sample();
    // so a slow machine takes as many samples as a fast one
    timer = setTimeout(look, 4 * (performance.now() - since)).unref();
  };
  let timer = setTimeout(look).unref();
  return () => (clearTimeout(timer), sample(), peak);
}

if (process.execArgv.includes('--import')) {
  const end = watchMemory();
  // commands show their progress only on a terminal
  process.stderr.isTTY = true;
  process.on('exit', () => writeSync(2, `\npeak ${end()}\n`));
}
