/** A trial: a world in which a course of faults is played, with all promises checked on the way. */
import type { Violation } from '../judge.js';
import { type Fault, kills, strike } from './faults.js';
import { type Past, excuseForWait } from './limits.js';
import {
  findFork,
  findMinority,
  findTwoQuorums,
  haveQuorum,
  haveWritten,
  majorities,
  violationBy,
} from './promises.js';
import { sketch } from './summary.js';
import { type Machine, type Setup, type World, createWorld, playRound, timeout, tryWrite } from './world.js';

/** A fault, and for how many milliseconds the world runs after it. Null: until it is calm. */
export interface Step {
  readonly fault: Fault;
  readonly millis: number | null;
}

export interface Trial extends Past {
  /** When the world was last found calm. */
  calmAt: number;
  /** So many confirmed writes have been judged. */
  judged: number;
  violation: Violation | null;
  /** The known limit by which a majority waits, when the world was last calm. */
  waitsBy: string | null;
}

/** A world is calm when no sketch has changed for so long. That is longer than every ordinary wait of a node. */
const calmAfter = 3.5 * timeout;
/** `wait` outlasts the longest waits too, which take ten timeouts. */
const longWait = 12 * timeout;
/** A world that never gets calm, as with a node that is let in and excluded again and again, counts as calm then. */
const restlessMax = 30 * timeout;
/** A majority has to go on within this time from the calm. */
const resumesWithin = 15 * timeout;
const pollEvery = timeout / 4;

export function createTrial(setup: Setup): Trial {
  const world = createWorld(setup);
  return {
    world,
    kills: 0,
    waitsBy: null,
    wasHasty: false,
    calmAt: 0,
    judged: 0,
    violation: null,
  };
}

/** Lets a fault happen. Every program then tries a write, so that one is under way. */
export function begin(trial: Trial, fault: Fault): void {
  guarded(trial, () => {
    trial.wasHasty ||= trial.world.now !== trial.calmAt;
    if (kills(fault)) trial.kills += 1;
    trial.waitsBy = null;
    strike(trial.world, fault);
    tryWrites(trial.world);
    judgeWrites(trial);
  });
}

/** Plays one step of a course. */
export function play(trial: Trial, { fault, millis }: Step): void {
  begin(trial, fault);
  if (millis === null) return settle(trial, fault);
  guarded(trial, () => run(trial, millis));
}

/** What a search wants to know of a run. */
export interface Observer {
  /** Gets each sketch that differs from the one before, after every round. */
  readonly onChange?: ((parts: readonly string[]) => void) | undefined;
  /** True if a world with this sketch has been calm and judged before. The run ends there. */
  readonly isKnown?: (parts: readonly string[]) => boolean;
}

/** Runs until the world is calm, and judges it. */
export function settle(trial: Trial, fault: Fault, { onChange, isKnown }: Observer = {}): void {
  const { world } = trial;
  const from = world.now;
  let changedAt = from + (fault.kind === 'wait' ? longWait - calmAfter : 0);
  const onRound = onChange && watchChanges(world, onChange);
  const look = watchChanges(world, () => (changedAt = Math.max(changedAt, world.now)));
  guarded(trial, () => {
    onRound?.();
    look();
    while (trial.violation === null && world.now < Math.min(changedAt + calmAfter, from + restlessMax)) {
      run(trial, pollEvery, onRound);
      const parts = look();
      if (world.now === changedAt + pollEvery && isKnown?.(parts)) return;
    }
    if (trial.violation === null) judgeCalm(trial);
  });
}

/** A function that sketches the world, and tells if the sketch differs from its last one. */
function watchChanges(world: World, onChange: (parts: readonly string[]) => void): () => readonly string[] {
  let last: readonly string[] = [];
  return () => {
    const parts = sketch(world);
    if (parts.some((part, at) => part !== last[at])) onChange(parts);
    return (last = parts);
  };
}

function run(trial: Trial, millis: number, onRound?: () => void): void {
  const until = trial.world.now + millis;
  while (trial.violation === null && playRound(trial.world, until)) {
    judgeWrites(trial);
    if (trial.violation === null) onRound?.();
  }
}

function tryWrites(world: World): void {
  for (const machine of world.machines) tryWrite(world, machine);
}

function judgeWrites(trial: Trial): void {
  const { confirmed } = trial.world.writes;
  for (; trial.judged < confirmed.length; trial.judged += 1) {
    const fork = findFork(trial.world, confirmed[trial.judged]!);
    if (fork !== null) trial.violation ??= violationBy(fork);
  }
}

/** Has every program try to write until those have succeeded that must. */
function judgeCalm(trial: Trial): void {
  const { world } = trial;
  const [since, until] = [world.writes.sent + 1, world.now + resumesWithin];
  let waits: readonly (string | null)[];
  do {
    tryWrites(world);
    run(trial, pollEvery);
    trial.violation ??= findMinority(world, since);
    trial.violation ??= findTwoQuorums(world);
    waits = findStuck(world, since).map((majority) => excuseForWait(trial, majority));
  } while (trial.violation === null && waits.includes(null) && world.now < until);
  if (waits.includes(null))
    trial.violation ??= { property: 'RESUMES', detail: 'a majority can talk, and does not go on' };
  else trial.waitsBy = waits[0] ?? null;
  trial.calmAt = world.now;
}

/**
 * RESUMES: the majorities that wait. On a whole network, all that run have to write. Beside a partition, one majority
 * has to. If one has the quorum, the others are not asked.
 */
function findStuck(world: World, since: number): readonly (readonly Machine[])[] {
  const able = majorities(world).slice(world.cut === 0 ? -1 : 0);
  if (able.some((some) => haveWritten(some, since))) return [];
  return able.some(haveQuorum) ? able.filter(haveQuorum) : able;
}

/** A core that throws has a bug. */
function guarded(trial: Trial, act: () => void): void {
  try {
    act();
  } catch (error) {
    trial.violation ??= { property: 'CORE', detail: error instanceof Error ? String(error.stack) : String(error) };
  }
}
