/**
 * Backing (D22): a domain does not rest on the weight of a newcomer that may never know that it was let in.
 *
 * Weight above the minimum stays above it (D17). If the node that brought it there died while it joined, the domain
 * would wait for it for ever, even after its restart.
 *
 * Invariant: no first group forms, and no node goes, by the weight of a node that has not shown that it is in. So a
 * domain that only such nodes make heavy has no state yet, and may be given up.
 */
import type { Millis } from '../ids.js';
import { domainTag, end, log, wake } from './control.js';
import type { Membership, Outputs } from './control.js';
import { silentSince } from './detector.js';
import { isHeavy, isQuorum, keepsWeight } from './quorum.js';
import { hasFolder } from './restart/marks.js';
import type { Decree, DomainState, NodeInfo } from './state.js';

/** True if a node has shown that it knows that it is in the domain. Until then it cannot vote. */
export function isInside(m: Membership, state: DomainState, { id, incarnation }: NodeInfo): boolean {
  return id === m.id || m.peers.get(incarnation)?.tag === domainTag(state.id);
}

/** True if the state is above its minimum weight, and the nodes that are inside are not. */
export function lacksBacking(m: Membership, state: DomainState): boolean {
  if (state.rules.minimumWeight === 0 || !isHeavy(state, state.nodes)) return false;
  const inside = state.nodes.filter((node) => isInside(m, state, node));
  return !isHeavy(state, inside);
}

/** True if the nodes that are inside keep the domain above its minimum weight after a decree that takes some away. */
export function staysBacked(m: Membership, state: DomainState, decree: Decree): boolean {
  return keepsWeight(state, decree, (node) => isInside(m, state, node));
}

/**
 * Begins a new life if the domain has no group yet, and waits for the weight of newcomers that are gone. Only a node
 * that hears a quorum does so: no group can have formed without one of those. Folders bring their own way back.
 */
export function giveUpUnbacked(m: Membership, now: Millis, out: Outputs): void {
  const { state, suspects } = m;
  if (m.quorate || m.phase.kind !== 'member' || state === null || m.behindSince !== null) return;
  if (state.groups.size > 0 || state.nodes.some(hasFolder) || !lacksBacking(m, state)) return;
  const heard = state.nodes.filter(({ id }) => !suspects.has(id));
  if (isHeavy(state, heard) || !isQuorum(state.nodes, (id) => !suspects.has(id))) return;
  const gone = state.nodes.filter((node) => suspects.has(node.id) && !isInside(m, state, node));
  const silences = gone.flatMap(({ incarnation }) => m.peers.get(incarnation) ?? []).map(silentSince);
  const due = Math.max(...silences) + 2 * m.options.timeout;
  if (now < due) return wake(m, due);
  const why = `the domain needs the weight of ${gone.map(({ id }) => id).join(', ')}, which never came in`;
  log(out, 'warn', `${why}. It has no group yet, and is founded anew`);
  out.push({ kind: 'excluded', why, state });
  end(m, m.leavingSince === null ? { kind: 'restart', why } : { kind: 'left' }, out);
}
