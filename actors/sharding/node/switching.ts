/**
 * Packed actors and the domain's switch (rule V15). They require it, so it comes at once unless a node of release 0.5.0
 * holds it back. Objects and sharded maps then refuse to run. Other packed actors give each shard a group.
 *
 * A host of objects that waits *stands by*: the placement knows it, so the old holders do not leave without a hand-over.
 * It orders the switch when the shards need it.
 *
 * Invariant: before the switch this node holds no shard of objects, coordinates none, and connects to no coordinator.
 */
import type { NodeId } from '../../../lib/ids.js';
import { nodeOf } from '../../../lib/membership/configuration.js';
import { formerNodesHoldingSwitch } from '../../../lib/membership/switching.js';
import { isFormerNode } from '../../../lib/wire/capabilities.js';
import { ofClosedShard } from '../../common/closed-shards.js';
import { GroupRefused } from '../../types/errors.js';
import { activeHosts, isAssigned, type PlacementState, type Slot } from '../placement/state.js';
import type { Sharding } from './sharding.js';

/** The ids of the nodes that hold the switch back. */
function holdersOfSwitch({ host }: Sharding): string[] {
  const { domain } = host.incarnation;
  return domain ? formerNodesHoldingSwitch(domain).map(({ id }) => id) : [];
}

/** True while this node takes no part in the shards, since the domain has not switched. */
export function awaitsSwitch(sharding: Sharding): boolean {
  const { host, settings } = sharding;
  if (!settings.isPacked || host.switching.isDone) return false;
  return settings.isOnlyAfterSwitch || holdersOfSwitch(sharding).length === 0;
}

/** The error for calls while only an operator can end that wait; undefined at other times. */
export function switchRefusal(sharding: Sharding): Error | undefined {
  const holders = awaitsSwitch(sharding) && !sharding.end ? holdersOfSwitch(sharding) : [];
  if (holders.length === 0) return undefined;
  const why =
    `the domain has not switched to release 0.5.0, because of switchWhen: 'told' at ${holders.join(', ')}. ` +
    `Switch first: npx nact-groups release switch --domain ${sharding.host.options.domain}`;
  return ofClosedShard(new GroupRefused(sharding.settings.name, why));
}

/** True if this node, which awaits the switch, reports as a host. It waits until the shards have begun without it. */
export function standsBy({ host, settings }: Sharding, { name, hosts, slots }: PlacementState): boolean {
  // a placement with a table is from after a switch
  if (!settings.isOnlyAfterSwitch || name !== undefined) return false;
  if (hosts.has(host.incarnation.id)) return true;
  return slots.every(({ phase }) => phase === 'begun') && slots.some(({ holders }) => holders.length > 0);
}

/** The hosts of release 0.5.0 that stay. */
function formerHosts({ host }: Sharding, state: PlacementState): string[] {
  const { domain } = host.incarnation;
  return activeHosts(state).filter((id) => {
    const node = domain && nodeOf(domain, id as NodeId);
    return node && isFormerNode(node);
  });
}

/** True if a shard without a holder could begin at this node: it may begin empty, or this node has a log of it. */
function canFound({ host }: Sharding, { hosts, slots }: PlacementState, shard: number): boolean {
  return slots[shard]?.phase !== 'begun' || hosts.get(host.incarnation.id)?.logs.includes(shard) === true;
}

/** True if this node stands by, and leaves it to old hosts to give the shard a replica that it lacks. */
export function leavesToFormerHosts(sharding: Sharding, state: PlacementState, shard: number): boolean {
  if (!awaitsSwitch(sharding)) return false;
  const { holders } = state.slots[shard] as Slot;
  if (holders.length === 0) return !canFound(sharding, state, shard);
  const former = formerHosts(sharding, state);
  const wanted = Math.min(state.terms?.replicas ?? 0, former.length);
  return former.filter((node) => holders.includes(node)).length < wanted;
}

/** Why the shards need this node, which stands by; undefined if they do not. */
export function whyNeeded(sharding: Sharding, state: PlacementState): string | undefined {
  const { hosts, slots, terms } = state;
  if (sharding.isLeaving) return undefined;
  const leaver = slots.flatMap(({ holders }) => holders).find((node) => hosts.get(node)?.isLeaving);
  if (leaver !== undefined && formerHosts(sharding, state).length < (terms?.replicas ?? 0))
    return `${leaver} leaves, and too few nodes of release 0.5.0 remain for its shards`;
  const isFounder = (slot: Slot, shard: number): boolean =>
    slot.holders.length === 0 && isAssigned(slot, sharding.host.incarnation.id) && canFound(sharding, state, shard);
  return slots.some(isFounder) ? 'a shard without a holder has to begin here' : undefined;
}
