/** The calls that block a shard: the one that runs at this node, and the last slow one at each holder. */
import type { SlowCall } from '../../placement/state.js';

/** A call that has returned a promise, and has not ended. */
export interface RunningCall {
  readonly key: string;
  readonly since: number;
  /** Its duration when it was last reported as slow, in milliseconds; 0 if it never was. */
  noted: number;
}

/** A slow call, with the time at which this node has learned of it. */
export type HeardCall = SlowCall & { readonly at: number };

/** Those of one shard. */
export class SlowCalls {
  #running: RunningCall | undefined;
  #heard: readonly HeardCall[] = [];

  get running(): RunningCall | undefined {
    return this.#running;
  }

  /** At most one for each node, the latest first. */
  get heard(): readonly HeardCall[] {
    return this.#heard;
  }

  begin(key: string, since: number): RunningCall {
    return (this.#running = { key, since, noted: 0 });
  }

  /** Ends this call, unless a later one has taken its place. */
  end(call: RunningCall): void {
    if (this.#running === call) this.#running = undefined;
  }

  /** Forgets the running call, since its member has ended. */
  abandon(): void {
    this.#running = undefined;
  }

  /** Replaces the earlier call of the same node, and keeps those of other nodes that are still relevant. */
  hear(call: HeardCall, isRelevant: (earlier: HeardCall) => boolean): void {
    this.#heard = [call, ...this.#heard.filter((each) => each.node !== call.node && isRelevant(each))];
  }
}
