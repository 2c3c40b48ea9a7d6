/** What a run awaits of the library. That tells where its time has gone, and which call lacks its `await`. */

/** Says what is awaited, such as "its call of stock.of('tea').take". It is only called for an error. */
export type Describe = () => string;

/** One promise that the library has given to a run. */
export interface Wait {
  readonly describe: Describe;
  readonly since: number;
}

/** The waits of one run. All times are in milliseconds. */
export class Waits {
  readonly #open = new Set<Wait>();
  /** The time during which any was open, without the present stretch, and the start of that. */
  #millis = 0;
  #since = 0;
  #longest: { readonly describe: Describe; readonly millis: number } | undefined;

  constructor(private readonly clock: { elapsed(): number }) {}

  /** The first that has not ended. */
  get oldest(): Wait | undefined {
    return this.#open.values().next().value;
  }

  /** The time during which the run has awaited anything. */
  get millis(): number {
    return this.#millis + (this.#open.size > 0 ? this.clock.elapsed() - this.#since : 0);
  }

  /** The one that has taken longest so far. */
  get longest(): { readonly describe: Describe; readonly millis: number } | undefined {
    const { oldest } = this;
    const open = oldest && { describe: oldest.describe, millis: this.clock.elapsed() - oldest.since };
    return open && open.millis >= (this.#longest?.millis ?? 0) ? open : this.#longest;
  }

  begin(describe: Describe): Wait {
    const wait = { describe, since: this.clock.elapsed() };
    if (this.#open.add(wait).size === 1) this.#since = wait.since;
    return wait;
  }

  end(wait: Wait): void {
    const now = this.clock.elapsed();
    const millis = now - wait.since;
    this.#open.delete(wait);
    if (this.#open.size === 0) this.#millis += now - this.#since;
    if (millis >= (this.#longest?.millis ?? 0)) this.#longest = { describe: wait.describe, millis };
  }
}
