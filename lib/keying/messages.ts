/** What nodes tell each other about group keys. Each message is a section of its own, which never gets to the core. */
import type { NodeId } from '../ids.js';
import type { Config } from '../membership/configuration.js';
import { blob, bool, struct, uint, union, type Of } from '../wire/schema.js';
import { givenBytes } from './cipher.js';
import type { Epoch } from './group-keys.js';

/** The messages, as they travel. */
export const groupKeyMessage = union({
  /** Asks the oldest node for the group key. `again`: earlier requests got no answer, so answer by multicast too. */
  ask: struct({ again: bool }),
  /** The key of an epoch, encrypted for one node. `at` is the number of the sender's configuration. */
  give: struct({ at: uint(), epoch: uint(), given: blob(givenBytes) }),
});

/** One of these messages. */
export type GroupKeyMessage = Of<typeof groupKeyMessage>;

/** Binds an encrypted key to its epoch and to both nodes. No two keys share a context, because an epoch has one key. */
export function contextOf({ id }: Pick<Config, 'id'>, epoch: Epoch, at: number, from: NodeId, to: NodeId): string {
  return JSON.stringify([id, epoch, at, from, to]);
}
