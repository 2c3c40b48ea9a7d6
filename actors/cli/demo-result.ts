/**
 * The end of the demo. It compares the boards with each other and with sums that are computed without the library. Then
 * it kills all processes at once, restarts them, and compares the boards that come back from disk.
 */
import { createHash } from 'node:crypto';
import { entryOf } from '../../lib/lists.js';
import { rowsOf } from './demo-board.js';
import { type Boards, boardsOf, gather } from './demo-course.js';
import { airportOf, delayOf, eventOf } from './demo-input.js';
import { number } from './demo-screen.js';
import { type Demo, inTime, living } from './demo-state.js';

/** Judges the reported boards, and says how the demo has ended. Returns true if they are right. */
export async function conclude(demo: Demo, boards: Boards): Promise<boolean> {
  const { screen, total, from } = demo;
  const expected = hashOf(expectedRows(demo));
  const problems = compareBoards(demo, boards, expected);
  if (problems.length === 0) problems.push(...(await inTime(demo, restartAll(demo, boards))));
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

/** Compares the boards with each other and with the sums over the input. Returns what is wrong. */
function compareBoards(demo: Demo, boards: Boards, expected: string): string[] {
  const problems: string[] = [];
  for (const { name, digest, applied, rows, wrong } of boards) {
    const sums = hashOf(rows);
    const text = `  ${name}: ${number(applied)} events, ${rows.length} airports, digest ${digest}`;
    demo.screen.say(text, { event: 'digest', name, digest, sums, applied });
    if (sums !== expected) problems.push(`${name}'s sums are not those of the input`);
    for (const [id, times] of wrong) problems.push(`${name} applied event ${id} ${times} times`);
  }
  if (new Set(boards.map(({ digest }) => digest)).size !== 1) problems.push('the boards differ');
  return problems;
}

/** Kills and restarts all processes. Returns what is wrong with their boards afterwards. */
async function restartAll(demo: Demo, boards: Boards): Promise<string[]> {
  const { say } = demo.screen;
  const names = boards.map(({ name }) => name);
  const before = boards[0]?.digest;
  const from = performance.now();
  demo.act = 'restarting';
  say(`last act: all ${names.length} processes are killed with SIGKILL, and started again`, {
    event: 'restart',
    names,
  });
  await Promise.all(living(demo).map((child) => child.kill()));
  await gather(demo, names);
  const back = await boardsOf(demo);
  const ms = Math.round(performance.now() - from);
  const problems: string[] = [];
  for (const { name, digest, applied, wrong } of back) {
    say(`  ${name} is back: ${number(applied)} events, digest ${digest}`, { event: 'back', name, digest, applied });
    if (digest !== before || wrong.length > 0) problems.push(`${name} has another board after the restart`);
  }
  if (problems.length === 0) {
    const text = `the boards came back from disk with the digests from before, ${(ms / 1000).toFixed(1)} s after the kill`;
    say(text, { event: 'recovered', digest: before, ms });
  }
  return problems;
}

type Sums = Omit<Boards[number]['rows'][number], 'chain'>;

/** The expected board, computed from the input alone. */
function expectedRows({ input, total }: Demo): Sums[] {
  const lines = new Map<string, { flights: number; delay: number }>();
  for (let id = 0; id < total; id++) {
    const { record } = eventOf(input, id);
    const line = entryOf(lines, airportOf(record), () => ({ flights: 0, delay: 0 }));
    line.flights += 1;
    line.delay += delayOf(record);
  }
  return rowsOf(lines);
}

function hashOf(rows: readonly Sums[]): string {
  const table = rows.map(({ airport, flights, delay }) => `${airport} ${flights} ${delay}\n`).join('');
  return createHash('sha256').update(table).digest('hex');
}
