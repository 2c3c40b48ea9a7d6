/**
 * The search: every course of faults up to a bound, shortest first.
 *
 * A course begins with a cold boot of one or more machines, under any cut. Each fault then strikes when the world is
 * calm. A *hasty* fault strikes earlier: at once, or after any round in which a node has changed. From every world that
 * is reached, the search also heals the network and starts a majority, or all; that costs no fault.
 *
 * A world is left out if one with the same summary was reached with no more faults, crashes and haste. A run ends
 * when it comes to rest in such a world.
 */
import { createHash } from 'node:crypto';
import { majorityOf } from '../../../../lib/membership/quorum.js';
import { copyData } from '../copy.js';
import type { Violation } from '../judge.js';
import { playCourse } from './course.js';
import { type Cuts, type Fault, allFaults, heal, isPossible, kills } from './faults.js';
import { sketch, summarize } from './summary.js';
import { type Step, type Trial, begin, createTrial, settle } from './trial.js';
import type { Setup } from './world.js';

/** What a course may have. Crashes and hasty faults count among the faults. */
export interface Bound {
  readonly faults: number;
  readonly crashes: number;
  readonly hasty: number;
  readonly cuts: Cuts;
  /** True if the only cold boot is that of all machines on a whole network. */
  readonly isBootWhole: boolean;
}

export interface Counterexample {
  readonly course: readonly Step[];
  readonly violation: Violation;
}

export interface Found {
  /** Worlds with different summaries. */
  states: number;
  /** Faults that were played until the world was calm. */
  runs: number;
  /** Faults in the longest course so far. */
  depth: number;
  /** Worlds whose faults have yet to be tried. */
  frontier: number;
  /** True if the last fault has led to no new world: then no longer course does. */
  isClosed: boolean;
  /** By known limit: how many runs it has excused, and the first. */
  readonly excused: Map<string, { runs: number; readonly course: readonly Step[] }>;
  readonly counterexamples: Counterexample[];
}

/** A world that was reached. It is played again when its turn comes, so that the frontier takes little memory. */
interface Reached {
  readonly course: readonly Step[];
  readonly key: string;
  readonly hasty: number;
  readonly crashes: number;
}

type Used = Pick<Reached, 'hasty' | 'crashes'>;
/** By summary, what the courses to it have used. */
type Ways = Map<string, Used[]>;

interface Search {
  readonly setup: Setup;
  readonly bound: Bound;
  readonly faults: readonly Fault[];
  readonly found: Found;
  /** All worlds that were reached, and those of them that were calm. */
  readonly seen: Ways;
  readonly calm: Ways;
  next: Reached[];
}

/** Searches until the bound, or until `goesOn` says no. */
export function search(setup: Setup, bound: Bound, goesOn: (found: Found) => boolean): Found {
  const found: Found = {
    states: 0,
    runs: 0,
    depth: 0,
    frontier: 0,
    isClosed: true,
    excused: new Map(),
    counterexamples: [],
  };
  const faults = allFaults(setup.machines, bound.cuts);
  const s: Search = { setup, bound, faults, found, seen: new Map(), calm: new Map(), next: [] };
  for (const boot of coldBoots(faults, bound)) follow(s, createTrial(setup), { course: [], hasty: 0 }, boot);
  while (s.next.length > 0) {
    const level = s.next;
    s.next = [];
    found.depth += 1;
    for (const [done, reached] of level.entries()) {
      found.frontier = level.length - done + s.next.length;
      if (!goesOn(found)) return found;
      expand(s, reached);
    }
  }
  found.frontier = 0;
  return found;
}

/** The first machines start at once. Any others would do the same, since the cuts treat all machines alike. */
function coldBoots(faults: readonly Fault[], { isBootWhole }: Bound): Fault[][] {
  const starts = faults.filter(({ kind }) => kind === 'start');
  if (isBootWhole) return [starts];
  const cuts = faults.filter(({ kind }) => kind === 'cut');
  return cuts.flatMap((cut) => starts.map((_, last) => [...(cut === heal ? [] : [cut]), ...starts.slice(0, last + 1)]));
}

