/**
 * An operator may give up a lost shard, and that gives up all shards of its group. A program that calls `giveUp` for each
 * lost shard, at once or in turn, must neither do it twice nor get an error for a shard that works again.
 */
export class GivingUp {
  #running: Promise<void> | undefined;
  #isCovered = false;

  /** Runs `giveUp` for the group that this shard heads, or joins the run that is under way. */
  runOnce(giveUp: () => Promise<void>): Promise<void> {
    return (this.#running ??= giveUp().finally(() => (this.#running = undefined)));
  }

  /** Notes that the shard's group was given up. `isCovered`: the request has named another shard of the group. */
  noteDone(isCovered: boolean): void {
    this.#isCovered = isCovered;
  }

  /** True, once, if a request for another shard has covered this one. */
  takeCovered(): boolean {
    const isCovered = this.#isCovered;
    this.#isCovered = false;
    return isCovered;
  }
}
