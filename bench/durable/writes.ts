/** Measures confirmed writes a second. The systems take turns at each point, so that all meet the same disk and machine. */
import type { ChildProcess } from 'node:child_process';
import { MeasurementFailed } from '../crew.js';
import { median } from '../statistics.js';
import type { Track } from '../track.js';
import type { Burst } from './node.js';
import type { DurablePlan } from './plan.js';
import type { Entrant, System } from './systems.js';
import { Team } from './team.js';

/** The figures of one point. */
export interface Writes {
  readonly members: number;
  readonly bytes: number;
  readonly outstanding: number;
  /** Confirmed writes a second, by round. */
  readonly rates: Partial<Record<System, number[]>>;
  /** The share of a processor that the writing process took, by round. Near 1, that process was the limit. */
  readonly writerCpu: Partial<Record<System, number[]>>;
}

interface Running {
  readonly entrant: Entrant;
  readonly team: Team;
  writer?: ChildProcess;
}

/** Measures all points with so many members. An entrant that fails gets an `absence`, and the others go on. */
export async function measureWrites(
  plan: DurablePlan,
  members: number,
  entrants: readonly Entrant[],
  to: Track,
): Promise<Writes[]> {
  const all = entrants
    .filter((entrant) => entrant.members === members)
    .map((entrant): Running => ({ entrant, team: new Team(plan.directory) }));
  const points = plan.sizes.flatMap((bytes) =>
    plan.outstanding.map((outstanding): Writes => ({ members, bytes, outstanding, rates: {}, writerCpu: {} })),
  );
  try {
    for (const one of all) await write(one, plan, { bytes: 100, outstanding: 10, millis: plan.warmUpMillis });
    for (const point of points) {
      for (let round = 0; round < plan.rounds; round++)
        await measureRound(plan, point, round % 2 === 0 ? all : all.toReversed());
      const rates = Object.entries(point.rates).map(([system, each]) => `${system} ${median(each).toFixed(0)}/s`);
      to.tell(`members ${members}, ${point.bytes} B, ${point.outstanding} outstanding: ${rates.join(', ')}`);
      to.done();
    }
    return points;
  } finally {
    for (const { team } of all) team.dismiss();
  }
}

async function measureRound(plan: DurablePlan, point: Writes, all: readonly Running[]): Promise<void> {
  const { bytes, outstanding, rates, writerCpu } = point;
  for (const one of all) {
    const written = await write(one, plan, { bytes, outstanding, millis: plan.measuredMillis });
    if (!written) continue;
    (rates[one.entrant.system] ??= []).push(written.rate);
    (writerCpu[one.entrant.system] ??= []).push(written.cpuShare);
  }
}

/** Starts the system if it does not run yet, and lets it write. Undefined if it is absent or fails. */
async function write(
  one: Running,
  { modules }: DurablePlan,
  burst: Burst,
): Promise<{ rate: number; cpuShare: number } | undefined> {
  const { entrant, team } = one;
  if (entrant.absence !== undefined) return undefined;
  try {
    one.writer ??= await team.assemble(entrant, modules);
    return await team.ask(one.writer, burst, 'written');
  } catch (error) {
    if (!(error instanceof MeasurementFailed)) throw error;
    entrant.absence = `failed: ${error.message.replace(/\s+/g, ' ')}`;
    team.dismiss();
    return undefined;
  }
}
