/** Sizes a command's requests by the time that the last one took. An item may cost a thousand times more than another. */

/** A request should take about so many milliseconds, which is far below the time that a command waits. */
const goalMillis = 1000;
/** The first request has so many items, and none has fewer: the time of a few is mostly that of a round trip. */
const itemsMin = 16;

/** For one run of a command. */
export class Pace {
  #items = itemsMin;

  constructor(private readonly now = (): number => performance.now()) {}

  /** Cuts items into requests. Send each, and await its answer, before you take the next. */
  *slices<Item>(items: readonly Item[]): Iterable<Item[]> {
    for (let at = 0; at < items.length;) {
      const slice = items.slice(at, at + this.#items);
      at += slice.length;
      const since = this.now();
      yield slice;
      const millis = this.now() - since;
      const fitting = Math.floor((slice.length * goalMillis) / Math.max(1, millis));
      // a short rest that was quick tells little
      if (millis > goalMillis) this.#items = Math.max(itemsMin, fitting);
      else this.#items = Math.max(this.#items, Math.min(2 * slice.length, fitting));
    }
  }
}
