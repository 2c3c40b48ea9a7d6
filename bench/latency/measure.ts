/**
 * Measures the latency of messages. Each round starts new processes and warms them up in the same way. At low load,
 * baseline and library take turns of less than a second, so that disturbances of the machine affect both.
 *
 * The time of a message ends when the last member other than its sender has it. Half load is half of the rate that the
 * same contender reached at full speed just before.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { MeasurementFailed } from '../crew.js';
import type { Effort } from '../plan.js';
import type { Remote } from '../remote.js';
import { runRounds } from '../rounds.js';
import { mean, merged, sum } from '../statistics.js';
import { type Track, untold } from '../track.js';
import type { Contender } from './contenders.js';
import { assemble } from './crew.js';
import type { Crew } from './crew.js';
import type { GroupsNode } from './groups-node.js';
import { latest } from './messages.js';
import type { Pace } from './pace.js';
import type { Sending } from './peer.js';

/** The load: single messages from time to time, or half of the possible rate. */
export const loads = ['low', 'half'] as const;
export type LoadChoice = (typeof loads)[number];

/** What to measure, and for how long. */
export interface LatencyPlan {
  /** Sizes of a message, in bytes. */
  readonly sizes: readonly number[];
  readonly loads: readonly LoadChoice[];
  /** The contenders, in order. */
  readonly contenders: readonly Contender[];
  readonly members: number;
  readonly rounds: number;
  /** Messages in a trial at low load. */
  readonly messages: number;
  /** Duration of a trial at half load and of a trial that asks; 0 skips asking. */
  readonly halfMillis: number;
  readonly askMillis: number;
  /** Messages of each contender before the measurement. */
  readonly warmUp: number;
}

/** The results of a trial, in microseconds. */
export interface Timing {
  /** Times of the messages, ascending. */
  readonly sorted: Float64Array;
  /** Times until the sender's own function, ascending; empty if the sender does not receive its own messages. */
  readonly own: Float64Array;
  /** Messages sent a second. */
  readonly perSecond: number;
  /** Share of the intended rate; below 1 if the sender was too slow. */
  readonly kept: number;
  readonly lost: number;
}

/** The results of asking. */
export interface AskTiming {
  readonly sorted: Float32Array;
  readonly perSecond: number;
}

/** The conditions of a trial. */
export interface LatencyKind {
  readonly bytes: number;
  readonly load: LoadChoice;
  readonly contender: Contender;
}

/** The asking member, either the one that sequences the total order or another one, and its questions at a time. */
export interface AskKind {
  readonly asker: 'oldest' | 'other';
  readonly atOnce: number;
}

/** The processes of a round. */
interface Crews {
  readonly raw: Crew;
  readonly groups: Crew;
}

/** All trials under the same conditions. */
export interface Course<K, T> {
  readonly kind: K;
  /** A trial runs in this many parts, in turn with other trials. */
  readonly parts: number;
  readonly run: (crews: Crews) => Promise<T>;
  /** Combines the parts. */
  readonly merge: (parts: readonly T[]) => T;
  /** By round; null where the measurement failed. */
  readonly trials: (T | null)[];
  readonly failures: string[];
}

/** The results of a run. */
export interface Measured {
  readonly latencies: readonly Course<LatencyKind, Timing>[];
  readonly asks: readonly Course<AskKind, AskTiming>[];
}

/** Turns of each contender in a round at low load. */
const turns = 5;
/** Time between messages at low load. */
const apart: Pace = { kind: 'apart', leastMillis: 5, mostMillis: 10 };
const warmUpPace: Pace = { kind: 'steady', perSecond: 10_000 };
/** Larger messages could not be sent at that pace. */
const warmUpBytesMax = 1024;
/** Size of questions and replies. */
const askBytes = 100;
/** Time without a message after which no more are expected. Raw never sends again, but the library does. */
const quietMillis = { raw: 300, groups: 5000 } as const;
/** Duration of a contender's trial at full speed. */
const rushMillis = 500;
const rawRush: Effort = {
  rounds: 1,
  warmUpMillis: 500,
  measuredMillis: 500,
  multicasts: null,
  sweepMillis: 100,
  sweepPasses: 1,
  windows: [16, 64, 256, 1024],
};

