/** The open calls of a process to one tool, in the order in which they were made: first queued, then sent. */
import type { Settler } from '../base/waiting.js';
import type { Operation } from './machine.js';

/** What a call does while its process is cut off: fail, wait only for a stalled process (`patient`), or wait. */
export type Mode = 'refuse' | 'patient' | 'queue';

/** One operation and whoever waits for its result. */
export interface ToolCall {
  /** Null is a no-op. Its result shows that all earlier calls were applied. */
  readonly op: Operation | null;
  /** The encoded operation has no more bytes than this. */
  readonly bytes: number;
  /** A `session` call waits during a partition, and ends with its session. */
  readonly mode: Mode | 'session';
  settler: Settler<unknown> | undefined;
  /** Counts the calls of its link. */
  readonly number: number;
  /** The number of the batch in which it was sent, if it was in one. */
  batch: number;
  /** Undefined once the call has ended. */
  list: CallList | undefined;
  previous: ToolCall | undefined;
  next: ToolCall | undefined;
}

/** A doubly linked list, since callers withdraw calls and shards answer them in any order. */
class CallList {
  first: ToolCall | undefined;
  #last: ToolCall | undefined;
  size = 0;
  bytes = 0;
  /** The number of calls that may change the state: any but `get` and no-ops. */
  writes = 0;

  /** Moves a call to the end of this list. */
  push(call: ToolCall): void {
    call.list?.remove(call);
    call.list = this;
    call.previous = this.#last;
    if (this.#last) this.#last.next = call;
    else this.first = call;
    this.#last = call;
    this.#count(call, 1);
  }

  /** Returns false if the call is not in this list. */
  remove(call: ToolCall): boolean {
    const { list, previous, next } = call;
    if (list !== this) return false;
    if (previous) previous.next = next;
    else this.first = next;
    if (next) next.previous = previous;
    else this.#last = previous;
    call.list = call.previous = call.next = undefined;
    this.#count(call, -1);
    return true;
  }

  /** Removes the chosen calls, and returns them. */
  take(isChosen: (call: ToolCall) => boolean = () => true): ToolCall[] {
    return [...this].filter((call) => isChosen(call) && this.remove(call));
  }

  *[Symbol.iterator](): Iterator<ToolCall> {
    for (let call = this.first; call; call = call.next) yield call;
  }

  #count({ op, bytes }: ToolCall, sign: number): void {
    this.size += sign;
    this.bytes += sign * bytes;
    if (op && op[0] !== 'get') this.writes += sign;
  }
}

/** The calls that have no result yet. */
export class Calls {
  /** A call that is removed from these takes no effect. */
  readonly queued = new CallList();
  readonly sent = new CallList();
  #made = 0;

  get isEmpty(): boolean {
    return this.queued.size + this.sent.size === 0;
  }

  /** True if a call that may change the state has no result yet. */
  get hasWrites(): boolean {
    return this.queued.writes + this.sent.writes > 0;
  }

  /** The result tells whether one of the calls so far is still open. */
  watch(): () => boolean {
    const made = this.#made;
    return () => {
      for (const list of [this.sent, this.queued]) for (const { number } of list) if (number <= made) return true;
      return false;
    };
  }

  /** Makes a call, and queues it. */
  add(op: Operation | null, bytes: number, mode: ToolCall['mode'], settler?: Settler<unknown>): ToolCall {
    const number = ++this.#made;
    const call = { op, bytes, mode, settler, number, batch: 0, list: undefined, previous: undefined, next: undefined };
    this.queued.push(call);
    return call;
  }

  /** Gives a sent call its result, unless its session has ended. */
  answer(call: ToolCall, result: unknown): void {
    if (this.sent.remove(call)) call.settler?.resolve(result);
  }

  /**
   * Ends the session. Its sent calls fail as `uncertain`, except no-ops in the mode `queue`. Without `uncertain` none
   * of them has taken effect, and all go back to the head of the queue.
   */
  endSession(uncertain?: Error): void {
    const queued = this.queued.take();
    const sent = this.sent.take();
    for (const call of uncertain ? queued : [...sent, ...queued]) if (call.mode !== 'session') this.queued.push(call);
    if (!uncertain) return;
    for (const call of sent) {
      if (call.op === null && call.mode === 'queue') this.queued.push(call);
      else rejectCalls([call], uncertain);
    }
  }
}

/** Fails calls. One that stays in its list gets no result any more. */
export function rejectCalls(calls: readonly ToolCall[], why: Error): void {
  for (const call of calls) {
    call.settler?.reject(why);
    call.settler = undefined;
  }
}
