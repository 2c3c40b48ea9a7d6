/** Applies the steps of a program to its processes, and tells the ledger. */
import { dispatch } from 'nact';
import {
  ask,
  flush,
  groupRef,
  leave,
  leaveDomain,
  multicast,
  read,
  type View,
  views,
} from '../../../../actors/index.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { cutOnly } from '../../../harness/simulated-faults.js';
import { mayDie, mayLeave, mayStandStill } from './guard.js';
import type { Said } from './ledger.js';
import { areApart, isInDomain, isInView, isLeftBehind, type Incarnation, type Log, hasOffered } from './incarnation.js';
import type { Deed, Part, Saying, Step } from './program.js';
import { machinesOf, reach, reachMoment, spawnLog, startAgain, startNew, type Stage } from './stage.js';

/** Limit for `leaveDomain`, in simulated milliseconds: its own limit of ten seconds, and time to close. */
export const leaveWithin = 11_000;
/** No node is excluded for a shorter pause, in milliseconds. */
const shortStall = 700;
/** No node takes a shorter pause for a stall, in milliseconds. */
const unnoticedStall = 350;

/** Waits until a step is due, and runs it. */
export async function doStep(stage: Stage, step: Step): Promise<void> {
  const { when } = step;
  const { newcomers } = stage;
  if (typeof when === 'number') await reach(stage, () => false, when);
  if (step.do === 'start' || step.do === 'start again' || step.who !== 'newcomers') {
    if (typeof when !== 'number') await reachMoment(stage, when, newcomers);
    if (step.do === 'start') startNew(stage, step.count);
    else if (step.do === 'start again') startAgain(stage);
    else perform(stage, step, playerOf(stage, step.who));
    return;
  }
  for (const left = new Set(newcomers); left.size > 0;) {
    const next = typeof when === 'number' ? [...left] : await reachMoment(stage, when, [...left]);
    if (next.length === 0) return;
    for (const incarnation of next) {
      left.delete(incarnation);
      perform(stage, step, incarnation);
    }
  }
}

/** The incarnation that plays a part other than that of the newcomers. */
function playerOf({ incarnations, newcomers }: Stage, part: Part): Incarnation | undefined {
  const others = incarnations.filter((incarnation) => incarnation.phase === 'up' && !newcomers.includes(incarnation));
  return part === 'oldest' ? others[0] : part === 'second' ? others[1] : others.at(-1);
}

function perform(stage: Stage, deed: Deed, incarnation: Incarnation | undefined): void {
  if (incarnation?.phase !== 'up' || incarnation.isStill) return;
  stage.ledger.look();
  const { log } = incarnation;
  switch (deed.do) {
    case 'crash':
      return crash(stage, incarnation);
    case 'stall':
      return standStill(stage, incarnation, deed.millis, deed.says);
    case 'leave':
      return goAway(stage, incarnation);
    case 'say':
      return say(stage, incarnation, deed.how);
    case 'cut':
      return cutOff(stage, incarnation, deed.way);
    case 'heal':
      return heal(stage, deed.millis);
    case 'read':
      if (log) void read(log, (state) => state.length).catch(() => undefined);
      return;
    case 'flush':
      if (log) void flush(log).catch(() => undefined);
      return;
    case 'leave group':
      return leaveLog(stage, incarnation);
    case 'join group':
      incarnation.log ??= spawnLog(incarnation.node.system);
      return;
  }
}

function setCuts(stage: Stage, cuts: Stage['cuts']): void {
  stage.ledger.doubtDispatches();
  stage.cuts = cuts;
  cutOnly(stage.domain, cuts);
}

function cutOff(stage: Stage, { name }: Incarnation, way: Extract<Deed, { do: 'cut' }>['way']): void {
  const others = machinesOf(stage.program).filter((other) => other !== name);
  const outgoing = way === 'in' ? [] : others.map((other) => [name, other] as const);
  const incoming = way === 'out' ? [] : others.map((other) => [other, name] as const);
  setCuts(stage, [...outgoing, ...incoming]);
}

