/**
 * Multicasts by this node's user that have a number but are held back by flow control. No other node can have seen
 * them.
 *
 * Only their bytes are kept, which the core holds for as long anyway. A whole batch takes one entry.
 */
import { Queue } from '../../../lib/queue.js';
import { type MulticastBatch, payloadsOf } from '../../../lib/multicasts/batch.js';

/** A batch, with the number of its first multicast. It stands for the payload of each of them. */
export interface NumberedBatch extends MulticastBatch {
  readonly first: number;
  /** Called at most once, when the {@link WaitingRoom} has none of the batch's multicasts any more. */
  release(): void;
}

/** The payload of a multicast, or the batch that holds it. */
export type Source = Uint8Array | NumberedBatch;

/** A multicast that waits. */
export interface WaitingMulticast {
  readonly number: number;
  readonly payload: Uint8Array;
  /** Its order and uniformity, as a class of receipts.ts. */
  readonly kind: number;
}

/** Multicasts with the same payload or batch. A class, for the reason that lib/multicasts/queued.ts gives. */
class Run {
  constructor(
    public first: number,
    public last: number,
    readonly source: Source,
    readonly kind: number,
  ) {}
}

/** The waiting multicasts. The library's own messages have numbers too, but no place here. */
export class WaitingRoom {
  /** Oldest first. */
  readonly #runs = new Queue<Run>();
  /** The numbers that were dropped while older ones stayed. */
  readonly #gaps = new Set<number>();

  /** Adds a multicast. Its number must be above all earlier ones. */
  add(number: number, source: Source, kind: number): void {
    const run = this.#runs.last;
    if (run?.source === source && run.last + 1 === number && run.kind === kind) run.last = number;
    else this.#runs.push(new Run(number, number, source, kind));
  }

  /** Removes the multicasts up to this number: they are accepted or have failed. */
  release(number: number): void {
    for (let run = this.#runs.first; run; run = this.#runs.first) {
      run.first = Math.max(run.first, number + 1);
      if (run.first <= run.last) return;
      this.#runs.shift();
      // a message of the library splits a batch into several runs
      if ('release' in run.source && this.#runs.first?.source !== run.source) run.source.release();
    }
    if (this.#gaps.size > 0) this.#gaps.clear();
  }

  /** The multicasts with the numbers `from` to `to`, oldest first. */
  between(from: number, to: number): WaitingMulticast[] {
    const found: WaitingMulticast[] = [];
    for (const { first, last, source, kind } of this.#runs) {
      let split: Uint8Array[] | undefined;
      for (let number = Math.max(from, first); number <= Math.min(to, last); number++) {
        const payload = 'first' in source ? (split ??= payloadsOf(source))[number - source.first] : source;
        if (payload && !this.#gaps.has(number)) found.push({ number, payload, kind });
      }
    }
    return found;
  }

  /** The number of messages among them. A read also takes a place in the order, but has no bytes. */
  countBetween(from: number, to: number): number {
    return this.between(from, to).filter(({ payload }) => payload.length > 0).length;
  }

  /** Removes the multicasts with the numbers `from` to `to`. */
  drop(from: number, to: number): void {
    const runs = this.#runs;
    for (let number = from; number <= Math.min(to, runs.last?.last ?? 0); number++) this.#gaps.add(number);
    for (let run = runs.first; run && this.#gaps.delete(run.first); run = runs.first)
      if (++run.first > run.last) runs.shift();
  }
}
