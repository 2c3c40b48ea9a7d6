/**
 * Retries file operations that hit a sharing violation. On Windows they fail while a virus scanner, an indexer or
 * another node has the file open for a moment.
 */
import { doubled } from '../../../lib/backoff.js';
import { codeOf } from './failures.js';

/** Longer than a scanner usually keeps a file. The process stalls meanwhile, but the failure would stop its node. */
const patienceMillis = 2000;
const pauseMillisMax = 50;

/** Blocks this thread. */
export function pause(millis: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, millis);
}

/** True for libuv's names of ERROR_SHARING_VIOLATION and ERROR_ACCESS_DENIED. The latter may also mean missing rights. */
export function mayBeBusy(error: unknown): boolean {
  return ['EBUSY', 'EPERM'].includes(codeOf(error));
}

/** Repeats a call while its file may be busy, for at most `patience` milliseconds. Then it throws the last error. */
export function patiently<T>(call: () => T, patience = patienceMillis): T {
  for (let waited = 0, millis = 1; ; waited += millis, millis = doubled(millis, pauseMillisMax)) {
    try {
      return call();
    } catch (error) {
      if (!mayBeBusy(error) || waited >= patience) throw error;
    }
    pause(millis);
  }
}
