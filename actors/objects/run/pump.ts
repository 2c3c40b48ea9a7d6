/** Drives the generator of a streaming method to its end, whether or not anybody reads. */
import type { Packed } from '../../storage/codec/packed.js';
import { nextTurn, sleep } from '../../groups/host/runtime/sleep.js';
import { bytesOf } from '../client/recent-values.js';
import type { ObjectType } from '../model/definition.js';

/** A generator that awaits no I/O pauses after so much, so that the node can send it and do its other work. */
const turn = { bytes: 64 * 1024, millis: 5, pauseMillis: 1 };
/** The `finally` blocks of an abandoned generator may yield so many values. More count as an endless loop. */
const lateValuesMax = 1000;

/** A run, as far as the pump needs it. */
interface Pumped {
  readonly isOpen: boolean;
  readonly signal: AbortSignal;
  /** Calls the method's code as part of the run. */
  resume<Result>(code: () => Result): Result;
  /** Undefined if the run has ended, perhaps because of this value. */
  packProgress(value: unknown): Packed | undefined;
  report(value: Packed): void;
}

/** True for what a streaming method returns. No such value could be a result, since it is not plain data. */
export function isStream(value: unknown): value is AsyncIterable<unknown> {
  return typeof value === 'object' && value !== null && Symbol.asyncIterator in value;
}

/** Reports the values of a stream, and resolves with what it returns. Closes it if the run ends first. */
export async function pump(env: ObjectType['env'], run: Pumped, stream: AsyncIterable<unknown>): Promise<unknown> {
  const iterator = run.resume(() => stream[Symbol.asyncIterator]());
  // the run has its error already, and as in `for await` that wins
  const abandon = (): void => void run.resume(() => close(iterator)).catch(() => undefined);
  if (!run.isOpen) return abandon();
  run.signal.addEventListener('abort', abandon);
  let bytes = 0;
  let since = env.elapsed();
  while (run.isOpen) {
    const next = await run.resume(() => iterator.next());
    if (next.done) return next.value;
    const value = run.packProgress(next.value);
    if (value === undefined) break;
    run.report(value);
    bytes += bytesOf(value);
    if (bytes >= turn.bytes) await sleep(env, turn.pauseMillis);
    else if (env.elapsed() - since >= turn.millis) await nextTurn(env);
    else continue;
    bytes = 0;
    since = env.elapsed();
  }
  return undefined;
}

async function close(iterator: AsyncIterator<unknown>): Promise<void> {
  let next = await iterator.return?.();
  for (let count = 0; next && !next.done && count < lateValuesMax; count++) next = await iterator.next();
}
