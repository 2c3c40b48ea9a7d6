/** Measures two versions in pairs of short turns, so that other load on the machine hits them alike. */
import { measureCalls } from '../calls/measure.js';
import { type Contender, isRate, type RowName, rows } from '../calls/rows.js';
import { assemble, type Crew } from '../crew.js';
import { defaultModules } from '../peers/command.js';
import { type GroupsContender, objectBytes, type Point } from '../plan.js';
import type { Track } from '../track.js';
import { runTrial } from '../trial.js';

/** How long each version is measured in one set of processes. */
export interface Turns {
  readonly rounds: number;
  readonly millis: number;
  readonly isWarmed: boolean;
}

/** What one version has done in a row, round by round. */
export interface Series {
  readonly row: string;
  /** The URL of the version's benchmarks. */
  readonly programs: string;
  readonly unit: 'a second' | 'median µs';
  readonly values: readonly number[];
  /** The processor time for a call or a delivery, in microseconds. */
  readonly cpus: readonly number[];
}

/** How each flood differs from {@link usual}. */
export const floods = {
  'flood-100': {},
  'flood-1k': { bytes: 1024 },
  'flood-64k': { bytes: 65_536 },
  'flood-objects': { values: 'objects', bytes: objectBytes },
  'flood-all': { senders: 'all' },
} satisfies Record<string, Partial<Point>>;

/** The name of a flood. */
export type FloodName = keyof typeof floods;

const usual: Point = { bytes: 100, values: 'bytes', senders: 'one', members: 4 };
const library: GroupsContender = {
  kind: 'groups',
  order: 'total',
  transport: 'udp',
  through: 'multicast',
  keyed: false,
};
const floodWarmUpMillis = 3000;
const warmUpCalls = 5000;

/** One flood, in new processes of each version. */
export async function compareFlood(row: FloodName, versions: readonly string[], turns: Turns): Promise<Series[]> {
  const point = { ...usual, ...floods[row] };
  const sides: { programs: string; crew: Crew; values: number[]; cpus: number[] }[] = [];
  // the windows fill anew in each turn
  const times = { warmUpMillis: turns.millis / 4, measuredMillis: turns.millis, multicasts: null };
  try {
    for (const programs of versions) {
      const crew = await assemble(library, point, undefined, programs);
      sides.push({ programs, crew, values: [], cpus: [] });
      if (turns.isWarmed) await runTrial(crew, point, { ...times, measuredMillis: floodWarmUpMillis }, 0);
    }
    for (let round = 0; round < turns.rounds; round++) {
      for (const { crew, values, cpus } of round % 2 === 0 ? sides : sides.toReversed()) {
        const { rate, cpuPerMillion } = await runTrial(crew, point, times, 0);
        values.push(rate);
        cpus.push(cpuPerMillion);
      }
    }
    return sides.map(({ programs, values, cpus }) => ({ row, programs, unit: 'a second', values, cpus }));
  } finally {
    await Promise.all(sides.map(({ crew }) => crew.dismiss()));
  }
}

/** The library's line in these rows of `calls`, in new processes of each version. */
export async function compareCalls(
  names: readonly RowName[],
  versions: readonly string[],
  turns: Turns,
  to: Track,
): Promise<Series[]> {
  const pairs = names.map((name) => ({
    name,
    contenders: versions.map((programs) => ({ ...(rows[name][0] as Contender), programs })),
  }));
  const warmUp = turns.isWarmed ? warmUpCalls : 0;
  const figures = await measureCalls({ ...turns, rows: pairs, warmUp, modules: defaultModules }, to);
  return pairs.flatMap(({ name: row, contenders }, i) =>
    contenders.map(({ programs, work }, side): Series => {
      const { rates = [], medians = [], cpus = [] } = figures[i]?.[side] ?? {};
      if (isRate(work)) return { row, programs, unit: 'a second', values: rates, cpus };
      return { row, programs, unit: 'median µs', values: medians, cpus };
    }),
  );
}
