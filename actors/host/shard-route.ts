/** What the runtime knows of sharded actors. The rest is in sharding/, which only their users load. */
import type { ReadContext, ReadOptions } from '../types/reading.js';

/** The prop that marks a group as a placement, so that no other actor of its name can join it. */
export const asPlacement = Symbol('placement');

/** A shard, as the calls of this node and the requests of others meet it. */
export interface ShardRoute {
  /** The requests that this node has made to the shard, and those of them that have ended. */
  begun: number;
  ended: number;
  /** The error for a new call, if the shard cannot serve it. */
  refusal(): Error | undefined;
  /** The error for a call that has failed, if the shard is the cause. */
  failure(maybeDone: boolean): Error | undefined;
  /** True if this node's member of the shard has the state that counts. */
  isOpen(): boolean;
  /** Makes all replicas drop the keys whose states cannot be sent. False if they cannot. */
  purge(): boolean;
  /** `read` for a keyed actor. */
  read(key: string, f: (state: unknown, at: ReadContext) => unknown, options?: ReadOptions): Promise<unknown>;
}

/** True if a member has a state of a shard that must not count: it lets no request in, fires no timer and sends nothing. */
export function isShut({ host, group }: { host: { routes: ReadonlyMap<string, ShardRoute> }; group: string }): boolean {
  return host.routes.get(group)?.isOpen() === false;
}
