/** Ends a job's process by force, together with the programs that the job has started. */

/** True where a job's process leads a process group of its own. Windows has none. */
export const hasGroups = process.platform !== 'win32';

/** Does nothing if all of them have ended. */
export function killGroup(leader: number): void {
  try {
    process.kill(hasGroups ? -leader : leader, 'SIGKILL');
  } catch {
    // nobody is left
  }
}
