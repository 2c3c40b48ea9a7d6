/** Passes commands and answers, as lines, between the benchmark and a program in another language. */
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { sendersOf } from '../plan.js';
import { assignmentOf, endWithParent } from '../processes.js';
import type { Answer, Assignment, Command, Traffic } from '../protocol.js';

/** The benchmark does not count what it sends, nor its pauses. */
const unknown: Traffic = { datagrams: NaN, bytes: NaN, withoutData: NaN, acks: NaN, payloadBytes: NaN };
const noPauses = { p50: NaN, p99: NaN, p999: NaN, longest: NaN, garbage: NaN };

function answer(message: Answer): void {
  process.send?.(message);
}

function fail(error: unknown): void {
  answer({ kind: 'failed', why: error instanceof Error ? (error.stack ?? error.message) : String(error) });
}

/** A command as a line for the program. */
function lineOf(command: Exclude<Command, { kind: 'end' }>, isSender: boolean): string {
  switch (command.kind) {
    case 'run':
      return `run ${command.warmUpMillis} ${command.measuredMillis} ${isSender ? 1 : 0}`;
    case 'stop':
      return 'stop';
    case 'drain':
      return `drain ${command.sent.join(' ')}`;
  }
}

/** An answer from a line of the program. */
function answerOf(line: string, description: string): Answer {
  const [kind = '', ...values] = line.split(' ');
  const numbers = values.map(Number);
  switch (kind) {
    case 'ready':
      return { kind, description };
    case 'full':
      return { kind };
    case 'measured': {
      const [millis = NaN, cpuSeconds = NaN, memory = NaN, ...delivered] = numbers;
      const sample = { millis, cpuSeconds, memory, memoryBefore: NaN, delivered, traffic: unknown, pauses: noPauses };
      return { kind, sample };
    }
    case 'stopped':
      return { kind, sent: numbers[0] ?? NaN };
    case 'drained': {
      const [missing = NaN, misordered = NaN, damaged = NaN, ...delivered] = numbers;
      return { kind, tallied: { missing, misordered, damaged, delivered }, traffic: unknown };
    }
    default:
      return { kind: 'failed', why: `the program says: ${line}` };
  }
}

/** What differs from program to program. */
interface Program {
  readonly description: string;
  /** More to say if the program ends by itself. */
  readonly lastWords?: () => string;
  /** True if it has handled a line that is no answer. */
  readonly takes?: (line: string) => boolean;
}

/** Serves the parent through a program that has started. */
export function relay(child: ChildProcess, { point, index }: Assignment, program: Program): void {
  const { pid, stdin, stdout, stderr } = child;
  if (pid === undefined || !stdin || !stdout || !stderr) throw new Error('setpriv could not be started');
  let said = '';
  stderr.on('data', (data: Buffer) => (said = data.toString().trim()));
  child.once('exit', (code, signal) => {
    fail(new Error(`the program ended with ${code ?? signal ?? 'nothing'}: ${said}${program.lastWords?.() ?? ''}`));
  });
  createInterface(stdout).on('line', (line) => {
    if (!program.takes?.(line)) answer(answerOf(line, program.description));
  });
  const isSender = sendersOf(point).includes(index);
  process.on('message', (command: Command) => {
    if (command.kind !== 'end') {
      stdin.write(`${lineOf(command, isSender)}\n`);
      return;
    }
    // the program ends when its input does
    child.removeAllListeners('exit').once('exit', () => process.exit(0));
    stdin.end();
  });
}

/** Calls `begin` with the assignment of this process, and reports every error to the parent. */
export function serveProgram(begin: (assignment: Assignment) => void): void {
  endWithParent();
  process.on('uncaughtException', fail);
  try {
    begin(assignmentOf<Assignment>());
  } catch (error) {
    fail(error);
  }
}
