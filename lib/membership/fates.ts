/**
 * Fates: which of the missing processes have ended (J14). Only knowledge justifies going on without what a process
 * may hold, and there are three sources of it besides an operator:
 *
 * - **Its goodbye** (`goodbye.ts`).
 * - **A successor** on its folder or at its address. Each node judges that only of itself, so no late packet can
 *   mislead it. A name proves nothing: a replacement may run beside a process that is cut off.
 * - **The system of its own machine.** Each node asks its system, which knows only its own processes.
 *
 * A refused connection may come from a firewall or a proxy. It only hastens an exclusion (`liveness-connections.ts`).
 * Nodes tell each other what they know, since an end is for ever (`inquiring.ts`).
 */
import { incarnationOf, type Millis, type NodeId } from '../ids.js';
import { departuresIn } from './config-change.js';
import { nodeOf, type Config, type ConfigChange, type Seat } from './configuration.js';
import { wake, type Control } from './control.js';
import type { Fate } from './parts.js';
import { confirmsDeaths } from './quorum.js';
import { namedIn } from './roster.js';

/** True if this node knows that the process of a node has ended. */
export function hasEnded(m: Control, id: NodeId): boolean {
  if (m.fates.known.get(id)?.hasEnded) return true;
  const peer = confirmsDeaths(m.config) ? m.peers.get(incarnationOf(id)) : undefined;
  // whoever claims the address may be the same process
  return peer !== undefined && (peer.death !== undefined || (peer.goneAt !== null && peer.claimedAt === null));
}

/** True if this node has the address or the votes of an earlier one. That one has ended, or lives on as this node. */
export function isSuccessor({ id: self, options, recovered }: Control, { id, address }: Seat): boolean {
  return id !== self && (address === options.address || recovered?.incarnations.includes(incarnationOf(id)) === true);
}

/** What this node knows of a node's process. If it knows nothing, it begins to keep a record. */
export function fateOf({ fates: { known } }: Control, config: Config, id: NodeId): Fate {
  return known.getOrInsertComputed(id, () => ({ process: nodeOf(config, id)?.process ?? '', hasEnded: false }));
}

/** Notes that the process of a node has ended. */
export function noteEnd(m: Control, config: Config, id: NodeId, now: Millis): void {
  const fate = fateOf(m, config, id);
  if (fate.hasEnded) return;
  fate.hasEnded = true;
  m.fates.tellAt = now;
  wake(m, now);
}

/** Remembers the processes of the nodes that a change removes. The roster has only their addresses. */
export function followInFates(m: Control, before: Config, configChange: ConfigChange, now: Millis): void {
  for (const [id, cause] of departuresIn(configChange)) fateOf(m, before, id).hasEnded ||= cause === 'left';
  m.fates.askAt = m.fates.tellAt = now;
}

/** Forgets the nodes that the configuration no longer names. */
export function forgetFates(m: Control): void {
  const { config, fates } = m;
  if (config === null || fates.known.size === 0) return;
  const named = new Set(namedIn(config).map(({ id }) => id));
  for (const id of fates.known.keys()) if (!named.has(id)) fates.known.delete(id);
}