/** Ends the partition, for good or for so many milliseconds. */
export function heal(stage: Stage, millis?: number): void {
  const { cuts, domain, alarms } = stage;
  if (cuts.length === 0) return;
  setCuts(stage, []);
  if (millis !== undefined) alarms.add({ at: domain.now + millis, ring: () => setCuts(stage, cuts) });
}

function crash(stage: Stage, incarnation: Incarnation): void {
  if (mayDie(incarnation, stage.incarnations, stage.program, stage.domain.now)) kill(stage, incarnation);
}

/** Ends a process without a leave. */
export function kill(stage: Stage, incarnation: Incarnation): void {
  const { domain, ledger } = stage;
  ledger.interrupt(incarnation);
  incarnation.phase = 'dead';
  stage.lastDeathAt = incarnation.endedAt = domain.now;
  domain.crash(incarnation.node);
}

function standStill(stage: Stage, incarnation: Incarnation, millis: number, says: boolean): void {
  const { domain, alarms, lastDeathAt, program } = stage;
  if (!mayStandStill(lastDeathAt, program, domain.now)) return;
  incarnation.isStill = true;
  domain.pause(incarnation.node);
  alarms.add({
    at: domain.now + millis,
    ring() {
      if (millis >= shortStall) incarnation.stoodStillAt = domain.now;
      if (millis >= shortStall || (millis >= unnoticedStall && hasOffered(incarnation)))
        incarnation.dozedAt = domain.now;
      // before anything else happens, as at the end of a long computation
      if (says && incarnation.phase === 'up') say(stage, incarnation, 'dispatch');
      goOn(stage, incarnation);
    },
  });
}

function goOn({ domain }: Stage, incarnation: Incarnation): void {
  incarnation.isStill = false;
  if (incarnation.phase === 'up') domain.resume(incarnation.node);
}

/** Ends all pauses, and each moment of contact. */
export function endStalls({ alarms }: Stage): void {
  for (const alarm of alarms) alarm.ring();
  alarms.clear();
}

/** Returns a function that tells whether the process has logged a matching warning since this call. */
function warningsOf({ domain }: Stage, { name }: Incarnation): (pattern: string) => boolean {
  const logged = domain.log.length;
  return (pattern) => domain.log.slice(logged).some((line) => new RegExp(` ${name} warn ${pattern}`).test(line));
}

/** True if the process has last said that it has no quorum. */
function lacksQuorum({ domain }: Stage, { name }: Incarnation): boolean {
  const news = new RegExp(` ${name} ((warn|info) (not )?in touch with a quorum|info .* opens domain)`);
  return domain.log.findLast((line) => news.test(line))?.includes('not in touch') === true;
}

/** Tells the ledger of the dispatches that a node has dropped, with a warning, as it left its domain. */
function noteDropped(stage: Stage, incarnation: Incarnation, hasWarned: (pattern: string) => boolean): void {
  const { domain, ledger } = stage;
  const hasStalled = domain.now - incarnation.stoodStillAt < leaveWithin;
  // a node that is cut off, or that a cut or a stall has excluded, cannot pass its dispatches on, and says so
  if (hasWarned('multicasts .* failed: .* did not hear'))
    ledger.giveUp(
      ledger.openOf(incarnation).filter(({ hasMetCut, as }) => hasMetCut || (hasStalled && as === incarnation.node.id)),
    );
  // crashes and leaves can cut it off from a quorum too
  if (lacksQuorum(stage, incarnation) && hasWarned('.*multicasts .* (failed: left the domain|were never sent)'))
    ledger.giveUp(ledger.openOf(incarnation));
}

function goAway(stage: Stage, incarnation: Incarnation): void {
  const { domain, ledger, leaving } = stage;
  if (!mayLeave(incarnation, stage.incarnations, stage.program)) return;
  const successors = successorsOf(stage, incarnation);
  incarnation.phase = 'leaving';
  leaving.set(incarnation, domain.now + leaveWithin);
  const [cuts, hasWarned] = [stage.cuts, warningsOf(stage, incarnation)];
  void leaveDomain(incarnation.node.system).then(() => {
    incarnation.phase = 'left';
    incarnation.endedAt = domain.now;
    leaving.delete(incarnation);
    const wasCut = cuts.length > 0 || stage.cuts !== cuts;
    noteDropped(stage, incarnation, hasWarned);
    if (wasCut && hasWarned('.*(without the consent|multicasts .* failed: )')) ledger.abandon(incarnation);
    else ledger.bequeath(incarnation, successors(), domain.now);
  });
}

