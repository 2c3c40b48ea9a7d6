/** What a node remembers of its failures to join a shard's group. It outlasts the members that have failed. */
export class MemberFailures {
  #hasLastFailed = false;
  #backsOffUntil = 0;
  #clash: Error | undefined;

  /** Set if the last member has met an unrelated group with the shard's name, until some node holds the shard. */
  get clash(): Error | undefined {
    return this.#clash;
  }

  /** Until this time the node asks the placement to prefer other hosts, by the monotonic clock. */
  get backsOffUntil(): number {
    return this.#backsOffUntil;
  }

  /** Notes how a member has ended. True if it has failed, and its predecessor has not. */
  noteEnd(hasFailed: boolean, clash: Error | undefined): boolean {
    const isFirstFailure = hasFailed && !this.#hasLastFailed;
    this.#hasLastFailed = hasFailed;
    this.#clash = clash;
    return isFirstFailure;
  }

  backOffUntil(time: number): void {
    this.#backsOffUntil = time;
  }

  clearClash(): void {
    this.#clash = undefined;
  }
}
