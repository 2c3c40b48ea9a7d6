/**
 * The caller's end of a call's progress (rule B8). It compares each message with its cursor, and so finds restarts and gaps.
 * A wrapper may hide that a method streams, so each call has a reader. That allocates nothing until it is used.
 *
 * Invariant: since the last `restart`, the values are those of one run, in order, with a `gap` wherever some are missing.
 */
import { Scope } from '../../groups/host/runtime/async-context.js';
import { type Packed, unpack } from '../../storage/codec/packed.js';
import { stackOf, thrownOf } from '../../storage/codec/thrown.js';
import type { ObjectType } from '../model/definition.js';
import type { Caller, Progress } from '../model/types.js';
import { RecentValues } from './recent-values.js';
import { beginning, type Cursor, cursorIn, textOf } from './progress-cursor.js';

/** So much waits for a loop that is slow, or has not begun. */
const bytesMax = 4 * 1024 * 1024;

/** The progress of one call, for `onProgress` and for loops. */
export class ProgressReader {
  #cursor: Cursor;
  readonly #onProgress: Caller['onProgress'];
  /** The caller's async context. Messages come in that of any code that has woken the node. */
  readonly #context: Scope | undefined;
  /** The values since the last restart. */
  #values: RecentValues | undefined;
  #restarts = 0;
  /** Wakes the loops that wait. Undefined until the first begins. */
  #waiting: (() => void)[] | undefined;

  constructor(
    private readonly type: ObjectType,
    caller: Caller | undefined,
  ) {
    this.#cursor = cursorIn(caller?.progressAfter);
    this.#onProgress = caller?.onProgress;
    this.#context = this.#onProgress && new Scope('nact-groups');
  }

  /** The cursor for the next coordinator; '' if no run is known to stream. */
  get after(): string {
    return this.#cursor === beginning ? '' : textOf(this.#cursor);
  }

  /** Makes the promise of the call async iterable. */
  attachTo(result: Promise<unknown>): Promise<unknown> {
    (result as Partial<AsyncIterable<unknown>>)[Symbol.asyncIterator] = () => this.#items(result);
    return result;
  }

  /** A run has come as far as `cursor`, with this value if there is one. */
  take(cursor: Cursor, value?: Packed): void {
    const { run } = cursor;
    const count = value === undefined ? cursor.count : cursor.count - 1;
    if (run !== this.#cursor.run || count < this.#cursor.count) this.#begin(run);
    if (count > this.#cursor.count) this.#add({ run, count }, undefined);
    if (value !== undefined) this.#add(cursor, value);
  }

  /** Call it before the caller gets a result. See `Reply.progressEnd`. */
  complete(end: string | undefined): void {
    if (end) return this.take(cursorIn(end));
    const hasRead = this.#cursor.count > 0;
    // nothing tells whether the values so far are of the run that has committed
    if (hasRead) this.#begin(beginning.run);
    if (end === '' || hasRead) this.miss();
  }

  /** Says that values may be missing. */
  miss(): void {
    this.#add(this.#cursor, undefined);
  }

  #begin(run: string): void {
    const hasRead = this.#cursor.count > 0;
    this.#cursor = { run, count: 0 };
    if (!hasRead) return;
    this.#values = undefined;
    this.#restarts += 1;
    this.#wake();
    if (this.#onProgress) this.#tell({ kind: 'restart' });
  }

  #add(cursor: Cursor, value: Packed | undefined): void {
    this.#cursor = cursor;
    this.#values ??= new RecentValues(0);
    // a caller with `onProgress` seldom has a loop as well
    if (!this.#onProgress || this.#waiting) this.#values.bytesMax = bytesMax;
    this.#values.push(value);
    this.#wake();
    if (this.#onProgress) this.#tell(this.#itemOf(value));
  }

  #itemOf(value: Packed | undefined): Progress<unknown> {
    return value === undefined ? { kind: 'gap' } : { kind: 'value', value: unpack(this.type.env.codec, value) };
  }

  #tell(item: Progress<unknown>): void {
    const { env, name } = this.type;
    try {
      this.#context?.runInAsyncScope(() => this.#onProgress?.call(undefined, item, textOf(this.#cursor)));
    } catch (error) {
      env.warn(`onProgress ${name}`, `onProgress of a call of ${name} has thrown: ${stackOf(thrownOf(error))}`);
    }
  }

  #wake(): void {
    for (const wake of this.#waiting?.splice(0) ?? []) wake();
  }

  /** One loop. It handles a rejection of the call, also after a `break`. */
  async *#items(result: Promise<unknown>): AsyncGenerator<Progress<unknown>, void> {
    let hasEnded = false;
    let restarts = 0;
    let next = 0;
    const end = (): void => {
      hasEnded = true;
      this.#wake();
    };
    result.then(end, end);
    this.#waiting ??= [];
    for (;;) {
      if (restarts < this.#restarts) {
        restarts = this.#restarts;
        next = 0;
        yield { kind: 'restart' };
      } else if (this.#values && next < this.#values.end) {
        const value = this.#values.at(next);
        next = this.#values.after(next);
        yield this.#itemOf(value);
      } else if (hasEnded) return void (await result);
      else await new Promise<void>((resolve) => this.#waiting?.push(resolve));
    }
  }
}