function leaveLog(stage: Stage, incarnation: Incarnation): void {
  const { log } = incarnation;
  if (!log) return;
  const successors = successorsOf(stage, incarnation);
  incarnation.log = undefined;
  const { domain, ledger } = stage;
  const [open, hasWarned] = [ledger.openOf(incarnation), warningsOf(stage, incarnation)];
  const { id } = incarnation.node;
  void leave(log).then(() => {
    // the test kit also resolves a leave that a crash has cut short
    if (incarnation.phase === 'dead') return;
    if (hasWarned('multicasts .* failed: left before it was in') && !isInDomain(incarnation))
      ledger.giveUp(open.filter(({ hasMetCut }) => hasMetCut));
    // the leave of the domain ends that of the group too
    if (incarnation.phase !== 'up') noteDropped(stage, incarnation, hasWarned);
    // a member that has left does not come back after a stall's exclusion, so it cannot repeat its dispatches
    else if (domain.now - incarnation.stoodStillAt < leaveWithin && hasWarned('multicasts .* failed: .* did not hear'))
      ledger.doubtDispatches(open.filter(({ as }) => as === id));
    ledger.bequeath(incarnation, successors(), domain.now);
  });
}

/**
 * Returns a function that gives the members which keep the messages of a leaving one. Call it after the leave, as they
 * may have left meanwhile.
 */
function successorsOf({ domain, incarnations }: Stage, incarnation: Incarnation): () => readonly Incarnation[] {
  const members = incarnations.filter(
    (other) => other !== incarnation && other.phase === 'up' && other.log && isInView(other),
  );
  // a member of another history, or one that the group has left behind, counts once it has come into the leaver's view
  const view = hostOf(incarnation.node.system).members.get('log')?.stream.view;
  const apart = new Set(members.filter((member) => areApart(member, incarnation) || isLeftBehind(member, view)));
  const { id } = incarnation.node;
  let last: View | undefined;
  if (incarnation.log)
    views(incarnation.log).subscribe((view) => {
      last = view;
      const ids = new Set(view.members.map((member) => member.id));
      for (const member of apart) if (ids.has(id) && ids.has(member.node.id)) apart.delete(member);
    });
  const logs = new Map(members.map((member) => [member, member.log]));
  return () =>
    members
      .filter((member) => member.log === logs.get(member) && !apart.has(member) && !isLeftBehind(member, last))
      .filter((member) => !excludedWith(domain, id).includes(member.node.id));
}

/** The ids of the members that the group has excluded in the view of this member's latest leave, which it never sees. */
function excludedWith({ trace }: Stage['domain'], leaver: string): string[] {
  const departures = trace.flatMap((one) => (one.e === 'view' && one.g === 'log' ? [one.left] : []));
  const left = departures.findLast((all) => all.some(([id, cause]) => id === leaver && cause === 'left')) ?? [];
  return left.flatMap(([id, cause]) => (cause === 'left' ? [] : id));
}

function say(stage: Stage, incarnation: Incarnation, how: Saying): void {
  const { log } = incarnation;
  if (!log) return;
  incarnation.count += 1;
  const said = stage.ledger.say(`${incarnation.label}.${incarnation.count}`, how, incarnation, stage.cuts.length > 0);
  if (how === 'dispatch') return dispatch(log, said.id);
  acknowledgement(incarnation, log, said).then(
    () => stage.ledger.acknowledge(said),
    () => undefined,
  );
}

function acknowledgement({ node }: Incarnation, log: Log, { id, how }: Said): Promise<unknown> {
  if (how === 'stable') return multicast(log, id).stable;
  if (how === 'uniform') return multicast(log, id, { uniform: true }).delivered;
  if (how === 'barrier') return multicast(log, id, { order: 'barrier' }).delivered;
  if (how === 'ask') return ask(log, id, { replies: 'one', uniform: true });
  return multicast(groupRef<string>(node.system, 'log'), id).delivered;
}
