/** Writes that are sent some time after their call, or in several steps. They go on while their map closes, or their node leaves. */
import type { WaitOptions } from '../base/types.js';
import { ignore, limited, type Settler } from '../base/waiting.js';
import type { ToolCall } from '../link/calls.js';
import type { Handle } from '../link/handle.js';
import type { Full } from '../link/machine.js';
import type { MapState, MapOp } from './state.js';

/** Sends a write. Returns a promise, which never rejects, if later writes have to wait. */
type WriteTask = () => Promise<void> | undefined;

/**
 * The calls of one map object that are not sent as a whole yet. Keeps the calls for each key in their order,
 * although `update` and `setMany` take several steps.
 */
export class Sequence {
  /** The end of the last write by key; under undefined, that of the last write to any keys. */
  readonly #tails = new Map<string | undefined, Promise<void>>();
  /** What releases each read that waits. A function of `update` that returns a promise may await one of them. */
  readonly reads = new Map<WriteTask, () => void>();
  /** The number of functions of `update` that run. Such a function may await a read, so reads do not wait then. */
  computing = 0;
  #onEmpty = ignore;

  /** `onBusy` is called when it stops being empty, and its result when it is empty again. */
  constructor(private readonly onBusy: () => () => void) {}

  get isEmpty(): boolean {
    return this.#tails.size === 0;
  }

  /** What a write to this key, or to any keys, has to wait for. */
  before(key?: string): Promise<unknown> | undefined {
    if (key !== undefined) return this.#tails.get(key) ?? this.#tails.get(undefined);
    return this.isEmpty ? undefined : Promise.all(this.#tails.values());
  }

  /** Runs a task in its turn: at once if it can. With `isForAll` false, it follows only the tail of `key`. */
  add(key: string | undefined, task: WriteTask, isForAll = key === undefined): void {
    const tail = (isForAll || key !== undefined ? this.before(key) : this.#tails.get(key))?.then(task) ?? task();
    if (!tail) return;
    if (this.isEmpty) this.#onEmpty = this.onBusy();
    if (isForAll) this.#tails.clear();
    this.#tails.set(key, tail);
    void tail.then(() => {
      if (this.#tails.get(key) !== tail) return;
      this.#tails.delete(key);
      if (this.isEmpty) this.#onEmpty();
    });
  }

  /** Sends a read in its turn, or once it is released. Later calls wait for that, but not for what the read waits for. */
  addRead(key: string | undefined, task: WriteTask): void {
    const before = this.computing === 0 && this.before(key);
    if (!before) return void task();
    const released = new Promise<void>((release) => this.reads.set(task, release));
    const sent = Promise.race([before, released]).then(() => void (this.reads.delete(task) && task()));
    for (const each of key === undefined ? [key, ...this.#tails.keys()] : [key]) this.add(each, () => sent, false);
  }
}

/** One step of a write. `next` makes the following one, if there is any. */
export interface WriteStep {
  readonly op: MapOp | null;
  readonly next?: () => WriteStep;
}

/**
 * Returns the task of one call, whose signal and timeout count from now on. The task sends each step when the one before
 * is written. The caller gets the result of the last.
 */
export function lateWrite<T>(
  map: Handle<MapState>,
  first: WriteStep,
  options: WaitOptions,
  caller: Settler<T>,
  mode = map.mode,
): WriteTask {
  let call: ToolCall | undefined;
  let steps = 0;
  let next: WriteStep['next'] = () => first;
  let ended = ignore;
  const end = () => {
    next = undefined;
    ended();
  };
  const settler = limited(map, options, caller, () => {
    end();
    return (call !== undefined && !map.link.calls.queued.remove(call)) || steps > 1;
  });
  const reject = (error: unknown) => {
    settler.reject(error);
    end();
  };
  const send = (refusal?: Full) => {
    try {
      map.unlessFull(refusal);
      const step = next?.();
      if (!step || !next) return;
      map.link.admit(mode);
      call = map.link.enqueue(step.op, mode);
      steps += 1;
      next = step.next;
      call.settler = next ? { resolve: send, reject } : settler;
      if (!next) end();
    } catch (error) {
      reject(error);
    }
  };
  return () => {
    send();
    return next && new Promise((resolve) => (ended = resolve));
  };
}
