/** The memory of a process that was started with `--expose-gc`. */
import { setImmediate } from 'node:timers/promises';

/** The bytes that the process keeps, inside and outside of V8's heap. */
export async function memory(): Promise<number> {
  for (let i = 0; i < 3; i++) {
    gc?.();
    await setImmediate();
  }
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}
