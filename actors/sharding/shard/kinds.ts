/** Tells the shards of keyed actors from those of objects. Either would replay the other's log to a wrong state (rule U9). */
import type { Settings } from '../settings.js';
import type { ShardState } from './state.js';

/** The states that have shown signs of keyed actors before any claim. */
const doubtful = new WeakSet<ShardState>();

/** The reason and the remedy for a process that has spawned the other kind. */
export function otherKind(hasLayer: boolean): string {
  const [what, call] = hasLayer ? ['sharded actors', 'spawnSharded'] : ['objects', 'spawnObjects'];
  return `its name is in use for ${what}: open it with ${call}, or take another name`;
}

/** Looks at a message that a layer is about to apply to a state without a claim. */
export function noteUnclaimed({ layer }: Settings, state: ShardState, message: unknown): void {
  const [key, given] = Array.isArray(message) ? (message as unknown[]) : [];
  if (hasPlainActors(state) || (typeof key === 'string' && layer?.knows?.(given) === false)) doubtful.add(state);
}

/** True if the other kind has written the log that has led to this state. */
export function isOfOtherKind({ layer }: Settings, state: ShardState): boolean {
  if (!layer) return state.term !== undefined || state.shared !== undefined;
  return layer.knows !== undefined && state.term === undefined && (doubtful.has(state) || hasPlainActors(state));
}

function hasPlainActors({ shared, isWritten }: ShardState): boolean {
  return shared === undefined && isWritten;
}
