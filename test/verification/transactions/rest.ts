/** What must not be there after a run, simulated or real. */
import type { Ref } from 'nact';
import { leftoversAt } from '../objects/leftovers.js';
import { phrases } from '../../harness/phrases.js';
import type { Workload } from './workload.js';

/** No fault explains such a line of the log. */
export const alarming = new RegExp(
  `TypeError|${phrases('a bug', 'cannot be understood', 'cannot be decoded', 'differ at', 'differs from the others', 'leaves out').source}`,
);

/** The open calls of a process, and the locks, decisions, sends and timers in its replicas. */
export async function unfinishedAt(system: Ref<never>, { open, program }: Workload): Promise<string[]> {
  const kept = (await leftoversAt(system)).filter((line) => / (locks|decisions|inboxes|timers),/.test(line));
  const faults = kept.map((line) => `LEFT: ${line}`);
  return open > 0 ? [...faults, `SERVED: ${open} calls of ${program.label} have not ended`] : faults;
}