/** Number of parts of the plan if none fails, for the progress bar. */
export function latencyParts(plan: LatencyPlan): number {
  const { latencies, asks } = coursesOf(plan);
  return plan.rounds * turns * (latencies.length + asks.length);
}

/** Runs the plan. */
export async function measureLatency(plan: LatencyPlan, to: Track): Promise<Measured> {
  const { latencies, asks } = coursesOf(plan);
  for (let round = 1; round <= plan.rounds; round++) {
    to.tell(`round ${round} of ${plan.rounds}`);
    await runRound(plan, latencies, asks, to);
  }
  return { latencies, asks };
}

function coursesOf(plan: LatencyPlan): Measured {
  const kinds = plan.sizes.flatMap((bytes) =>
    plan.loads.flatMap((load) => plan.contenders.map((contender) => ({ bytes, load, contender }))),
  );
  return {
    latencies: kinds.map((kind) => latencyCourse(plan, kind)),
    asks: plan.askMillis > 0 ? askCourses(plan) : [],
  };
}

async function runRound(
  plan: LatencyPlan,
  latencies: readonly Course<LatencyKind, Timing>[],
  asks: readonly Course<AskKind, AskTiming>[],
  { tell, done }: Track,
): Promise<void> {
  const trials = [...latencies.map(trialOf), ...asks.map(trialOf)];
  const crews: Partial<Record<keyof Crews, Crew>> = {};
  try {
    crews.raw = await assemble('raw', plan.members);
    crews.groups = await assemble('groups', plan.members);
    const both = { raw: crews.raw, groups: crews.groups };
    for (const contender of plan.contenders) await warmUp(both, plan, contender);
    for (let turn = 0; turn < turns; turn++) {
      for (const trial of trials) {
        const failure = await trial.next(both);
        if (failure !== undefined) tell(failure);
        done();
      }
    }
  } catch (error) {
    for (const trial of trials) trial.fail(reasonOf(error));
  } finally {
    await Promise.all([crews.raw?.dismiss(), crews.groups?.dismiss()]);
  }
  for (const trial of trials) trial.end();
}

/** The trial of one round. */
function trialOf<K, T>({ parts, run, merge, trials, failures }: Course<K, T>) {
  const done: T[] = [];
  let failure: string | undefined;
  return {
    /** Runs the next part, if there is one and none has failed. Resolves with an error text if it fails. */
    async next(crews: Crews): Promise<string | undefined> {
      if (failure !== undefined || done.length === parts) return undefined;
      try {
        done.push(await run(crews));
      } catch (error) {
        failure = reasonOf(error);
      }
      return failure;
    },
    fail(why: string): void {
      failure ??= why;
    },
    end(): void {
      if (failure !== undefined) failures.push(failure);
      trials.push(failure === undefined ? merge(done) : null);
    },
  };
}

/** The reason of a failed measurement. Throws any other error. */
function reasonOf(error: unknown): string {
  if (!(error instanceof MeasurementFailed)) throw error;
  return error.message;
}

function crewOf({ order }: Contender): 'raw' | 'groups' {
  return order === 'raw' ? 'raw' : 'groups';
}

function latencyCourse(plan: LatencyPlan, kind: LatencyKind): Course<LatencyKind, Timing> {
  const { bytes, contender, load } = kind;
  const parts = load === 'low' ? turns : 1;
  const run = async (crews: Crews): Promise<Timing> => {
    const crew = crews[crewOf(contender)];
    if (load === 'low') {
      return timeMessages(crew, { contender, pace: apart, count: Math.ceil(plan.messages / turns), bytes });
    }
    const perSecond = (await highestRate(plan, kind, crew)) / 2;
    const count = Math.ceil((perSecond * plan.halfMillis) / 1000);
    return timeMessages(crew, { contender, pace: { kind: 'steady', perSecond }, count, bytes });
  };
  return { kind, parts, run, merge: mergeTimings, trials: [], failures: [] };
}

function mergeTimings(parts: readonly Timing[]): Timing {
  return {
    sorted: merged(parts.map(({ sorted }) => sorted)),
    own: merged(parts.map(({ own }) => own)),
    perSecond: mean(parts.map(({ perSecond }) => perSecond)),
    kept: mean(parts.map(({ kept }) => kept)),
    lost: sum(parts.map(({ lost }) => lost)),
  };
}

