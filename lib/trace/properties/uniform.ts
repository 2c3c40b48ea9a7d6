/**
 * UNIFORM (Safe Indication of Chockler, Keidar, Vitenberg, ACM CSUR 33(4), 2001): if any member has delivered a
 * multicast as uniform in v, even if it then died, so has every member of v that goes on to a primary view or is
 * correct.
 */
import { violate, type Finding } from '../finding.js';
import type { History, Multicast, Of, Stay, TracedView } from '../history.js';

/** UNIFORM in one view, see the head of this file. */
export function uniform(found: Finding, history: History, view: TracedView): void {
  const wanted = deliveredUniform(view);
  const [first] = wanted.values();
  if (first === undefined) return;
  const bound = view.stays.filter(mustHaveAll);
  if (bound.length > 0) found.held += wanted.size;
  for (const stay of bound) {
    const delivered = new Set(stay.delivered);
    const missing = [...wanted.keys()].find((multicast) => !delivered.has(multicast));
    if (missing) tell(found, stay.record.p, wanted.get(missing)!, stay.next?.record ?? stay.record);
  }
  for (const member of view.members) {
    const past = stayAcross(history, view, member);
    if (past !== null) tell(found, member, first, past.next?.record ?? past.record);
  }
}

/** The uniform multicasts that any member delivered in the view, each with one delivery. */
function deliveredUniform(view: TracedView): Map<Multicast, Of<'deliver'>> {
  const wanted = new Map<Multicast, Of<'deliver'>>();
  for (const { delivered, deliveries } of view.stays) {
    delivered.forEach((multicast, i) => {
      if (multicast.uniform && !wanted.has(multicast)) wanted.set(multicast, deliveries[i]!);
    });
  }
  return wanted;
}

function mustHaveAll(stay: Stay): boolean {
  if (stay.until === null || stay.covered || stay.patched) return false;
  return stay.until === 'end' || stay.next?.record.primary === true;
}

/** The stay from which a member skipped a view that it should have installed; null if it skipped none. */
function stayAcross(history: History, view: TracedView, member: string): Stay | null {
  const track = history.processes.get(member)?.tracks.get(view.lineage.group.name);
  if (track === undefined || view.stays.some((stay) => stay.record.p === member)) return null;
  for (const { stays } of track.memberships) {
    for (const stay of stays) {
      if (stay.view.lineage !== view.lineage || stay.view.k >= view.k || stay.covered) continue;
      if (stay.until === 'end') return stay;
      if (stay.next !== null && stay.next.view.k > view.k && stay.next.record.primary) return stay;
    }
  }
  return null;
}

function tell(found: Finding, lacks: string, delivery: Of<'deliver'>, end: Of<'view'>): void {
  const sentence = `${delivery.p} has delivered uniform ${delivery.id} in view ${delivery.v}, and ${lacks} goes on without`;
  violate(found, sentence, delivery, end);
}
