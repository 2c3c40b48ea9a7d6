/** The memos that a run's inner calls have left at their targets. */

/** Holds their releases back until nobody can repeat the run. */
export class Releases {
  #held: (() => void)[] | undefined = [];

  /** Calls `release` when that time has come. */
  add(release: () => void): void {
    if (this.#held) this.#held.push(release);
    else release();
  }

  /** Says that no further run can come. */
  readonly release = (): void => {
    for (const release of this.#held ?? []) release();
    this.#held = undefined;
  };
}
