/** Background work that is asked for at any time, and runs once at a time. */

/** Returns a function that starts `work`. If that is running, it runs once more afterwards. */
export function chore(work: () => Promise<void>): () => void {
  let isRunning = false;
  let isWanted = false;
  const run = async (): Promise<void> => {
    isRunning = true;
    while (isWanted) {
      isWanted = false;
      await work();
    }
    isRunning = false;
  };
  return () => {
    isWanted = true;
    if (!isRunning) void run();
  };
}
