/**
 * Hashes of a function's replies, sends and timers, by position. Replicas compare them to detect divergence: see
 * member/comparing/.
 */

/** The results of the positions after `from`, up to `to`. */
export interface ResultRange {
  readonly from: number;
  readonly to: number;
  /** Pairs of a slot and a hash, by rising slot. The slot of a reply is twice its position, and that of effects one more. */
  readonly cells: readonly number[];
}

/** Stands for the effects of a call that has thrown. No hash is that large. */
export const thrownHash = 2 ** 31;

/** Results that nobody takes are dropped at this number of cells. */
const cellsMax = 2 ** 16;

/** Collects results until somebody takes them. */
export class Results {
  /** The first `#length` cells count. A busy group uses the array again, since growing one costs more than hashing. */
  #cells: number[] = [];
  #length = 0;

  constructor(public from: number) {}

  add(position: number, kind: 'reply' | 'effects', hash: number): void {
    if (this.#length >= cellsMax) [this.from, this.#length] = [position - 1, 0];
    this.#cells[this.#length++] = 2 * position + (kind === 'reply' ? 0 : 1);
    this.#cells[this.#length++] = hash;
  }

  /** Takes all results. The member has applied `to`, and has not begun the next position. */
  take(to: number): ResultRange {
    const range = { from: this.from, to, cells: this.#cells.slice(0, this.#length) };
    if (this.#length === 0) this.#cells = [];
    [this.from, this.#length] = [to, 0];
    return range;
  }
}

/** Where two replicas differ, and in what. */
export interface Mismatch {
  readonly position: number;
  readonly what: string;
}

/**
 * The first difference at a position that both cover. A reply that only one has does not count, since not every replica
 * replies.
 */
export function firstMismatch(one: ResultRange, other: ResultRange): Mismatch | undefined {
  const [from, to] = [Math.max(one.from, other.from), Math.min(one.to, other.to)];
  for (let i = 0, k = 0; i < one.cells.length || k < other.cells.length;) {
    const slot = Math.min(one.cells[i] ?? Infinity, other.cells[k] ?? Infinity);
    const position = Math.floor(slot / 2);
    if (!(position <= to)) break;
    const own = one.cells[i] === slot ? one.cells[(i += 2) - 1] : undefined;
    const theirs = other.cells[k] === slot ? other.cells[(k += 2) - 1] : undefined;
    if (position <= from || own === theirs) continue;
    if (own === thrownHash || theirs === thrownHash) return { position, what: 'whether the function threw' };
    if (slot % 2 === 1) return { position, what: 'the sends or timers' };
    if (own !== undefined && theirs !== undefined) return { position, what: 'the reply' };
  }
  return undefined;
}
