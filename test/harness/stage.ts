/**
 * Where a test with processes runs: a folder for traces and logs, and the processes that it started.
 *
 * The stage ends its processes, by their ids, when it is cleared and when the test's own process ends.
 */
import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';

/** The root of the repository, seen from the compiled file. */
export const root = fileURLToPath(new URL('../../..', import.meta.url));
/** The compiled command line. */
export const cli = path.join(root, 'dist/package/actors/operations/cli/cli.js');

/** A folder and processes. */
export interface Stage {
  readonly folder: string;
  /** Starts a process. Its standard error goes to a file in the folder; see {@link StartOptions} for the rest. */
  start(name: string, command: string, args: readonly string[], options?: StartOptions): ChildProcess;
  /** What a process of this stage has written to its log. */
  logOf(child: ChildProcess): string;
  /** The traces in the folder: all files that end with `.jsonl`. */
  traces(): string[];
  /** To be done when the stage is cleared, last first. */
  defer(action: () => void): void;
  /** Ends all processes, and removes the folder unless somebody is to look at its files. */
  clear(keep: boolean): void;
}

/** How a process is started. */
export interface StartOptions {
  /** Pipes for its standard input and output. Without them it reads nothing, and its output goes to the log. */
  readonly stdin?: boolean;
  readonly stdout?: boolean;
  /** An IPC channel. */
  readonly ipc?: boolean;
  readonly env?: Readonly<Record<string, string>>;
}

const endings = new Set<() => void>();
process.once('exit', () => {
  for (const end of endings) end();
});

/** Has something done when this process ends. The result takes that back. */
export function endWithThisProcess(end: () => void): () => void {
  endings.add(end);
  return () => endings.delete(end);
}

/** A stage for one test, which clears it at its end. The files of a test that failed stay, and its log names them. */
export function stageOf(t: ExecutionContext): Stage {
  const stage = openStage('test');
  t.teardown(() => {
    if (!t.passed) t.log(`traces and logs: ${stage.folder}`);
    stage.clear(!t.passed);
  });
  return stage;
}

/** An empty stage. */
export function openStage(name: string): Stage {
  const folder = mkdtempSync(path.join(tmpdir(), `nact-groups-${name}-`));
  const actions: (() => void)[] = [];
  const started = new Map<string, number>();
  const logs = new WeakMap<ChildProcess, string>();

  function clear(keep: boolean): void {
    forget();
    for (const action of actions.splice(0).reverse()) action();
    if (!keep) rmSync(folder, { recursive: true, force: true });
  }
  const forget = endWithThisProcess(() => clear(true));

  return {
    folder,
    defer: (action) => void actions.push(action),
    clear,
    logOf: (child) => readFileSync(logs.get(child) ?? '', 'utf8'),
    traces: () =>
      readdirSync(folder)
        .filter((file) => file.endsWith('.jsonl'))
        .map((file) => path.join(folder, file)),
    start(name, command, args, options = {}) {
      const incarnation = (started.get(name) ?? 0) + 1;
      started.set(name, incarnation);
      const file = path.join(folder, `${name}${incarnation > 1 ? `.${incarnation}` : ''}.log`);
      const log = openSync(file, 'a');
      const stdio: StdioOptions = [options.stdin ? 'pipe' : 'ignore', options.stdout ? 'pipe' : log, log];
      if (options.ipc) stdio.push('ipc');
      const child = spawn(command, args, { stdio, cwd: root, env: { ...process.env, ...options.env } });
      closeSync(log);
      logs.set(child, file);
      actions.push(() => kill(child));
      return child;
    },
  };
}

/** Kills a process that has not ended, or its whole process group. */
export function kill(child: ChildProcess, isGroup = false): void {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  try {
    process.kill(isGroup ? -child.pid : child.pid, 'SIGKILL');
  } catch {
    // it ended by itself just now
  }
}