function askCourses({ members, askMillis }: LatencyPlan): Course<AskKind, AskTiming>[] {
  return (['oldest', 'other'] as const).flatMap((asker) =>
    [1, 10].map((atOnce) => ({
      kind: { asker, atOnce },
      parts: 1,
      run: ({ groups }: Crews) => timeAsks(groups, { asker, atOnce }, members, askMillis),
      merge: ([only]: readonly AskTiming[]) => only as AskTiming,
      trials: [],
      failures: [],
    })),
  );
}

/** Messages a second of a contender at full speed. Tries several windows for raw, which has no flow control. */
async function highestRate({ members }: LatencyPlan, { bytes, contender }: LatencyKind, crew: Crew): Promise<number> {
  if (contender.order !== 'raw') {
    const rate = await senderOf(crew, contender).call('rush', { contender, millis: rushMillis, bytes });
    // wait until the last messages are applied
    await sleep(quietMillis.raw);
    return rate;
  }
  const point = { bytes, values: 'bytes', senders: 'one', members } as const;
  const plan = { measurements: [{ point, contender: { kind: 'raw' } }], effort: rawRush, profiles: undefined } as const;
  const [result] = await runRounds(plan, untold);
  const rate = result?.outcomes[0]?.rate;
  if (rate === undefined) throw new MeasurementFailed(`raw at full speed: ${result?.failures.join('; ') ?? 'nothing'}`);
  return rate;
}

function senderOf({ nodes }: Crew, { sender }: Contender): Remote<GroupsNode> {
  const node = nodes[sender];
  if (!node) throw new MeasurementFailed(`no process ${sender}`);
  return node;
}

/**
 * Messages of each contender for the warm-up, at {@link warmUpPace}: enough for a third of a second, or for two
 * seconds.
 */
export function warmUpMessages(quick: boolean): number {
  return quick ? 3000 : 20_000;
}

/** Lets code be compiled and optimized at sender and receivers. */
async function warmUp(crews: Crews, { sizes, warmUp: count }: LatencyPlan, contender: Contender): Promise<void> {
  const bytes = Math.min(...sizes, warmUpBytesMax);
  await timeMessages(crews[crewOf(contender)], { contender, pace: warmUpPace, count, bytes });
}

let trials = 0;

async function timeMessages(crew: Crew, sending: Omit<Sending, 'trial'>): Promise<Timing> {
  const { contender, pace, count, bytes } = sending;
  const sender = senderOf(crew, contender);
  trials += 1;
  await Promise.all(crew.nodes.map((node) => node.call('expect', { trial: trials, count, bytes })));
  const millis = await sender.call('send', { ...sending, trial: trials });
  const patience = { count, quietMillis: quietMillis[crewOf(contender)] };
  const others = crew.nodes.filter((node) => node !== sender);
  const got = await Promise.all(others.map((node) => node.call('collect', patience)));
  const own = contender.order === 'raw' ? [] : [await sender.call('collect', patience)];
  const faults = sum([...got, ...own].map((each) => each.faults));
  const sorted = latest(got.map(({ micros }) => micros)).sort();
  const atSender = latest(own.map(({ micros }) => micros)).sort();
  const lost = count - Math.min(sorted.length, ...own.map(() => atSender.length));
  const isWrong = faults > 0 || sorted.length === 0 || (contender.order !== 'raw' && lost > 0);
  if (isWrong) throw new MeasurementFailed(`${contender.name}: ${lost} of ${count} lost, ${faults} doubled or damaged`);
  const perSecond = (1000 * count) / millis;
  const kept = pace.kind === 'steady' ? perSecond / pace.perSecond : 1;
  return { sorted, own: atSender, perSecond, kept, lost };
}

async function timeAsks(
  { nodes }: Crew,
  { asker, atOnce }: AskKind,
  members: number,
  millis: number,
): Promise<AskTiming> {
  const node = nodes[asker === 'oldest' ? 0 : 1];
  if (!node) throw new MeasurementFailed(`no process asks: ${members} members`);
  const ask = (millisAsked: number) => node.call('ask', { millis: millisAsked, atOnce, bytes: askBytes });
  // compile the code
  await ask(millis / 4);
  const { micros, perSecond, incomplete } = await ask(millis);
  if (incomplete > 0) throw new MeasurementFailed(`ask: ${incomplete} of ${micros.length} without a reply of each`);
  return { sorted: micros.sort(), perSecond };
}
