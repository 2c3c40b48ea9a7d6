/**
 * Chooses the multicasts that are shown individually. While they are few, all are shown; otherwise one of every so
 * many, by its number. All nodes that are observed together use the same numbers, so that a chosen multicast can be
 * followed everywhere.
 */

/**
 * Most multicasts a second to send to pages. A page draws as many as fit, and more if the user looks at a shorter time.
 */
const shownMax = 150;
/** Below this rate more multicasts are chosen. */
const shownMin = 50;
/** Most multicasts between two reviews: rates can double within a second. */
const burstMax = 240;

/** The state of the sampling. It begins with all multicasts. */
export class Sampling {
  /** One of so many multicasts is chosen; a power of two. */
  every = 1;
  /** Number of chosen multicasts since the last review. */
  #shown = 0;

  /** True if the multicast with this number is chosen. Call it once, when the multicast is first heard. */
  chooses(message: number): boolean {
    if (message % this.every !== 0) return false;
    if (++this.#shown <= burstMax) return true;
    // halve the count as well, as if the new rate had held since the review: the next one would otherwise see too few
    this.every *= 2;
    this.#shown /= 2;
    return false;
  }

  /** Adapts the sampling to the rate. Call it once a second. */
  review(): void {
    if (this.#shown > shownMax) this.every *= 2;
    else if (this.#shown < shownMin && this.every > 1) this.every /= 2;
    this.#shown = 0;
  }
}
