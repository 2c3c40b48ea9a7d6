/** Whether this node needs the rows of a group, and whom it can ask for them before it joins. */
import type { NodeId } from '../../../lib/ids.js';
import { isLeaving, isSettled } from '../../../lib/member-phase.js';
import { slotFor } from '../node/hurrying.js';
import type { LocalShard } from '../node/local-shard.js';
import { currentPlacement, knownPlacement, type Sharding } from '../node/sharding.js';
import { isAssigned } from '../placement/state.js';
import { isPresent } from './questions.js';

function isPlaced(sharding: Sharding, shard: LocalShard): boolean {
  const state = knownPlacement(sharding);
  if (!state?.slots[shard.number]) return false;
  return isAssigned(slotFor(sharding, state, shard), sharding.host.incarnation.id);
}

/** True if this node needs the rows. An unassigned member still does, since it may be assigned again before it is ended. */
export function needsRows(sharding: Sharding, shard: LocalShard): boolean {
  const { member } = shard;
  if (sharding.end) return false;
  return member && !isLeaving(member) ? !isSettled(member) : !sharding.isLeaving && isPlaced(sharding, shard);
}

/**
 * The holders, or only the `chosen` node while that is there. Undefined while this node has to wait for the placement.
 * The child of a split has no donors until it serves: its members have its rows from the parent.
 */
export function donorsOf(sharding: Sharding, shard: LocalShard, chosen?: NodeId): NodeId[] | undefined {
  const { host } = sharding;
  const state = currentPlacement(sharding);
  const slot = state?.slots[shard.number];
  if (!state) return undefined;
  if (!slot || slot.isGathering) return [];
  if (slot.holders.length > 0 && !isPlaced(sharding, shard)) return undefined;
  if (chosen !== undefined && isPresent(host, chosen)) return [chosen];
  return (slot.holders as NodeId[]).filter((node) => node !== host.incarnation.id && isPresent(host, node));
}
