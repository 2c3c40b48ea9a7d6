/** Waits in the test kit's time. */
import type { Ref } from 'nact';
import { environment } from '../../../../actors/index.js';

/** Resolves after so many milliseconds. Rejects with the reason of the signal. */
export function sleep(system: Ref<never>, millis: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    environment(system).after(millis, resolve);
    signal?.addEventListener('abort', () => reject(signal.reason as Error));
  });
}
