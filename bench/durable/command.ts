/** The command `durable`: writes that are confirmed on disk, beside other systems, and the time of recovery. */
import { perform, type Outcome } from '../command.js';
import type { Track } from '../track.js';
import { help, readPlan, type DurablePlan } from './plan.js';
import { loadsOf, measureRecovery, type Recovery } from './recovery.js';
import { recoveryTables, writesTables } from './report.js';
import { entrantOf } from './systems.js';
import { measureWrites, type Writes } from './writes.js';

async function measure(plan: DurablePlan, to: Track): Promise<Outcome> {
  const counts = plan.parts.includes('writes') ? plan.members : [];
  const entrants = plan.systems.flatMap((system) => counts.map((members) => entrantOf(system, members, plan.modules)));
  const present = entrants.filter(({ absence }) => absence === undefined);
  for (const { system, members, absence } of entrants)
    if (absence !== undefined) to.tell(`members ${members}: ${system} is left out: it ${absence}`);
  const writes: Writes[] = [];
  for (const members of counts) writes.push(...(await measureWrites(plan, members, present, to)));
  const recoveries: Recovery[] = [];
  for (const load of plan.parts.includes('recovery') ? loadsOf(plan) : [])
    recoveries.push(await measureRecovery(plan.directory, load, to));
  return {
    tables: `\n${[...writesTables(writes, entrants), ...recoveryTables(recoveries)].join('\n\n')}`,
    figures: { entrants, writes, recoveries },
    isPartial: present.some(({ absence }) => absence !== undefined),
  };
}

function stepsOf(plan: DurablePlan): number {
  const { parts, members, sizes, outstanding } = plan;
  const steps = { writes: members.length * sizes.length * outstanding.length, recovery: loadsOf(plan).length };
  return parts.reduce((sum, part) => sum + steps[part], 0);
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  // each server and each folder has a listener that ends or removes it at the exit
  process.setMaxListeners(100);
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));
  const subject = ({ directory }: DurablePlan) => `all files in ${directory}, all traffic on loopback`;
  return perform(args, { name: 'durable', help, readPlan, subject, parts: stepsOf, measure });
}
