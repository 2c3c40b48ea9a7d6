/** Finds the programs that one run of a job has started, and ends them by force. */
import type { ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

/** True where a job's process leads a process group of its own. Windows has none. */
export const hasGroups = process.platform !== 'win32';

/** A text in the environment of a run's programs, the folder of their parent in `/proc`, and its earlier children. */
export type Lineage = readonly [mark: string, task: string, earlier: readonly string[]];

/**
 * Sends a signal to a child process, unless it has ended. Under Deno, `child.kill` sends only the first signal, so a
 * halted process would never be killed.
 */
export function signalChild({ pid, exitCode, signalCode }: ChildProcess, signal: NodeJS.Signals): void {
  if (pid !== undefined && exitCode === null && signalCode === null) unlessGone(() => process.kill(pid, signal));
}

/** Does nothing if all of them have ended. */
export function killGroup(leader: number): void {
  unlessGone(() => process.kill(hasGroups ? -leader : leader, 'SIGKILL'));
}

/**
 * Ends the new children, all that bear the mark, and whatever has one of these as its parent or its session's leader.
 * Returns true if there were any. The searches are limited, since a job may supply new programs forever.
 */
export function killPrograms(lineage: Lineage | undefined, searches = 3): boolean {
  if (!lineage || searches === 0) return false;
  const [mark, task, earlier] = lineage;
  const { since } = statOf('self');
  const all = (unlessGone(() => readdirSync('/proc')) ?? []).filter(Number).map(statOf);
  const younger = all.filter((each) => each.since >= since);
  const found = new Set(childrenOf(task).filter((pid) => !earlier.includes(pid)));
  for (const { pid } of younger) if (textOf(`/proc/${pid}/environ`).includes(mark)) found.add(pid);
  // this loop also visits those that it adds
  for (const elder of found) for (const { pid, elders } of younger) if (elders.includes(elder)) found.add(pid);
  for (const pid of found) unlessGone(() => process.kill(Number(pid), 'SIGKILL'));
  if (found.size > 0) killPrograms(lineage, searches - 1);
  return found.size > 0;
}

function statOf(pid: string): { pid: string; elders: unknown[]; since: number } {
  const fields = /.*\) (.*)/s.exec(textOf(`/proc/${pid}/stat`))?.[1]?.split(' ') ?? [];
  return { pid, elders: [fields[1], fields[3]], since: Number(fields[19]) };
}

/** The pids of the children of a thread. */
export const childrenOf = (task: string): string[] => textOf(`${task}/children`).match(/\d+/g) ?? [];
const textOf = (file: string): string => unlessGone(() => readFileSync(file, 'latin1')) ?? '';

/** Gives undefined if the process has ended, or is another user's. */
export function unlessGone<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}
