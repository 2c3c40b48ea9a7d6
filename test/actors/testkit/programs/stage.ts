/** The stage of a program: a simulated domain, its processes, and its time. */
import type { Ref } from 'nact';
import { spawnReplicated, type Context } from '../../../../actors/index.js';
import { testDomain, type TestDomain } from '../../../../actors/testkit/index.js';
import { Ledger } from './ledger.js';
import { createIncarnation, type Incarnation, type Log } from './incarnation.js';
import { hasReached } from './moments.js';
import type { Moment, Program } from './program.js';

/** The state of a program that is being played. */
export interface Stage {
  readonly program: Program;
  readonly domain: TestDomain<Log>;
  /** All incarnations so far, in the order in which they began. */
  readonly incarnations: Incarnation[];
  readonly ledger: Ledger;
  /** Leaves that have not ended, with their time limits. */
  readonly leaving: Map<Incarnation, number>;
  /** The times at which paused processes continue. */
  readonly alarms: Set<{ readonly at: number; readonly ring: () => void }>;
  /** The processes that started last. */
  newcomers: readonly Incarnation[];
  lastDeathAt: number;
  /** The moments for which a step has waited in vain. */
  readonly missed: Moment[];
  /** The directions that carry nothing. */
  cuts: readonly (readonly [from: string, to: string])[];
}

/** Most processes at a time. */
const livingMax = 10;
/** Limit for waiting for a moment, in milliseconds. */
const momentWithin = 3000;
/** Tolerance for times, which are sums of fractions. */
const clockGrain = 0.001;

/** An empty domain. */
export async function openStage(program: Program): Promise<Stage> {
  const { seed, quorum, voters } = program;
  const groups = voters === undefined ? { quorum } : { voters };
  const domain = await testDomain({ seed, nodes: [], groups, spawn: spawnLog });
  domain.simulation.preemption = 1 / 16;
  const incarnations: Incarnation[] = [];
  return {
    program,
    domain,
    incarnations,
    ledger: new Ledger(incarnations),
    leaving: new Map(),
    alarms: new Set(),
    newcomers: [],
    lastDeathAt: -Infinity,
    missed: [],
    cuts: [],
  };
}

/** Spawns a process's member of the group. */
export function spawnLog(system: Ref<unknown>): Log {
  const append = (state: readonly string[], id: string, ctx: Context<string, string>): readonly string[] => {
    ctx.reply(id);
    return [...state, id];
  };
  // also keep messages that are sent while most of the domain is unreachable
  return spawnReplicated(system, append, 'log', { initialState: [] as readonly string[], whileWedged: 'queue' });
}

/** True if an incarnation has not ended. */
export function isThere({ phase }: Incarnation): boolean {
  return phase === 'up' || phase === 'leaving';
}

/** The names of the machines; none without `voters`. */
export function machinesOf({ voters = 0 }: Program): string[] {
  return [...'abcdefghij'].slice(0, voters);
}

/** Starts new processes, as far as there is room. With `voters` there is room on the machines that have none. */
export function startNew(stage: Stage, count: number): void {
  if (stage.program.voters !== undefined) {
    const free = machinesOf(stage.program).filter(
      (name) => !stage.incarnations.some((incarnation) => incarnation.name === name && isThere(incarnation)),
    );
    if (free.length > 0) stage.newcomers = free.slice(0, count).map((name) => begin(stage, name));
    return;
  }
  const room = livingMax - stage.incarnations.filter(isThere).length;
  if (room > 0) stage.newcomers = Array.from({ length: Math.min(room, count) }, () => begin(stage, newName(stage)));
}

/** Starts the process again that ended last, or a new one. */
export function startAgain(stage: Stage): void {
  const gone = stage.incarnations.findLast((incarnation) => !isThere(incarnation))?.name;
  const isBack = stage.incarnations.some((incarnation) => incarnation.name === gone && isThere(incarnation));
  if (gone === undefined || isBack) startNew(stage, 1);
  else stage.newcomers = [begin(stage, gone)];
}

/** The next name: a, b, and so on. */
function newName({ incarnations }: Stage): string {
  return String.fromCharCode('a'.charCodeAt(0) + new Set(incarnations.map(({ name }) => name)).size);
}

function begin({ incarnations, domain, program }: Stage, name: string): Incarnation {
  const number = incarnations.filter((incarnation) => incarnation.name === name).length + 1;
  const node = program.voters === undefined ? domain.start(name) : domain.startApart(name, name);
  const incarnation = createIncarnation(name, number, node);
  incarnations.push(incarnation);
  return incarnation;
}

/** Lets time pass until a condition holds or the limit is reached. Ends the pauses that are due. */
export async function reach({ domain, alarms }: Stage, holds: () => boolean, within: number): Promise<boolean> {
  const end = domain.now + within;
  while (!holds() && domain.now < end - clockGrain) {
    const next = Math.min(end, ...[...alarms].map(({ at }) => at));
    await domain.until(() => holds() || domain.now >= next - clockGrain, next - domain.now);
    for (const alarm of alarms) if (alarm.at <= domain.now + clockGrain && alarms.delete(alarm)) alarm.ring();
  }
  return holds();
}

/** Waits until at least one of these processes has reached a moment in its join. Returns those that have. */
export async function reachMoment(
  stage: Stage,
  moment: Moment,
  joiners: readonly Incarnation[],
): Promise<readonly Incarnation[]> {
  const othersOf = (incarnation: Incarnation) =>
    stage.incarnations.filter((other) => other !== incarnation && other.phase === 'up');
  const there = (): Incarnation[] =>
    joiners.filter(
      (incarnation) => incarnation.phase === 'up' && hasReached(moment, incarnation, othersOf(incarnation)),
    );
  await reach(stage, () => there().length > 0 || joiners.every(({ phase }) => phase !== 'up'), momentWithin);
  if (there().length === 0) stage.missed.push(moment);
  return there();
}
