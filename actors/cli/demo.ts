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
import { messageOf } from '../../transport/errors.js';
import { defaultInput, readInput } from './demo-input.js';
import { number, DemoScreen } from './demo-screen.js';
import { Demo, type DemoProcess, inTime, living } from './demo-state.js';
import { enterAll } from './demo-course.js';
import { demoEnvironment } from './demo-network.js';
import { conclude } from './demo-result.js';
import { atExit } from './signals.js';
import type { TransportFlags } from './transport-flags.js';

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
  const screen = new DemoScreen(total, options.json ?? false);
  const directory = options.directory ?? mkdtempSync(path.join(tmpdir(), 'nact-groups-demo-'));
  const demo = new Demo(input, total, screen, directory, demoEnvironment(options));
  if (options.directory === undefined) removeAtExit(demo);
  const names = Array.from({ length: options.nodes }, (_, i) => String.fromCharCode(97 + i));
  screen.follow(() => ({
    stable: demo.stableCount,
    applied: Math.max(0, ...living(demo).map((each) => each.applied)),
  }));
  try {
    const source = `${number(total)} ${input.file === null ? 'made-up flights' : `events from ${path.basename(input.file)}`}`;
    screen.say(`${source}; ${names.length} processes over ${options.transport === 'nats' ? 'NATS' : 'UDP multicast'}`, {
      event: 'start',
      total,
      file: input.file,
      names,
    });
    const boards = await inTime(demo, enterAll(demo, names));
    screen.close();
    return await conclude(demo, boards);
  } catch (error) {
    const message = messageOf(error);
    screen.say(`FAILED: ${message}`, { event: 'failed', message });
    return false;
  } finally {
    demo.act = 'over';
    screen.close();
    await Promise.all(living(demo).map(dismiss));
  }
}

/** Removes the demo's directory when this process ends, also by a signal. */
function removeAtExit(demo: Demo): void {
  atExit(['SIGINT', 'SIGTERM', 'SIGHUP'], () => {
    for (const child of living(demo)) child.process.kill('SIGKILL');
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
