/**
 * Checks that a request takes effect once, however often it is sent. A delivery that is marked as repeated has no
 * effect.
 *
 * The rule holds along every line of states. A joiner gets its state from a donor, so everything that the donor had
 * applied before counts as applied by the joiner. If all members that had a state are gone, the group is bootstrapped
 * anew, and a new line begins, unless it resumes from a log.
 */
import { violate, type Finding } from '../finding.js';
import type { TracedGroup, History, TracedMembership, Of, TracedDelivery } from '../history.js';
import { domainGroup, only } from '../history.js';
import { holds, originsOf } from '../origins.js';
import { nameOf } from '../../../../lib/ids.js';

type Servings = readonly TracedDelivery[];

/**
 * ONCE: a member applies a request at most once, counting the members from which it has its state. All members agree
 * which delivery is a repetition. A request that ended well was applied. If it was uniform, as all requests through a
 * contact are, the state of every correct member contains it.
 */
export function once(found: Finding, history: History): void {
  // a member's own question is a multicast with an id of its own; other questions come through a contact
  const foreign = new Set(only('ask', history.records).flatMap(({ id, g, r }) => (id === null ? `${g} ${r}` : [])));
  for (const group of history.groups.values()) {
    for (const [request, servings] of group.requests) {
      found.held += servings.length;
      checkAgreement(found, servings);
      checkApplications(found, history, request, servings);
    }
  }
  for (const { record } of history.asked) {
    if (record.outcome === 'ok') checkOutcome(found, history, record, foreign.has(`${record.g} ${record.r}`));
  }
}

function checkAgreement(found: Finding, servings: Servings): void {
  const first = new Map<string, TracedDelivery>();
  for (const serving of servings) {
    const { record } = serving;
    const other = first.getOrInsertComputed(record.id, () => serving);
    if (isApplied(other) !== isApplied(serving)) {
      const sentence = `${other.record.p} and ${record.p} do not agree whether ${record.id} repeats request ${record.r ?? ''}`;
      violate(found, sentence, other.record, record);
    }
  }
}

function isApplied({ record }: TracedDelivery): boolean {
  return record.repeated !== true;
}

function checkApplications(found: Finding, history: History, request: string, servings: Servings): void {
  const applied = new Map<TracedMembership, TracedDelivery>();
  for (const serving of servings) {
    const { membership } = serving.stay;
    if (!isApplied(serving)) continue;
    const before = applied.getOrInsertComputed(membership, () => serving);
    if (before !== serving)
      violate(found, `${serving.record.p} applies request ${request} twice`, before.record, serving.record);
  }
  for (const [membership, { record }] of applied) {
    const [before] = originsOf(history, membership).flatMap((origin) => {
      const there = applied.get(origin.membership);
      return there && holds(origin, there) ? there.record : [];
    });
    if (before) violate(found, `${record.p} applies request ${request}, which its state contains`, before, record);
  }
}

function checkOutcome(found: Finding, history: History, asked: Of<'asked'>, isForeign: boolean): void {
  const group = history.groups.get(asked.g);
  if (group === undefined) return;
  const applied = (group.requests.get(asked.r) ?? []).filter(isApplied);
  found.held += 1;
  if (applied.length === 0) {
    if (isTraced(history, group) && !isFromCopy(history, group, asked.r))
      violate(found, `request ${asked.r} ended well and was not applied`, asked);
    return;
  }
  if (!isForeign && !applied.some(({ record }) => record.u)) return;
  for (const process of history.processes.values()) {
    const membership = process.tracks.get(group.name)?.membership ?? null;
    if (membership?.stays.at(-1)?.until !== 'end' || has(history, membership, applied)) continue;
    const sentence = `request ${asked.r} ended well, and the state of ${process.id} lacks it`;
    violate(found, sentence, applied[0]!.record, asked, membership.stays.at(-1)?.record);
  }
}

/** True if an excluded member has applied the request to its copy, and each state that knows it stems from that node. */
function isFromCopy(history: History, group: TracedGroup, request: string): boolean {
  const holders = only('excluded', history.records)
    .filter(({ g, rest }) => g === group.name && rest?.includes(request))
    .map(({ p }) => nameOf(p));
  const stems = ({ stay: { membership } }: TracedDelivery): boolean =>
    holders.includes(nameOf((originsOf(history, membership).at(-1)?.membership ?? membership).track.process.id));
  return group.requests.get(request)?.every(stems) ?? false;
}

/** True if a member has applied the request, or has a state that contains it. Also true if the traces do not tell. */
function has(history: History, membership: TracedMembership, applied: Servings): boolean {
  const origins = originsOf(history, membership);
  if (applied.some((one) => one.stay.membership === membership || origins.some((origin) => holds(origin, one))))
    return true;
  const oldest = origins.at(-1)?.membership ?? membership;
  const donorsAreKnown = oldest.statesIn.length === 0;
  const start = oldest.stays.find(({ covered }) => !covered)?.view;
  if (!donorsAreKnown || start === undefined) return true;
  // true if the group was bootstrapped after the request, by a member without a state or in another lineage
  return applied.every(({ stay: { view } }) => view.lineage !== start.lineage || view.k < start.k);
}

/** True if there are traces of all members that a group had. */
function isTraced(history: History, group: TracedGroup): boolean {
  if (group.name === domainGroup) return false;
  const views = [...group.lineages.values()].flatMap(({ epochs }) => epochs.flat());
  return views.every(({ members }) => members.every((member) => history.processes.has(member)));
}
