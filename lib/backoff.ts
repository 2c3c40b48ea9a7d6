/**
 * Exponential backoff: each pause is twice as long as the one before, up to a limit.
 *
 * This is only the arithmetic, in any unit. The caller sets the timer, and adds jitter where it needs some.
 */

/** The pause that follows so many earlier ones: `first` after none, and never more than `most`. */
export function backoff(first: number, most: number, earlier: number): number {
  return Math.min(most, first * 2 ** earlier);
}

/** The pause that follows this one, for a caller that keeps its last pause instead of a count. */
export function doubled(pause: number, most: number): number {
  return backoff(pause, most, 1);
}

/** A backoff that counts its pauses itself. */
export class Backoff {
  #earlier = 0;

  constructor(
    private readonly first: number,
    private readonly most: number,
  ) {}

  /** The next pause. */
  next(): number {
    return backoff(this.first, this.most, this.#earlier++);
  }

  /** It worked: the next pause is the first again. */
  reset(): void {
    this.#earlier = 0;
  }
}
