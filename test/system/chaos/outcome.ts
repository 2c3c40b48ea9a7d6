/** What a run of chaos came to, measured in its traces. */
import { readFileSync } from 'node:fs';
import type { MemberProcess } from '../../harness/member-process.js';
import type { Stalls } from './stalls.js';

/** A process takes what it needs for its code in its first seconds; growth can be told in lives that last longer than both. */
const warmUp = 20_000;
const tellingMillis = 30_000;

/** What a run came to. */
export interface Outcome {
  /** The longest time in which a survivor delivered nothing in total order, of each episode. */
  readonly silences: readonly Span[];
  /** How long until all survivors had a view without who was killed. */
  readonly views: readonly Span[];
  /** What the checker found, and what else is wrong; empty if all is well. */
  readonly violations: readonly string[];
  /** The most memory that one member had, in bytes. */
  readonly memory: number;
  /** By how much the memory of one incarnation rose, that lasted long enough to tell, from its beginning to its end, in bytes. */
  readonly growth: number;
  /** Total multicasts that were delivered, at all members together. */
  readonly deliveries: number;
  /** Domains that were bootstrapped. */
  readonly lineages: number;
}

/** A time, and for how long the machine kept a member waiting meanwhile, in milliseconds. */
export interface Span {
  /** When it began. */
  readonly from: number;
  readonly millis: number;
  readonly stall: number;
}

/** A member was killed, and these are to miss it. */
export interface Missed {
  readonly name: string;
  readonly survivors: readonly MemberProcess[];
  readonly at: number;
}

/** A time in which these are to deliver. */
export interface Episode {
  readonly from: number;
  to: number;
  readonly survivors: readonly MemberProcess[];
}

interface Measured {
  /** All that were ever started. */
  readonly everybody: readonly MemberProcess[];
  readonly episodes: readonly Episode[];
  readonly deaths: readonly Missed[];
  readonly times: readonly Interval[];
  readonly stalls: Stalls;
}

/** Reads the traces, and measures what was noted during the run. */
export function measure(
  traces: readonly string[],
  violations: readonly string[],
  { everybody, episodes, deaths, times, stalls }: Measured,
): Outcome {
  const incarnations = traces.map(readIncarnation);
  // who came back has had several incarnations
  const incarnationAt = (name: string, at: number) =>
    incarnations
      .filter((incarnation) => incarnation.name === name && incarnation.startedAt <= at)
      .reduce<Incarnation | undefined>(
        (last, incarnation) => (last && last.startedAt > incarnation.startedAt ? last : incarnation),
        undefined,
      );
  const spanOf = (survivors: readonly MemberProcess[], [from, to]: Interval) => {
    const pids = survivors.flatMap(({ child }) => child.pid ?? []);
    return { from, millis: to - from, stall: stalls.longest(pids, from, to) };
  };
  const silences = episodes.map(({ from, to, survivors }) => {
    const gaps = survivors.map(({ name }) => longestGap(incarnationAt(name, from)?.deliveries ?? [], from, to));
    return spanOf(survivors, gaps.reduce(longer, [from, from]));
  });
  const views = deaths.map(({ name, survivors, at }) => {
    const id = incarnationAt(name, at)?.id ?? '';
    const isWithout = ({ at: time, members }: Incarnation['views'][number]) => time >= at && !members.includes(id);
    const seen = survivors.map((survivor) => incarnationAt(survivor.name, at)?.views.find(isWithout)?.at ?? Infinity);
    return spanOf(survivors, [at, Math.max(...seen)]);
  });
  return {
    silences: [...times.map((time) => spanOf(everybody, time)), ...silences],
    views,
    violations,
    memory: Math.max(...incarnations.map(({ memory }) => Math.max(0, ...memory.map(({ bytes }) => bytes)))),
    growth: Math.max(0, ...incarnations.map(({ memory }) => growthOf(memory))),
    deliveries: incarnations.reduce((sum, { deliveries }) => sum + deliveries.length, 0),
    lineages: new Set(incarnations.flatMap(({ lineages }) => [...lineages])).size,
  };
}

/** What one incarnation did; times are monotonic milliseconds. */
interface Incarnation {
  id: string;
  name: string;
  startedAt: number;
  /** When each was delivered that is in total order. */
  readonly deliveries: number[];
  /** The group's. */
  readonly views: { readonly at: number; readonly members: readonly string[] }[];
  readonly memory: Gauge[];
  /** Of the domains that it was in. */
  readonly lineages: Set<string>;
}

interface Gauge {
  readonly at: number;
  readonly bytes: number;
}

interface Line {
  readonly t: number;
  readonly p: string;
  readonly e: string;
  readonly g?: string;
  readonly o?: string;
  readonly m?: readonly string[];
  readonly dom?: string;
  readonly rss?: number;
}

function readIncarnation(file: string): Incarnation {
  const incarnation: Incarnation = {
    id: '',
    name: '',
    startedAt: Infinity,
    deliveries: [],
    views: [],
    memory: [],
    lineages: new Set(),
  };
  for (const line of readFileSync(file, 'utf8').split('\n')) {
    // the last line of a process that was killed may be torn
    if (line.endsWith('}')) take(incarnation, JSON.parse(line) as Line);
  }
  return incarnation;
}

function take(incarnation: Incarnation, { t, p, e, g, o, m, dom, rss }: Line): void {
  const at = t / 1e6;
  // each member delivers fifo multicasts of its own whatever becomes of the others
  if (e === 'deliver' && o === 'total') incarnation.deliveries.push(at);
  else if (e === 'gauge') incarnation.memory.push({ at, bytes: rss ?? 0 });
  else if (e === 'view' && g === '$domain' && dom !== undefined) incarnation.lineages.add(dom);
  else if (e === 'view' && m) incarnation.views.push({ at, members: m });
  else if (e === 'start') {
    incarnation.id = p;
    incarnation.name = p.slice(0, p.lastIndexOf('#'));
    incarnation.startedAt = at;
  }
}

/** How much more memory there is in the last third of an incarnation than in the first, its beginning not counted; 0 if it was short. */
function growthOf(memory: readonly Gauge[]): number {
  const from = (memory[0]?.at ?? 0) + warmUp;
  const to = memory.at(-1)?.at ?? 0;
  if (to - from < tellingMillis) return 0;
  const third = (to - from) / 3;
  const mean = (low: number, high: number) => {
    const within = memory.filter(({ at }) => at >= low && at <= high);
    return within.reduce((sum, { bytes }) => sum + bytes, 0) / within.length;
  };
  return mean(to - third, to) - mean(from, from + third);
}

/** From one monotonic time to another. */
export type Interval = readonly [from: number, to: number];

const longer = (a: Interval, b: Interval) => (b[1] - b[0] > a[1] - a[0] ? b : a);

function longestGap(deliveries: readonly number[], from: number, to: number): Interval {
  const ends = [from, ...deliveries.filter((at) => at >= from && at <= to), to];
  return ends
    .slice(1)
    .map((at, index): Interval => [ends[index] as number, at])
    .reduce(longer);
}
