/**
 * How the text of a wait tells an operator to end it by force, and at what cost. The functions `advice…` return a clause
 * that begins with a semicolon.
 */
import { nameOf } from '../ids.js';
import type { Config } from './configuration.js';
import { contactOf, lastResort, type Control } from './control.js';

/** The clause for these nodes. `member` is the node that has to get the call, if not every node accepts it. */
export function adviceToForce(names: readonly string[], loss: string, member?: string): string {
  const call = `forceOn([${names.map((name) => `'${name}'`).join(', ')}])`;
  return `; ${member === undefined ? call : `${call} at ${member}`} would give up ${loss}`;
}

/** Why a joiner refuses every call of `forceOn`; null for other nodes. It cannot know whom its contact hears. */
export function refusalOfJoiner(m: Control): string | null {
  if (m.phase.kind !== 'joining') return null;
  const contact = contactOf(m);
  const member = contact === undefined ? 'a node' : nameOf(contact);
  return `${member} is still in the domain: if it has a quorum, repair the network; if not, force it on there`;
}

/** Why a node that still passes its own removal on (D7, D8) refuses every call of `forceOn`; null for other nodes. */
export function refusalOfDeparting(m: Control): string | null {
  if (m.phase.kind !== 'departing') return null;
  if (m.phase.cause === 'left' || m.leavingSince !== null) return 'this node leaves: turn to a node that stays';
  return `this node was excluded, and starts anew within ${lastResort(m) / 1000} s unless rejoin is off: try again then`;
}

/** The clause of a node that is in no domain, and hears these nodes. */
export function adviceOutside(m: Control, heard: readonly string[], loss: string): string {
  const refusal = refusalOfJoiner(m);
  return refusal === null ? adviceToForce(heard, loss) : `; ${refusal}, which would give up ${loss}`;
}

/** The clause for a group's wait. It is empty without a quorum, where `forceOn` takes other names and gives up more. */
export function adviceForGroup(
  node: { readonly quorate: boolean; readonly domain: Config | null },
  loss: string,
): string {
  if (!node.quorate || node.domain === null) return '';
  const names = node.domain.nodes.map(({ name }) => name);
  return adviceToForce(names, loss);
}
