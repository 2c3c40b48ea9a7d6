/** Applies the steps of a program to its processes, and tells the ledger. */
import { dispatch } from 'nact';
import { ask, flush, groupRef, leave, leaveDomain, multicast, read } from 'nact-groups';
import { mayDie, mayLeave, mayStandStill } from './guard.js';
import type { Said } from './ledger.js';
import { isInView, type Life, type Log, hasOffered } from './life.js';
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
    for (const life of next) {
      left.delete(life);
      perform(stage, step, life);
    }
  }
}

/** The life that plays a part other than that of the newcomers. */
function playerOf({ lives, newcomers }: Stage, part: Part): Life | undefined {
  const others = lives.filter((life) => life.phase === 'up' && !newcomers.includes(life));
  return part === 'oldest' ? others[0] : part === 'second' ? others[1] : others.at(-1);
}

function perform(stage: Stage, deed: Deed, life: Life | undefined): void {
  if (life?.phase !== 'up' || life.isStill) return;
  stage.ledger.look(stage.domain.now);
  const { log } = life;
  switch (deed.do) {
    case 'crash':
      return crash(stage, life);
    case 'stall':
      return standStill(stage, life, deed.millis, deed.says);
    case 'leave':
      return goAway(stage, life);
    case 'say':
      return say(stage, life, deed.how);
    case 'cut':
      return cutOff(stage, life, deed.way);
    case 'heal':
      return heal(stage, deed.millis);
    case 'read':
      if (log) void read(log, (state) => state.length).catch(() => undefined);
      return;
    case 'flush':
      if (log) void flush(log).catch(() => undefined);
      return;
    case 'leave group':
      return leaveLog(stage, life);
    case 'join group':
      life.log ??= spawnLog(life.node.system);
      return;
  }
}

function setCuts(stage: Stage, cuts: Stage['cuts']): void {
  stage.ledger.doubtDispatches();
  stage.cuts = cuts;
  stage.domain.simulation.cutOnly(cuts);
}

function cutOff(stage: Stage, { name }: Life, way: Extract<Deed, { do: 'cut' }>['way']): void {
  const others = machinesOf(stage.program).filter((other) => other !== name);
  const outgoing = way === 'in' ? [] : others.map((other) => [name, other] as const);
  const incoming = way === 'out' ? [] : others.map((other) => [other, name] as const);
  setCuts(stage, [...outgoing, ...incoming]);
}

/** Ends the cut, for good or for so many milliseconds. */
export function heal(stage: Stage, millis?: number): void {
  const { cuts, domain, alarms } = stage;
  if (cuts.length === 0) return;
  setCuts(stage, []);
  if (millis !== undefined) alarms.add({ at: domain.now + millis, ring: () => setCuts(stage, cuts) });
}

function crash(stage: Stage, life: Life): void {
  const { domain, ledger, lives, program } = stage;
  if (!mayDie(life, lives, program, domain.now)) return;
  ledger.interrupt(life);
  life.phase = 'dead';
  stage.lastDeathAt = life.endedAt = domain.now;
  domain.crash(life.node);
}

function standStill(stage: Stage, life: Life, millis: number, says: boolean): void {
  const { domain, ledger, alarms, lastDeathAt, program } = stage;
  if (!mayStandStill(lastDeathAt, program, domain.now)) return;
  life.isStill = true;
  if (millis >= shortStall) ledger.interrupt(life);
  domain.pause(life.node);
  alarms.add({
    at: domain.now + millis,
    ring() {
      if (millis >= shortStall) life.stoodStillAt = domain.now;
      if (millis >= shortStall || (millis >= unnoticedStall && hasOffered(life))) life.dozedAt = domain.now;
      // before anything else happens, as at the end of a long computation
      if (says && life.phase === 'up') say(stage, life, 'dispatch');
      goOn(stage, life);
    },
  });
}

function goOn({ domain }: Stage, life: Life): void {
  life.isStill = false;
  if (life.phase === 'up') domain.resume(life.node);
}

/** Ends all pauses, and each moment of contact. */
export function endStalls({ alarms }: Stage): void {
  for (const alarm of alarms) alarm.ring();
  alarms.clear();
}

function goAway(stage: Stage, life: Life): void {
  const { domain, ledger, leaving } = stage;
  if (!mayLeave(life, stage.lives, stage.program)) return;
  const heirs = heirsOf(stage, life);
  life.phase = 'leaving';
  leaving.set(life, domain.now + leaveWithin);
  void leaveDomain(life.node.system).then(() => {
    life.phase = 'left';
    life.endedAt = domain.now;
    leaving.delete(life);
    ledger.bequeath(life, heirs(), domain.now);
  });
}

function leaveLog(stage: Stage, life: Life): void {
  const { log } = life;
  if (!log) return;
  life.log = undefined;
  const heirs = heirsOf(stage, life);
  void leave(log).then(() => stage.ledger.bequeath(life, heirs(), stage.domain.now));
}

/**
 * Returns a function that gives the members which keep the messages of a leaving one. Call it after the leave, as they
 * may have left meanwhile.
 */
function heirsOf({ lives }: Stage, life: Life): () => readonly Life[] {
  const members = lives.filter((other) => other !== life && other.phase === 'up' && other.log && isInView(other));
  const logs = new Map(members.map((member) => [member, member.log]));
  return () => members.filter((member) => member.log === logs.get(member));
}

function say(stage: Stage, life: Life, how: Saying): void {
  const { log } = life;
  if (!log) return;
  life.count += 1;
  const said = stage.ledger.say(`${life.label}.${life.count}`, how, life);
  if (how === 'dispatch') return dispatch(log, said.id);
  acknowledgement(life, log, said).then(
    () => stage.ledger.acknowledge(said, stage.domain.now),
    () => (said.isRefused = true),
  );
}

function acknowledgement({ node }: Life, log: Log, { id, how }: Said): Promise<unknown> {
  if (how === 'stable') return multicast(log, id).stable;
  if (how === 'uniform') return multicast(log, id, { uniform: true }).delivered;
  if (how === 'barrier') return multicast(log, id, { order: 'barrier' }).delivered;
  if (how === 'ask') return ask(log, id, { replies: 'one', uniform: true });
  return multicast(groupRef<string>(node.system, 'log'), id).delivered;
}
