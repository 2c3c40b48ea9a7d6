/**
 * A durable shard that only waits for the right program is not lost (rule U8). A host whose program does not fit tells
 * the placement before it goes, so that all processes can name that cause.
 */
import { incarnationOf, nameOf, type NodeId } from '../../../lib/ids.js';
import { hasFolder } from '../../../lib/membership/configuration.js';
import { send } from '../../messages/sending.js';
import { isLost, type PlacementMessage, type PlacementState } from '../placement/state.js';
import { knownPlacement, type Sharding } from './sharding.js';

/** Tells the other processes why this one cannot hold its shards. */
export function tellMisfit({ host, settings, placement }: Sharding, why: string): void {
  if (!settings.isHost) return;
  const misfit = `the program at ${nameOf(host.incarnation.id)} does not fit what is stored: ${why}`;
  try {
    send(placement, { kind: 'tick', misfit } satisfies PlacementMessage, 'total', true);
  } catch {
    // it is wedged or leaving, and its own log has the cause
  }
}

/** The placement for users and operators. It also has a cause that only the domain shows. */
export function withMisfit(sharding: Sharding, state: PlacementState): PlacementState {
  const misfit = misfitOf(sharding, state.slots.findIndex(isLost));
  return misfit === undefined ? state : { ...state, misfit };
}

/** Why the group that begins at this shard has no holder, if a program is the cause. */
export function misfitOf(sharding: Sharding, first: number): string | undefined {
  const { host, placement, settings } = sharding;
  const state = knownPlacement(sharding);
  const slot = state?.slots[first];
  if (!state || !slot) return state?.misfit;
  if (!state.terms?.isDurable || !isLost(slot)) return undefined;
  if (state.misfit !== undefined || state.hosts.size > 0 || slot.last.length === 0) return state.misfit;
  const isNewer = (node: NodeId): boolean =>
    slot.last.every((last) => incarnationOf(last as NodeId) < incarnationOf(node));
  const isMember = (node: NodeId): boolean =>
    placement.membership.viewInfo?.members.some(({ id }) => id === node) ?? true;
  const idle = host.domain.value?.nodes.findLast((node) => hasFolder(node) && isNewer(node.id) && !isMember(node.id));
  const remedy = `start a program that does, with the holders' directories; renamed objects need storedAs: '${settings.name}'`;
  return idle && `its holders have stopped, and the newer process ${idle.name} does not spawn it: ${remedy}`;
}
