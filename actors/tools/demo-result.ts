/** The end of the demo: compares the boards with each other and with sums that are computed without the library. */
import { createHash } from 'node:crypto';
import { type DemoInput, airportOf, delayOf } from './demo-input.js';
import type { Row } from './demo-protocol.js';
import { number } from './demo-screen.js';
import { type Demo, living } from './demo-state.js';

/** A hash of the sums over the input. */
export function expectedSums({ input, total }: Demo): string {
  return createHash('sha256')
    .update(tableOf(expectedRows(input, total)))
    .digest('hex');
}

/** Compares the boards with each other and with the sums over the input. Returns what is wrong. */
export function compareBoards(demo: Demo, expected: string): string[] {
  const { screen } = demo;
  const problems: string[] = [];
  const digests = new Set<string>();
  for (const { name, report } of living(demo)) {
    if (!report) continue;
    digests.add(report.digest);
    const sums = createHash('sha256').update(tableOf(report.rows)).digest('hex');
    screen.say(`  ${name}: ${number(report.applied)} events, ${report.rows.length} airports, digest ${report.digest}`, {
      event: 'digest',
      name,
      digest: report.digest,
      sums,
      applied: report.applied,
    });
    if (sums !== expected) problems.push(`${name}'s sums are not those of the input`);
    for (const [id, times] of report.wrong) problems.push(`${name} applied event ${id} ${times} times`);
  }
  if (digests.size !== 1) problems.push('the boards differ');
  return problems;
}

/** Says how the demo has ended. Returns true if there are no problems. */
export function conclude({ screen, total, from }: Demo, expected: string, problems: readonly string[]): boolean {
  const seconds = (performance.now() - from) / 1000;
  for (const problem of problems) screen.say(`WRONG: ${problem}`, { event: 'wrong', problem });
  const ok = problems.length === 0;
  screen.say(
    ok
      ? `all boards are equal, and every one of ${number(total)} events is on them exactly once (${seconds.toFixed(1)} s)`
      : `FAILED after ${seconds.toFixed(1)} s`,
    { event: 'end', ok, expected, seconds },
  );
  return ok;
}

/** The expected board, computed from the input alone. */
function expectedRows(input: DemoInput, total: number): Omit<Row, 'chain'>[] {
  const lines = new Map<string, { flights: number; delay: number }>();
  for (let id = 0; id < total; id++) {
    const record = input.records[id % input.records.length];
    const line = lines.get(airportOf(record)) ?? { flights: 0, delay: 0 };
    line.flights += 1;
    line.delay += delayOf(record);
    lines.set(airportOf(record), line);
  }
  return Array.from(lines, ([airport, line]) => ({ airport, ...line })).sort((a, b) =>
    a.airport < b.airport ? -1 : 1,
  );
}

function tableOf(rows: readonly Omit<Row, 'chain'>[]): string {
  return rows.map(({ airport, flights, delay }) => `${airport} ${flights} ${delay}\n`).join('');
}
