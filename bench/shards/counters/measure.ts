/** Measures the contenders of a row in short turns, since a machine's speed changes from second to second. */
import { median, sum } from '../../statistics.js';
import { floodKeys } from '../work.js';
import type { Turn } from './load.js';
import { type Contest, copies } from './rows.js';
import { Team } from './team.js';

/** How long each contender is measured. */
export interface CountersPlan {
  readonly rounds: number;
  readonly millis: number;
  /** For three hosts. More hosts get more, since each compiles its own code. */
  readonly warmUpMillis: number;
  readonly restartKeys: number;
  readonly modules: string;
}

/** The figures of one contender. */
export interface Figures {
  /** One for each round, in the unit of the row. */
  readonly values: readonly number[];
  /** The processor time for a call in its own turns, in microseconds. */
  readonly cpu?: number;
  /** The cores that it has kept busy outside of its turns, at the cost of the others. */
  readonly idle?: number;
}

interface Sample extends Turn {
  readonly millis: number;
  readonly cpuMicros: number;
}

/** A turn ends by waiting for all answers, so it should last for many calls of each lane. */
export const turnMillis = 250;

/** Measures a row, and ends its processes. Rejects if a contender fails or counts wrongly. */
export async function measureContest(contest: Contest, plan: CountersPlan): Promise<Figures[]> {
  const { kind, contenders, keys = kind === 'restart' ? plan.restartKeys : floodKeys } = contest;
  const teams = contenders.map((contender) => new Team(contender, { kind, keys, modules: plan.modules }));
  try {
    for (const team of teams) await team.start();
    const figures = kind === 'restart' ? await restarts(teams) : await inTurns(teams, kind, plan);
    for (const team of teams) await team.audit();
    return figures;
  } finally {
    await Promise.all(teams.map((team) => team.dismiss()));
  }
}

/** Each restarts once: a second restart would find other files. It is over when all copies are in place and answer. */
async function restarts(teams: readonly Team[]): Promise<Figures[]> {
  const figures: Figures[] = [];
  for (const team of teams) {
    await team.restart();
    figures.push({ values: [(await team.micros()) / 1e6] });
    // these answers show the audit whether the counters have come back
    await team.run(0);
  }
  return figures;
}

async function inTurns(teams: readonly Team[], kind: Contest['kind'], plan: CountersPlan): Promise<Figures[]> {
  // in turns too, so that none has been idle for long when the rounds begin
  for (let left = plan.warmUpMillis; left > 0; left -= 1000)
    for (const team of teams) await team.run((Math.min(left, 1000) * team.hosts) / copies);
  const sides = await Promise.all(
    teams.map(async (team) => ({ team, before: await team.micros(), samples: [] as Sample[] })),
  );
  const turns = Math.ceil(plan.millis / turnMillis);
  const from = performance.now();
  for (let turn = 0; turn < plan.rounds * turns; turn++)
    for (const { team, samples } of turn % 2 === 0 ? sides : sides.toReversed())
      samples.push(await sample(team, plan.millis / turns));
  const millis = performance.now() - from;
  return Promise.all(
    sides.map(async ({ team, before, samples }) => {
      const rounds = Array.from({ length: plan.rounds }, (_, i) => samples.slice(i * turns, (i + 1) * turns));
      const outside = (await team.micros()) - before - total(samples, 'cpuMicros');
      return {
        values: rounds.map((round) => valueOf(round, kind, team.hosts)),
        cpu: total(samples, 'cpuMicros') / total(samples, 'count'),
        idle: outside / 1000 / (millis - total(samples, 'millis')),
      };
    }),
  );
}

async function sample(team: Team, millis: number): Promise<Sample> {
  const [before, from] = [await team.micros(), performance.now()];
  const turn = await team.run(millis);
  return { ...turn, millis: performance.now() - from, cpuMicros: (await team.micros()) - before };
}

function total(samples: readonly Sample[], what: keyof Sample): number {
  return sum(samples.map((each) => each[what]));
}

function valueOf(round: readonly Sample[], kind: Contest['kind'], hosts: number): number {
  if (kind === 'time') return median(round.map(({ micros }) => micros));
  if (kind === 'host') return total(round, 'cpuMicros') / total(round, 'count') / hosts;
  return (1000 * total(round, 'count')) / total(round, 'millis');
}
