/** Releasing holders (rule H2): when the domain stops waiting for the states of an excluded node. */
import type { Millis } from '../ids.js';
import { isDeserted } from './absence.js';
import { wake, type Membership, type Outputs } from './control.js';
import { believedProposer } from './judging.js';
import { holdersOf } from './roster.js';
import { succeeds, type DomainState, type Holder } from './state.js';

/** Asks to release the holders for which no group has to wait any more. */
export function reviewHolders(m: Membership, now: Millis, out: Outputs): void {
  const { state } = m;
  if (m.phase.kind !== 'member' || state === null) return;
  for (const holder of holdersOf(state)) {
    if (!m.wishes.releases.has(holder.id) && isNeedless(m, state, holder, now, out)) release(m, holder, now);
  }
}

function isNeedless(m: Membership, state: DomainState, holder: Holder, now: Millis, out: Outputs): boolean {
  // this node brings whatever is left of the holder, once it is in its groups
  if (succeeds(m.options, holder)) return m.wishes.joins.size === 0;
  if (believedProposer(m, state).id !== m.id || state.nodes.some((node) => succeeds(node, holder))) return false;
  return isDeserted(m, holder, now, out);
}

/** Asks the domain to release a holder. */
export function release(m: Membership, { id }: Holder, now: Millis): void {
  m.wishes.releases.add(id);
  m.requestAt = now;
  wake(m, now);
}
