/** Runs rows one after the other, and holds their figures against their goals. */
import type { Outcome } from '../command.js';
import { MeasurementFailed } from '../crew.js';
import type { Track } from '../track.js';
import { type Claim, judge, type Line, tableOf } from './report.js';

/** A measurement, and its lines in the report. */
export interface Row<Plan> {
  /** Resolves with the values of each side. Tells `skip` why a side is missing. */
  readonly measure: (plan: Plan, skip: (why: string) => void) => Promise<(readonly number[])[]>;
  readonly claims: readonly Claim[];
}

/** What was measured, and why the rest was not. */
export interface Results {
  readonly lines: Line[];
  readonly skipped: string[];
  readonly failed: string[];
}

/** Measures the named rows. One that fails leaves the rest standing. */
export async function runRows<Name extends string, Plan>(
  rows: Readonly<Record<Name, Row<Plan>>>,
  names: readonly Name[],
  plan: Plan,
  to: Track,
): Promise<Outcome> {
  const { lines, skipped, failed }: Results = { lines: [], skipped: [], failed: [] };
  for (const name of names) {
    const row = rows[name];
    const from = performance.now();
    try {
      const sides = await row.measure(plan, (why) => skipped.includes(why) || skipped.push(why));
      lines.push(...row.claims.map((claim) => judge(name, claim, sides)));
    } catch (error) {
      if (!(error instanceof MeasurementFailed)) throw error;
      failed.push(`error: ${name}: ${error.message}`);
    }
    to.tell(`${name} took ${Math.round((performance.now() - from) / 1000)} s`);
    to.done();
  }
  const tables = [tableOf(lines), ...skipped, ...failed].join('\n\n');
  return { tables, figures: { lines, skipped, failed }, isPartial: failed.length > 0 };
}
