/**
 * Bounds the sends and timers that run at a time in one process. Each method has its own slots, so a slow one holds back
 * no other. A letter that waits has not begun: it uses neither its key nor its time limit.
 */
import { must } from '../model/assert.js';
import type { ObjectType } from '../model/definition.js';

/** Is given a slot. Returns false if it needs none any more. */
type Waiter = () => boolean;

/** The slots of one type of objects. */
export class Slots {
  readonly #methods = new Map<string, { taken: number; readonly waiters: Set<Waiter> }>();

  constructor(private readonly type: ObjectType) {}

  /** Takes a slot. False if none is free. */
  take(method: string): boolean {
    const slots = this.#methods.get(method) ?? { taken: 0, waiters: new Set() };
    if (slots.taken >= this.type.limits.concurrency) return false;
    slots.taken += 1;
    this.#methods.set(method, slots);
    return true;
  }

  /** Queues for a slot of a method that has none free. */
  wait(method: string, waiter: Waiter): void {
    must(this.#methods.get(method), 'a method without a free slot has taken one').waiters.add(waiter);
  }

  /** Passes a slot on to the first who waits for it. */
  give(method: string): void {
    const slots = must(this.#methods.get(method), 'a slot is given back once');
    for (const waiter of slots.waiters) {
      slots.waiters.delete(waiter);
      if (waiter()) return;
    }
    slots.taken -= 1;
    if (slots.taken === 0) this.#methods.delete(method);
  }
}
