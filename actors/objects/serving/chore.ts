/** Background work that is asked for at any time, and runs once at a time. */
import { isBrokenInvariant } from '../model/assert.js';

/**
 * Returns a function that starts `work`. If that is running, it runs once more afterwards. `onFailure` gets its errors,
 * but for a broken invariant, which ends the process.
 */
export function chore(work: () => Promise<void>, onFailure: (error: unknown) => void): () => void {
  let isRunning = false;
  let isWanted = false;
  const run = async (): Promise<void> => {
    isRunning = true;
    try {
      while (isWanted) {
        isWanted = false;
        await work();
      }
    } catch (error) {
      if (isBrokenInvariant(error)) throw error;
      onFailure(error);
    } finally {
      isRunning = false;
    }
  };
  return () => {
    isWanted = true;
    if (!isRunning) void run();
  };
}