function expand(s: Search, reached: Reached): void {
  const trial = playCourse(s.setup, reached.course);
  if (keyOf(trial, sketch(trial.world)) !== reached.key) throw new Error('a copy of a world has gone another way');
  const mayStrike = (fault: Fault): boolean =>
    isPossible(trial.world, fault) && (!kills(fault) || trial.kills < s.bound.crashes);
  for (const fault of s.faults.filter(mayStrike)) follow(s, copyData(trial), reached, [fault]);
}

/** What it takes for a majority to run on a whole network, and for all machines. */
function curesOf({ faults, setup }: Search, { world }: Trial): Fault[][] {
  const down = faults.filter((fault) => fault.kind === 'start' && isPossible(world, fault));
  const missing = Math.max(0, majorityOf(setup.machines) - (setup.machines - down.length));
  return [...new Set([missing, down.length])]
    .map((starts) => [...(world.cut === 0 ? [] : [heal]), ...down.slice(0, starts)])
    .filter((cure) => cure.length > 0);
}

/** Plays faults that strike together, and notes the worlds that follow. */
function follow(s: Search, trial: Trial, from: Pick<Reached, 'course' | 'hasty'>, faults: readonly Fault[]): void {
  const { course, hasty } = from;
  const struckAt = trial.world.now;
  const onChange = (parts: readonly string[]): void =>
    reach(s, trial, parts, [...course, ...stepsOf(faults, trial.world.now - struckAt)], hasty + 1);
  const whole = runOut(s, trial, from, faults, hasty < s.bound.hasty ? onChange : undefined);
  if (whole !== null) reach(s, trial, sketch(trial.world), whole, hasty);
}

/** Plays faults that strike together. Returns the whole course if it ends in a calm world that may be new. */
function runOut(
  s: Search,
  trial: Trial,
  { course: before, hasty }: Pick<Reached, 'course' | 'hasty'>,
  faults: readonly Fault[],
  onChange?: (parts: readonly string[]) => void,
): readonly Step[] | null {
  const { found } = s;
  const isKnown = (parts: readonly string[]): boolean =>
    isCovered(s.calm, keyOf(trial, parts), { hasty, crashes: trial.kills });
  for (const fault of faults) begin(trial, fault);
  settle(trial, faults.at(-1)!, { onChange, isKnown });
  found.runs += 1;
  const course = [...before, ...stepsOf(faults, null)];
  const limit = trial.waitsBy;
  if (trial.violation !== null) found.counterexamples.push({ course, violation: trial.violation });
  else if (limit !== null) {
    const excused = found.excused.get(limit) ?? { runs: 0, course };
    excused.runs += 1;
    found.excused.set(limit, excused);
  }
  return trial.violation === null && trial.calmAt === trial.world.now ? course : null;
}

function stepsOf(faults: readonly Fault[], millis: number | null): Step[] {
  return faults.map((fault, at) => ({ fault, millis: at === faults.length - 1 ? millis : 0 }));
}

/** Notes a world. If it is new, it is cured at once, and its faults are tried later. */
function reach(s: Search, trial: Trial, parts: readonly string[], course: readonly Step[], hasty: number): void {
  const reached = { course, key: keyOf(trial, parts), hasty, crashes: trial.kills };
  if (course.at(-1)?.millis === null) cover(s.calm, reached.key, reached);
  if (!cover(s.seen, reached.key, reached)) return;
  s.found.states = s.seen.size;
  for (const cure of curesOf(s, trial)) runOut(s, copyData(trial), reached, cure);
  if (s.found.depth < s.bound.faults) s.next.push(reached);
  else s.found.isClosed = false;
}

function isCovered(ways: Ways, key: string, { hasty, crashes }: Used): boolean {
  return ways.get(key)?.some((way) => way.hasty <= hasty && way.crashes <= crashes) === true;
}

/** Adds a way to a world. False if there is one that has used no more. */
function cover(ways: Ways, key: string, { hasty, crashes }: Used): boolean {
  if (isCovered(ways, key, { hasty, crashes })) return false;
  ways.set(key, [...(ways.get(key) ?? []), { hasty, crashes }]);
  return true;
}

function keyOf({ world }: Trial, parts: readonly string[]): string {
  return createHash('md5').update(summarize(world, parts)).digest('base64');
}
