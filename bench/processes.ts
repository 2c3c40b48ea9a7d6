/**
 * The processes of a measurement. They are killed by their ids when this process ends, and also end by themselves when
 * it has gone. So none is left behind.
 */
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** Separates a domain from others on the machine. */
export interface Network {
  readonly domain: string;
  /** The multicast address. */
  readonly address: string;
  readonly port: number;
}

/** Longer than any usual run. */
const lifeMillisMax = 15 * 60 * 1000;

const living = new Set<ChildProcess>();
process.once('exit', () => {
  for (const child of living) child.kill('SIGKILL');
});

let networks = 0;

/** A random multicast address, port and domain, which others on this machine are unlikely to use. */
export function privateNetwork(): Network {
  networks += 1;
  const { pid } = process;
  return {
    domain: `bench-${pid}-${networks}`,
    address: `239.255.${(pid >> 8) & 0xff}.${pid & 0xff}`,
    port: 20_000 + ((pid * 31 + networks * 7) % 20_000),
  };
}

/** Starts a process that runs the compiled file `url`. Its only argument is the assignment, as JSON. */
export function startProcess(url: URL, assignment: unknown, execArgv: readonly string[] = []): ChildProcess {
  const child = fork(fileURLToPath(url), [JSON.stringify(assignment)], {
    // the flags of V8 with which the user has started the benchmark
    execArgv: [...process.execArgv.filter((flag) => /space-size|heap-growing/.test(flag)), ...execArgv],
    // sends large arrays of numbers as bytes
    serialization: 'advanced',
  });
  return adopt(child);
}

/** Kills a process when this one ends. */
export function adopt(child: ChildProcess): ChildProcess {
  living.add(child);
  child.once('exit', () => living.delete(child));
  return child;
}

/** True if a process that was started here has not ended. */
export function isLiving(child: ChildProcess): boolean {
  return living.has(child);
}

/** Ends the calling process with its parent, and after a time that no run takes. */
export function endWithParent(millisMax = lifeMillisMax): void {
  setTimeout(() => process.exit(1), millisMax).unref();
  process.once('disconnect', () => process.exit(1));
}

/** The assignment of the calling process. */
export function assignmentOf<T>(): T {
  return JSON.parse(process.argv[2] ?? '') as T;
}
