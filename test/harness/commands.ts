/** Commands that a test runs to their end. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { endWithThisProcess, kill, cli } from './stage.js';

/** How a command ended. */
export interface Ended {
  /** The exit status, or the name of the signal that ended it. */
  readonly code: number | string;
  readonly stdout: string;
  readonly stderr: string;
  readonly millis: number;
}

/** How a command runs. */
export interface CommandOptions {
  /** Its standard input. */
  readonly input?: string;
  readonly cwd?: string;
  /** The command is killed after this time: default two minutes. */
  readonly millisMax?: number;
  /** Gives the command a process group, which is killed as one: for commands that start others. */
  readonly isGroup?: boolean;
}

/** Runs a command to its end. Rejects if that takes too long. */
export async function run(command: string, args: readonly string[], options: CommandOptions = {}): Promise<Ended> {
  const { input = '', cwd, millisMax = 120_000, isGroup = false } = options;
  const from = performance.now();
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'pipe'], detached: isGroup, ...(cwd ? { cwd } : {}) });
  const end = () => kill(child, isGroup);
  const forget = endWithThisProcess(end);
  const timer = setTimeout(end, millisMax);
  // a command may end before it has read everything
  child.stdin.on('error', () => undefined);
  child.stdin.end(input);
  try {
    const [[code, signal], stdout, stderr] = await Promise.all([
      once(child, 'close') as Promise<[number | null, string | null]>,
      text(child.stdout),
      text(child.stderr),
    ]);
    const millis = performance.now() - from;
    if (millis >= millisMax) {
      throw new Error(`${command} ${args.join(' ')}: not within ${millisMax} ms\n${stdout}${stderr}`);
    }
    return { code: code ?? signal ?? 'unknown', stdout, stderr, millis };
  } finally {
    clearTimeout(timer);
    forget();
  }
}

/** Runs the command line `nact-groups` to its end. */
export function runCli(...args: readonly string[]): Promise<Ended> {
  return run(process.execPath, [cli, ...args]);
}

/** The same, with something on its standard input. */
export function feedCli(input: string, ...args: readonly string[]): Promise<Ended> {
  return run(process.execPath, [cli, ...args], { input });
}
