/**
 * Records how a member's functions behave, above all whether they are synchronous. callbacks/calls.ts has a fast path
 * for those.
 */
import type { Behavior } from './behavior.js';

/**
 * After this many calls without a promise, the library takes a function for synchronous. Its declaration does not tell:
 * `(state, message) => handle(state, message)` may await something for some messages only.
 */
const trialCalls = 64;

/** The calls of one member's functions so far. */
export class CallHistory {
  #isAsynchronous = false;
  #returned = 0;
  #returnedNothing = 0;
  #hasDispatched = false;

  /** `awaitsOnlyRows`: the member is a shard with a store. Its promises wait only for the disk, so they cannot deadlock. */
  constructor(private readonly awaitsOnlyRows: boolean) {}

  /** True if the functions have proved synchronous. */
  get isTrusted(): boolean {
    return !this.#isAsynchronous && this.#returned >= trialCalls;
  }

  /** Notes the functions that the member runs from now on. */
  noteCode({ f, onView, onDirect }: Behavior): void {
    this.#isAsynchronous ||= [f, onView, onDirect].some(isAsyncFunction);
  }

  /** Notes a call that has returned a promise. */
  notePromise(): void {
    this.#isAsynchronous ||= !this.awaitsOnlyRows;
  }

  /** Notes a call that has returned anything else. */
  noteReturn(): void {
    this.#returned += 1;
  }

  /** Counts a message for which the function has returned nothing, although there was a state. Returns the count. */
  countReturnedNothing(): number {
    return ++this.#returnedNothing;
  }

  /** Notes that a replicated function has dispatched to another group at every replica. True the first time. */
  noteDispatch(): boolean {
    const isFirst = !this.#hasDispatched;
    this.#hasDispatched = true;
    return isFirst;
  }
}

function isAsyncFunction(f: unknown): boolean {
  return Object.prototype.toString.call(f) === '[object AsyncFunction]';
}
