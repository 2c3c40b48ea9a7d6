/** Checks the versions of a user's function. Only an actor that states a version writes such records. */
import { type Copies, keyOf } from '../copies.js';
import { violate, type Finding } from '../finding.js';
import { type History, type Of, only, type TracedView } from '../history.js';
import type { Contamination } from './total.js';

type Call = Of<'version'>;

/**
 * VERSION: all replicas, joiners and replays apply a position with the same version. It never goes back while members
 * carry the group on, or when the group resumes from a log.
 */
export function version(found: Finding, history: History, copies: Copies, contaminated: Contamination[]): void {
  const durable = new Set(only('resumed', history.records).map(({ g }) => g));
  const astray = new Set(contaminated.map(({ process, group, view }) => keyOf(process, group, view)));
  // a member that did not go on may have numbered its last view by itself, also when it resumes in memory (rule H3)
  const isAgreed = ({ p, g, v, replayed }: Call): boolean => (replayed ? durable.has(g) : !astray.has(keyOf(p, g, v)));
  const calls = only('version', copies.records).filter(isAgreed);
  calls.sort((one, other) => one.pos - other.pos);
  const byView = Map.groupBy(calls, ({ g, dom, v }) => keyOf(g, dom, v));
  const callsIn = ({ lineage, id }: TracedView): Call[] => byView.get(keyOf(lineage.group.name, lineage.dom, id)) ?? [];
  for (const { name, lineages } of history.groups.values()) {
    // its `upgrade` may have thrown at one replica alone
    if (copies.diverged.has(name)) continue;
    for (const views of [...lineages.values()].flatMap(({ epochs }) => epochs)) {
      const { fromDom, fromView, pos = 0 } = views[0]?.resumed ?? {};
      let before = byView.get(keyOf(name, fromDom ?? '', fromView ?? ''))?.findLast((call) => call.pos <= pos);
      for (const call of views.flatMap(callsIn)) {
        if (before) checkPair(found, before, call);
        before = call;
      }
    }
  }
}

function checkPair(found: Finding, before: Call, call: Call): void {
  const { g, dom, v, pos, n } = call;
  found.held += 1;
  if (n !== before.n && pos === before.pos && v === before.v && dom === before.dom)
    violate(found, `position ${pos} of ${g} is applied with the versions ${before.n} and ${n}`, before, call);
  else if (n < before.n) violate(found, `${g} goes back from version ${before.n} to ${n}`, before, call);
}
