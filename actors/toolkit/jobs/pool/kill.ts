/** Finds the programs that the jobs of a thread or process have started, and ends them by force. */
import { readdirSync, readFileSync } from 'node:fs';

/** True where a job's process leads a process group of its own. Windows has none. */
export const hasGroups = process.platform !== 'win32';

/** A text in the environment of the programs, and the folder of their parent in `/proc`, which only Linux has. */
export type Lineage = readonly [mark: string, task: string | undefined];

/** Does nothing if all of them have ended. */
export function killGroup(leader: number): void {
  unlessGone(() => process.kill(hasGroups ? -leader : leader, 'SIGKILL'));
}

/** Ends the programs, also those that they start meanwhile. Returns true if there were any. */
export function killPrograms(lineage: Lineage, killed: readonly string[] = []): boolean {
  const found = programsOf(lineage).filter((pid) => !killed.includes(pid));
  for (const pid of found) unlessGone(() => process.kill(Number(pid), 'SIGKILL'));
  if (found.length > 0) killPrograms(lineage, [...killed, ...found]);
  return found.length > 0;
}

/** The children, all that bear the mark, and whatever has one of these as its parent or the leader of its session. */
export function programsOf([mark, task]: Lineage): string[] {
  if (!task) return [];
  const { since } = statOf('self');
  const all = (unlessGone(() => readdirSync('/proc')) ?? []).filter(Number).map(statOf);
  const younger = all.filter((each) => each.since >= since);
  const found = new Set(textOf(`${task}/children`).match(/\d+/g));
  for (const { pid } of younger) if (textOf(`/proc/${pid}/environ`).includes(mark)) found.add(pid);
  // this loop also visits those that it adds
  for (const elder of found) for (const { pid, elders } of younger) if (elders.includes(elder)) found.add(pid);
  return [...found];
}

function statOf(pid: string): { pid: string; elders: unknown[]; since: number } {
  const fields = /.*\) (.*)/s.exec(textOf(`/proc/${pid}/stat`))?.[1]?.split(' ') ?? [];
  return { pid, elders: [fields[1], fields[3]], since: Number(fields[19]) };
}

const textOf = (file: string): string => unlessGone(() => readFileSync(file, 'latin1')) ?? '';

/** Gives undefined if the process has ended, or is another user's. */
export function unlessGone<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}
