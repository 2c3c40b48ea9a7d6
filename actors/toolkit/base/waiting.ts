/** Promises that a signal or a timeout can end. */
import type { Environment } from '../../groups/api/index.js';
import { checkMillis, checkOptions, invalid } from '../../groups/errors/checks.js';
import { WaitTimedOut } from './errors.js';
import type { WaitOptions } from './types.js';

/** The names in {@link WaitOptions}. */
export const waitNames: readonly string[] = ['signal', 'timeout'];

/** The options of a call without any. */
export const none = Object.freeze({});

/** Does nothing. */
export function ignore(): void {}

/** The functions that settle a promise. */
export interface Settler<T> {
  resolve(value: T): void;
  reject(error: unknown): void;
}

/** Checks the options of a call. Throws the signal's reason if it is aborted already. */
export function checkWait(owner: string, options: WaitOptions, known = waitNames): void {
  if (options === none) return;
  checkOptions(owner, options, known);
  const { signal, timeout } = options;
  if (timeout !== undefined && timeout !== Infinity) checkMillis('timeout', timeout, 0);
  if (signal !== undefined && !(signal instanceof AbortSignal)) throw invalid('signal', 'an AbortSignal', signal);
  signal?.throwIfAborted();
}

/** A note on users' signals, each of which may serve several nodes: what ends the waits that it limits. */
const waitsBySignal = new WeakMap<AbortSignal, Set<() => void>>();

/** Many waits may share a signal. They share one listener, because Node.js warns of more than ten. */
function waitsOf(signal: AbortSignal): Set<() => void> {
  return waitsBySignal.getOrInsertComputed(signal, () => {
    const waits = new Set<() => void>();
    signal.addEventListener('abort', () => waits.forEach((end) => end()), { once: true });
    return waits;
  });
}

/**
 * Makes the signal and the timeout reject a promise. Settle the promise through the result. `giveUp` withdraws the call
 * if it can, and returns true if the call may take effect all the same. `waited` is the used part of the timeout.
 */
export function limited<T>(
  { env, title }: { readonly env: Environment; readonly title: string },
  { signal, timeout = Infinity }: WaitOptions,
  settler: Settler<T>,
  giveUp: () => boolean,
  waited = 0,
): Settler<T> {
  if (signal === undefined && timeout === Infinity) return settler;
  const waits = signal && waitsOf(signal);
  let isOver = false;
  const ending =
    <V>(settle: (value: V) => void) =>
    (value: V) => {
      if (isOver) return;
      isOver = true;
      cancel();
      waits?.delete(abort);
      settle(value);
    };
  const reject = ending((error) => settler.reject(error));
  const abort = () => {
    giveUp();
    reject(signal?.reason);
  };
  const cancel: () => void =
    timeout === Infinity
      ? ignore
      : env.after(Math.max(0, timeout - waited), () => reject(new WaitTimedOut(title, timeout, giveUp())));
  waits?.add(abort);
  return { resolve: ending((value: T) => settler.resolve(value)), reject };
}
