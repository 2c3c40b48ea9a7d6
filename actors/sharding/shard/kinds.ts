/** Tells the shards of plain keyed actors from those of objects. Either would replay the other's log to a wrong state. */
import type { Host } from '../../groups/host/host.js';
import type { Settings } from '../settings.js';
import type { ShardState } from './state.js';

/**
 * The states of objects at one node whose logs have shown signs of plain keyed actors, before any coordinator's claim. It
 * is an extension of the node, since a mark in the state itself would be stored and replicated.
 */
class SuspectStates extends WeakSet<ShardState> {}

/** The reason and the remedy for a process that has spawned the other kind. */
export function otherKind(hasLayer: boolean): string {
  const [what, call] = hasLayer ? ['sharded actors', 'spawnSharded'] : ['objects', 'spawnObjects'];
  return `its name is in use for ${what}: open it with ${call}, or take another name`;
}

/** Checks a message that a layer is about to apply to a state that has never had a coordinator. */
export function noteUnclaimed({ extensions }: Host, { layer }: Settings, state: ShardState, message: unknown): void {
  const [key, given] = Array.isArray(message) ? (message as unknown[]) : [];
  if (hasPlainActors(state) || (typeof key === 'string' && layer?.knows?.(given) === false))
    extensions.get(SuspectStates).add(state);
}

/** True if the other kind has written the log that has led to this state. */
export function isOfOtherKind({ extensions }: Host, { layer }: Settings, state: ShardState): boolean {
  if (!layer) return state.term !== undefined || state.shared !== undefined;
  if (layer.knows === undefined || state.term !== undefined) return false;
  return extensions.get(SuspectStates).has(state) || hasPlainActors(state);
}

function hasPlainActors({ shared, isWritten }: ShardState): boolean {
  return shared === undefined && isWritten;
}
