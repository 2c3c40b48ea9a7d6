/**
 * What must have happened when a run has ended healed and idle: Membership Accuracy and Termination of Delivery of
 * Chockler, Keidar, Vitenberg, ACM CSUR 33(4), 2001, as predicates over a finished run.
 */
import { violate, type Finding } from '../finding.js';
import { domainGroup, tracksIn, type TracedGroup, type History, type Process, type Stay } from '../history.js';

/**
 * LIVE-VIEW: all correct processes are in one view of the domain, which has no other members, and in one view of each
 * of their groups. With `liveBy`, nanoseconds on a clock that all traces share, they were in these views by then.
 */
export function liveView(found: Finding, history: History, liveBy: number | undefined): void {
  if (!history.quiesced) return;
  const correct = [...history.processes.values()].filter((process) => process.correct);
  for (const group of history.groups.values()) {
    const living = correct.filter(({ tracks }) => group.name === domainGroup || tracks.get(group.name)?.membership);
    if (living.length > 0) checkGroup(found, group, living, liveBy);
  }
  for (const id of history.alive) {
    if (!history.processes.has(id)) violate(found, `${id} is alive and has no trace`);
  }
}

function checkGroup(found: Finding, group: TracedGroup, living: readonly Process[], liveBy: number | undefined): void {
  if (group.lineages.size === 0) return;
  found.held += 1;
  const names = new Set(living.map((process) => process.id));
  const lasts: Stay[] = [];
  for (const process of living) {
    const last = process.tracks.get(group.name)?.membership?.stays.at(-1);
    if (last === undefined) violate(found, `${process.id} is alive and in no view of ${group.name}`);
    else lasts.push(last);
  }
  const first = lasts[0];
  if (first === undefined) return;
  for (const last of lasts) {
    if (last.view !== first.view) {
      const two = `${first.record.p} and ${last.record.p} end in different views of ${group.name}`;
      violate(found, two, first.record, last.record);
    }
    if (liveBy !== undefined && last.record.t > liveBy) {
      violate(found, `${last.record.p} installs its last view of ${group.name} after ${liveBy} ns`, last.record);
    }
  }
  const dead = first.view.members.filter((member) => !names.has(member));
  const lost = living.filter((process) => !first.view.ranks.has(process.id)).map((process) => process.id);
  if (dead.length > 0)
    violate(found, `the last view of ${group.name} names ${dead.join(', ')}, not there`, first.record);
  if (lost.length > 0) violate(found, `the last view of ${group.name} lacks ${lost.join(', ')}`, first.record);
}

/** LIVE-DEL: a correct member delivers each of its own accepted multicasts. */
export function liveDelivery(found: Finding, history: History): void {
  for (const { process, group, membership, sends, sendsOfOldMemberships } of tracksIn(history)) {
    if (!process.correct || membership === null) continue;
    for (const { id, stay, current, failed, own, send, transmission } of sends.slice(sendsOfOldMemberships)) {
      // the multicasts of a joiner that waits for its state may be a part of that state
      const inState = stay === null ? transmission && !current && group.replicated : stay.covered || stay.patched;
      if (failed || inState) continue;
      found.held += 1;
      if (own === null) violate(found, `${process.id} never delivers its own ${id}`, send, transmission);
    }
  }
}
