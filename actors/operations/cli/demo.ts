/**
 * `nact-groups demo`: several processes replicate a departure board, and flights are entered at all of them.
 *
 * After a third of the events the demo kills the coordinator with SIGKILL; after two thirds one more process joins and
 * receives the state. For the events that the killed process had sent without a receipt, the demo asks a survivor
 * whether they are on its board, and enters the missing ones again. That is safe: after the view change no message of
 * the dead process can arrive any more.
 *
 * In the end each event must be on every board exactly once, in the same order, and the sums must equal those that this
 * process computes from the input without the library. Then all processes are killed and started again, and must find
 * the same boards on disk.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createHash } from 'node:crypto';
import { messageOf } from '../../../transport/errors.js';
import { defaultInput, readInput, airportOf, delayOf, eventOf } from './demo-input.js';
import { Demo, type DemoProcess, number } from './demo-state.js';
import { enterAll, type Boards, boardsOf, gather } from './demo-course.js';
import { atExit } from './signals.js';
import type { TransportFlags } from './transport-flags.js';
import { rowsOf } from './demo-board.js';

/** Options of the command. */
export interface DemoCommand extends TransportFlags {
  readonly nodes: number;
  readonly input?: string;
  readonly events?: number;
  readonly directory?: string;
  readonly json?: boolean;
}

const eventsDefault = 200_000;

/** Runs the demo. Returns true if the boards are right. */
export async function runDemo(options: DemoCommand): Promise<boolean> {
  const input = readInput(options.input ?? defaultInput());
  const total = options.events ?? (options.input === undefined ? eventsDefault : input.records.length);
  if (total < 3)
    throw new Error(`${String(input.file)}: the demo needs at least 3 events (or --events N to repeat them)`);
  const directory = options.directory ?? mkdtempSync(path.join(tmpdir(), 'nact-groups-demo-'));
  const demo = new Demo(input, total, directory, options);
  if (options.directory === undefined) removeAtExit(demo);
  const names = Array.from({ length: options.nodes }, (_, i) => String.fromCharCode(97 + i));
  try {
    const source = `${number(total)} ${input.file === null ? 'made-up flights' : `events from ${path.basename(input.file)}`}`;
    const over = options.transport === 'nats' ? 'NATS' : 'UDP multicast';
    demo.say(`${source}; ${names.length} processes over ${over}`, { event: 'start', total, file: input.file, names });
    const boards = await demo.inTime(enterAll(demo, names));
    demo.endProgress();
    return await conclude(demo, boards);
  } catch (error) {
    const message = messageOf(error);
    demo.say(`FAILED: ${message}`, { event: 'failed', message });
    return false;
  } finally {
    demo.act = 'over';
    demo.endProgress();
    await Promise.all(demo.living.map(dismiss));
  }
}

/** Removes the demo's directory when this process ends, also by a signal. */
function removeAtExit(demo: Demo): void {
  atExit(['SIGINT', 'SIGTERM', 'SIGHUP'], () => {
    for (const child of demo.living) child.process.kill('SIGKILL');
    rmSync(demo.directory, { recursive: true, force: true, maxRetries: 5 });
  });
  // a command that handles signals also has to end by itself when the reader of its output has gone
  for (const stream of [process.stdout, process.stderr]) stream.once('error', () => process.exit(1));
}

/** Lets a process leave. Kills it if it does not end in time. */
async function dismiss(child: DemoProcess): Promise<void> {
  void child.call('leave');
  const timer = setTimeout(() => child.process.kill('SIGKILL'), 5000);
  await new Promise((resolve) => child.process.once('exit', resolve));
  clearTimeout(timer);
}

/**
 * Compares the boards with each other and with sums that are computed without the library. Then it kills all processes
 * at once, restarts them, and compares the boards that come back from disk. Returns true if all are right.
 */
async function conclude(demo: Demo, boards: Boards): Promise<boolean> {
  const { total, from } = demo;
  const expected = hashOf(expectedRows(demo));
  const problems = compareBoards(demo, boards, expected);
  if (problems.length === 0) problems.push(...(await demo.inTime(restartAll(demo, boards))));
  const seconds = (performance.now() - from) / 1000;
  for (const problem of problems) demo.say(`WRONG: ${problem}`, { event: 'wrong', problem });
  const ok = problems.length === 0;
  demo.say(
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
    demo.say(text, { event: 'digest', name, digest, sums, applied });
    if (sums !== expected) problems.push(`${name}'s sums are not those of the input`);
    for (const [id, times] of wrong) problems.push(`${name} applied event ${id} ${times} times`);
  }
  if (new Set(boards.map(({ digest }) => digest)).size !== 1) problems.push('the boards differ');
  return problems;
}

/** Kills and restarts all processes. Returns what is wrong with their boards afterwards. */
async function restartAll(demo: Demo, boards: Boards): Promise<string[]> {
  const { say } = demo;
  const names = boards.map(({ name }) => name);
  const before = boards[0]?.digest;
  const from = performance.now();
  demo.act = 'restarting';
  const event = { event: 'restart', names };
  say(`last act: all ${names.length} processes are killed with SIGKILL, and started again`, event);
  await Promise.all(demo.living.map((child) => child.kill()));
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
    const line = lines.getOrInsertComputed(airportOf(record), () => ({ flights: 0, delay: 0 }));
    line.flights += 1;
    line.delay += delayOf(record);
  }
  return rowsOf(lines);
}

function hashOf(rows: readonly Sums[]): string {
  const table = rows.map(({ airport, flights, delay }) => `${airport} ${flights} ${delay}\n`).join('');
  return createHash('sha256').update(table).digest('hex');
}
