/** How commands react to signals. */

/** Calls `stop` at SIGINT or SIGTERM, and when the reader of the output has gone. A second signal ends the process. */
export function onStopRequest(stop: () => void): void {
  let isSignalled = false;
  const onSignal = (): void => {
    if (isSignalled) process.exit(130);
    isSignalled = true;
    stop();
  };
  process.on('SIGTERM', onSignal).on('SIGINT', onSignal);
  process.stdout.on('error', stop);
}

/**
 * Calls `cleanUp` when the process exits or gets one of these signals. If nobody else handles the signal, the process
 * dies of it as usual. Returns a function that undoes the registration.
 */
export function atExit(signals: readonly NodeJS.Signals[], cleanUp: () => void): () => void {
  const onSignal = (signal: NodeJS.Signals): void => {
    cleanUp();
    if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
  };
  process.once('exit', cleanUp);
  for (const signal of signals) process.once(signal, onSignal);
  return () => {
    process.off('exit', cleanUp);
    for (const signal of signals) process.off(signal, onSignal);
  };
}
