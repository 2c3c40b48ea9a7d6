/** Plays a scenario so many times, and says what came of it. */
import { loadavg } from 'node:os';
import type { Stage } from '../../harness/stage.js';
import { monotonic } from '../../harness/waiting.js';
import { startCluster } from '../../transport/nats/server.js';
import { openGround } from './ground.js';
import { openNetwork } from './hosts.js';
import { judgeLive, type LiveMemory, liveMemoryOf, liveRounds } from './live-memory.js';
import { byAge } from './network-scenarios.js';
import type { Outcome, Span } from './outcome.js';
import type { Scenario, Stand } from './scenario.js';

/** No process may have more, in bytes: some 80 MB are Node.js itself with this library loaded. */
const memoryMax = { usual: 150e6, withGarbage: 200e6 };
/** Nor may one that lives for long have so much more at its end. */
const growthMax = 15e6;
/**
 * A member spends most of its processor time on waking up. So where a fault lasts for seconds, the short form sends the
 * same load in batches.
 */
const batch = 5;
const lastingMillis = 3000;

/** A row of the table. */
export interface Row {
  readonly scenario: Scenario;
  readonly times: number;
  readonly silence: Summary;
  /** Null if nobody was to be missed at once. */
  readonly view: Summary | null;
  readonly violations: readonly string[];
  /** The most of one process, and by how much one has grown, in bytes. */
  readonly memory: number;
  readonly growth: number;
  /** The members' heaps and buffers in words, if they were compared. */
  readonly live: readonly string[];
  readonly deliveries: number;
  /** The machine's load average over the minute before. */
  readonly load: number;
}

/** Of some times, in milliseconds. */
export interface Summary {
  readonly median: number;
  readonly most: number;
}

/** For how long it is played. */
export interface Length {
  /** At length, or for a look. */
  readonly isLong: boolean;
  /** It begins no more after so many milliseconds, */
  readonly millis: number;
  /** or if it was done so many times. */
  readonly timesMax: number;
}

/** As short as may be. */
export const short: Length = { isLong: false, millis: 0, timesMax: Infinity };

/** Scenarios that need the same members and hosts, and are played on them one after the other. */
export type Series = readonly [Scenario, ...Scenario[]];

/** One scenario's part of a series. */
interface Act {
  readonly scenario: Scenario;
  readonly from: number;
  readonly to: number;
  readonly times: number;
  readonly violations: readonly string[];
  readonly live: readonly string[];
}

/** Plays a series on members and hosts of its own. Traces, memory and lineages are judged for the whole series. */
export async function play(stage: Stage, series: Series, length: Length): Promise<Row[]> {
  const [first] = series;
  const { isLong } = length;
  const names = 'abcdefgh'.slice(0, first.members).split('');
  const network = first.onHosts ? openNetwork(stage, [...names, ...(first.moreHosts ?? [])]) : null;
  const servers = await startCluster(stage, first.servers ?? 0, network?.hosts);
  const ground = await openGround(stage, names, {
    ...first,
    isLong,
    servers,
    ...(network ? { hosts: network.hosts } : {}),
  });
  const stand: Stand = { ground, names, network, servers, isLong };
  const acts = [await act(stand, first, length)];
  for (const scenario of series.slice(1)) {
    await ground.together(names);
    // the last victim is the youngest now, and the next is to be another
    acts.push(await act({ ...stand, names: byAge(stand) }, scenario, length));
  }
  const outcome = await ground.conclude();
  const lineagesMax = Math.max(...acts.map(({ scenario, times }) => scenario.lineagesMax?.(times) ?? 1));
  return acts.map((each) => rowOf(each, outcome, lineagesMax));
}

async function act(stand: Stand, scenario: Scenario, { isLong, millis, timesMax }: Length): Promise<Act> {
  const from = monotonic();
  const isSteady = isLong || (scenario.isSteady ?? scenario.silenceMax < lastingMillis);
  await stand.ground.begin(isSteady ? 1 : batch);
  let times = 0;
  const comparesLive = isLong && scenario.makesGarbage === true;
  const timesMin = comparesLive ? liveRounds.last : scenario.timesMin;
  const violations: string[] = [];
  const memories: LiveMemory[] = [];
  const isEnough = () => times >= timesMax || (times >= timesMin && monotonic() - from >= millis);
  while (!isEnough()) {
    await scenario.play(stand, times++).catch((cause: unknown) => {
      throw new Error(`round ${times} of ${scenario.name}: ${String(cause)}`, { cause });
    });
    stand.ground.reload();
    if (!comparesLive || (times !== liveRounds.first && times !== liveRounds.last)) continue;
    violations.push(...(await stand.ground.rest()));
    memories.push(await liveMemoryOf(stand.ground.members));
    await stand.ground.begin(1);
  }
  const to = monotonic();
  const [first, last] = memories;
  const live = first && last ? judgeLive(first, last) : { figures: [], violations: [] };
  violations.push(...live.violations, ...(await stand.ground.rest()));
  return { scenario, from, to, times, violations, live: live.figures };
}

function rowOf({ scenario, from, to, times, violations, live }: Act, outcome: Outcome, lineagesMax: number): Row {
  const { memory, growth, deliveries, lineages } = outcome;
  const isOwn = (span: Span) => span.from >= from && span.from <= to;
  const [silences, views] = [outcome.silences.filter(isOwn), outcome.views.filter(isOwn)];
  const residentMax = memoryMax[scenario.makesGarbage ? 'withGarbage' : 'usual'];
  const hasGrown = !scenario.makesGarbage && !(growth <= growthMax);
  const wrong = [
    ...violations,
    ...outcome.violations,
    ...tooLong('silent', silences, scenario.silenceMax),
    ...(scenario.viewMax === undefined ? [] : tooLong('without a view', views, scenario.viewMax)),
    ...(memory <= residentMax ? [] : [`a process has ${inMB(memory)}, more than ${inMB(residentMax)}`]),
    ...(hasGrown ? [`a process has grown by ${inMB(growth)}, more than ${inMB(growthMax)}`] : []),
    ...(lineages <= lineagesMax ? [] : [`${lineages} domains were founded, more than ${lineagesMax}`]),
  ];
  return {
    scenario,
    times,
    silence: summaryOf(silences) ?? { median: NaN, most: NaN },
    view: summaryOf(views),
    violations: wrong,
    memory,
    growth,
    live,
    deliveries,
    load: loadavg()[0] ?? NaN,
  };
}

/** What took longer than it may, not counting for how long the machine kept a member waiting. */
function tooLong(what: string, spans: readonly Span[], max: number): string[] {
  if (spans.length === 0) return [`never measured how long they were ${what}`];
  return spans
    .filter(({ millis, stall }) => !(millis <= max + stall))
    .map(
      ({ millis, stall }) =>
        `${what} for ${millis.toFixed(0)} ms, more than ${max} (a member waited for a processor for ${stall.toFixed(0)} ms of it)`,
    );
}

function summaryOf(spans: readonly Span[]): Summary | null {
  const sorted = spans.map(({ millis }) => millis).sort((a, b) => a - b);
  const [median, most] = [sorted[sorted.length >> 1], sorted.at(-1)];
  return median === undefined || most === undefined ? null : { median, most };
}

/** Bytes in words. */
export function inMB(bytes: number): string {
  return `${(bytes / 1e6).toFixed(0)} MB`;
}

/** A median and a longest in words. */
export function inWords(summary: Summary | null): string {
  return summary === null ? '' : `${summary.median.toFixed(0)} / ${summary.most.toFixed(0)}`;
}
