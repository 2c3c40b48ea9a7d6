/** Measures the pauses of a process: those of its event loop, and those of its garbage collector among them. */
import { monitorEventLoopDelay, PerformanceObserver } from 'node:perf_hooks';

/**
 * Times between two checks of the clock by the event loop, in milliseconds. Without pauses they would be
 * {@link pollMillis}.
 */
export interface Pauses {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly longest: number;
  /** The longest garbage collection; 0 if there was none. */
  readonly garbage: number;
}

/**
 * Short enough to detect pauses of 50 ms, and long enough to cost nothing. The figures are upper bounds for the pauses.
 */
export const pollMillis = 5;

/** Starts to watch. Call the result to stop. */
export function watchPauses(): () => Pauses {
  const from = performance.now();
  let garbage = 0;
  const note = (entries: readonly { readonly startTime: number; readonly duration: number }[]) => {
    for (const { startTime, duration } of entries) if (startTime >= from) garbage = Math.max(garbage, duration);
  };
  const observer = new PerformanceObserver((list) => note(list.getEntries()));
  observer.observe({ entryTypes: ['gc'] });
  const loop = monitorEventLoopDelay({ resolution: pollMillis });
  loop.enable();
  return () => {
    loop.disable();
    note(observer.takeRecords());
    observer.disconnect();
    const at = (share: number) => loop.percentile(share) / 1e6;
    return { p50: at(50), p99: at(99), p999: at(99.9), longest: loop.max / 1e6, garbage };
  };
}
