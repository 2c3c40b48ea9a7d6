/**
 * Works out what only the end of a history can tell:
 *
 * - which processes are correct, and which members go on from which view
 * - which deliveries a state stands for
 * - where positions start anew
 * - the places of multicasts in their senders' streams
 */
import { zeros } from '../../../lib/lists.js';
import type { History, TracedMembership, GroupLineage, Of, Stay, TracedView } from './history.js';
import { classesMax, classOf, domainGroup, isCausal, only } from './history.js';
import { afterEnd } from './properties/leaving.js';

/** Completes a gathered history. */
export function settle(history: History): void {
  for (const process of history.processes.values()) {
    process.correct = history.quiesced && process.ended === null && history.alive.has(process.id);
    for (const track of process.tracks.values()) {
      const replicated = track.group.replicated && track.group.name !== domainGroup;
      for (const membership of track.memberships) {
        placeAhead(membership);
        if (replicated) coverByState(membership);
        for (const stay of membership.stays) stay.until = untilOf(stay);
      }
    }
  }
  for (const { record, over } of history.comebacks) {
    if (!isBack(record, over)) afterEnd(history, record, over.ended);
  }
  for (const record of only('resumed', history.records)) {
    const view = history.groups.get(record.g)?.lineages.get(record.dom)?.views.get(record.v);
    if (view?.ranks.has(record.p)) view.resumed = record;
  }
  for (const stay of history.stays) numberTransmitted(stay);
  for (const lineage of history.lineages) {
    for (const view of lineage.views.values()) view.together = togetherIn(view);
    lineage.epochs = epochsOf(lineage);
  }
}

/**
 * Assigns the multicasts that a member transmitted before its trace shows its views to the stays that are known by the
 * end.
 */
function placeAhead(membership: TracedMembership): void {
  for (const multicast of membership.ahead) {
    multicast.stay = membership.byView.get(multicast.transmission?.v ?? '') ?? null;
    multicast.stay?.transmitted.push(multicast);
  }
}

/**
 * True if the process had come back: the view of its transmission names it as a member after the end of its former
 * membership.
 */
function isBack(record: Of<'send' | 'xmit'>, over: TracedMembership): boolean {
  const { group } = over.track;
  const last = over.stays.at(-1)?.view;
  const views = [...group.lineages.values()].flatMap((lineage) => lineage.views.get(record.v ?? '') ?? []);
  const isLater = (view: TracedView): boolean => last?.lineage !== view.lineage || last.k < view.k;
  return group.replicated && views.some((view) => view.ranks.has(record.p) && isLater(view));
}

/** Marks the stays whose deliveries, all or in part, are in a state that the member received or still waits for. */
function coverByState(membership: TracedMembership): void {
  // others in its first view were in the group before
  const joins = membership.stays[0]!.view.stays.some((stay) => stay.previous !== null);
  if (joins && membership.statesIn.length === 0) return coverWhileWaiting(membership);
  for (const [i, state] of membership.statesIn.entries()) {
    const to = membership.stays.findIndex((stay) => stay.view.id === state.record.v);
    if (to < 0) continue;
    const from = state.after === null ? -1 : membership.stays.indexOf(state.after);
    // a joiner's first state comes before its deliveries, though the actor may trace it after them
    if (from < 0 || (i === 0 && joins)) {
      for (const stay of membership.stays.slice(0, to)) stay.covered = true;
    } else {
      for (const stay of membership.stays.slice(from, Math.max(to, from + 1))) stay.patched = true;
    }
  }
}

/**
 * Marks the stays in which a joiner waits for its state. A joiner without state delivers nothing, unless all members
 * with the state are gone and it bootstraps the group anew.
 */
function coverWhileWaiting(membership: TracedMembership): void {
  for (const stay of membership.stays) {
    if (stay.deliveries.length > 0 || stay.hashes.length > 0 || stay.view.members[0] === membership.track.process.id)
      return;
    stay.covered = true;
  }
}

function untilOf(stay: Stay): Stay['until'] {
  const { membership, next } = stay;
  const stays =
    membership.track.process.correct && membership.ended === null && membership.track.membership === membership;
  if (next === null) return stays ? 'end' : null;
  // while a member waits for its state, its deliveries lag behind its views, and may not be complete here
  const state = membership.statesIn.at(-1);
  const waited = state !== undefined && state.at > next.at;
  const done = !waited || stays || (membership.deliveredLast !== null && membership.deliveredLast.at >= next.at);
  return done ? next.view : null;
}

/**
 * Puts the multicasts that a stay transmitted into the order of sending, and numbers them by class and by causality.
 */
function numberTransmitted({ transmitted }: Stay): void {
  if (transmitted.length === 0) return;
  transmitted.sort((a, b) => a.sendAt - b.sendAt);
  const places = zeros(classesMax);
  let cause = 0;
  for (const multicast of transmitted) {
    const kind = classOf(multicast);
    multicast.place = places[kind]!++;
    if (isCausal(multicast.order)) multicast.cause = ++cause;
  }
}

function togetherIn(view: TracedView): TracedView['together'] {
  if (view.lineage.group.name === domainGroup) return [];
  const complete = view.stays.filter(({ until, covered, patched }) => until !== null && !covered && !patched);
  const alike = [...Map.groupBy(complete, ({ until }) => until).values()];
  return alike.flatMap(([first, ...others]) => others.map((other) => [first!, other] as const));
}

/** Divides a lineage into epochs. A new one begins where no member with the state came over from the view before. */
function epochsOf(lineage: GroupLineage): TracedView[][] {
  const views = [...lineage.views.values()].sort((a, b) => a.k - b.k);
  const epochs: TracedView[][] = [];
  for (const [i, view] of views.entries()) {
    if (i > 0 && view.resumed === null && isCarried(views[i - 1]!, view)) epochs.at(-1)!.push(view);
    else epochs.push([view]);
  }
  return epochs;
}

function isCarried(before: TracedView, view: TracedView): boolean {
  if (view.stays.some((stay) => stay.previous !== null && !stay.previous.covered)) return true;
  // a member whose traces lack the install may have carried the group on, unless it is known to be new
  const fresh = new Set(view.stays.flatMap((stay) => [stay.membership.track.process.id, ...stay.record.joined]));
  return view.members.some((member) => before.ranks.has(member) && !fresh.has(member));
}
