/**
 * Packed actors and the domain's switch (rule V15). They require it, so it comes at once unless a node of release 0.5.0
 * holds it back. Objects and sharded maps then refuse to run. Other packed actors give each shard a group.
 *
 * Invariant: before the switch this node holds no shard of objects, coordinates none, and connects to no coordinator.
 */
import { formerNodesHoldingSwitch } from '../../../lib/membership/switching.js';
import { ofClosedShard } from '../../common/closed-shards.js';
import { GroupRefused } from '../../types/errors.js';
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
