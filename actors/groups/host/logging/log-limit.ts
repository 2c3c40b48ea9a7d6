/**
 * Rate-limits log lines whose number depends on other nodes. A faulty or hostile node can cause a million of them a
 * second, and they must not fill the disk. Of each kind, the first line within a second goes to the log at once. Then
 * one line says how many more there were.
 */
import type { Logger } from 'winston';
import { createReporter, type SetTimer } from '../../../../transport/reporter.js';

/** A log with a limit on lines of the same kind. */
export interface LimitedLog {
  /**
   * Logs a line, or only counts it. Lines of the same `kind` count together. Other nodes must not be able to choose the kind, since each
   * kind has its own limit.
   */
  note(level: 'error' | 'warn', kind: string, message: string, fields?: object): void;
  /** Logs the counts that are still due, and then nothing more. */
  close(): void;
}

/** Creates a limited log that writes to a logger. By default its seconds are those of the real clock. */
export function limitedLog(log: Logger, after?: SetTimer): LimitedLog {
  // a microtask, so that the line is logged before the program sees the event and perhaps stops the node
  const at = (level: 'error' | 'warn') =>
    createReporter(({ message }, fields) => void log.log(level, message, fields), queueMicrotask, after);
  const reporters = { error: at('error'), warn: at('warn') };
  return {
    note: (level, kind, message, fields) => reporters[level].report(kind, message, fields),
    close() {
      for (const reporter of Object.values(reporters)) {
        reporter.flush();
        reporter.close();
      }
    },
  };
}
