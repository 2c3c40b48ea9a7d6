/**
 * Identifies this process among all past and future processes of its machine, so that another process can ask the system whether it is
 * dead. With /proc, an identity consists of the id of the boot, the id of the PID namespace, the process id and the start time.
 *
 * A process is dead if no process has its id, if the process with its id started at another time, or if it is a zombie. If the system
 * cannot say for certain, the process does not count as dead: it may be on another machine, in another container, or hidden.
 *
 * Without /proc, as on macOS and Windows, an identity is the bare process id. If another process has taken that id, the death goes
 * unnoticed. If none has it, the process may still live in another container. So the core also waits until nobody listens at the node's
 * address (`lib/membership/deaths.ts`).
 */
import { readFileSync, readlinkSync } from 'node:fs';
import { bareIdMark } from '../../../../lib/membership/deaths.js';

/** The identity of this process. */
export function ownProcess(): string {
  try {
    const stat = statOf(process.pid);
    if (stat !== undefined) return `${whereabouts()} ${process.pid} ${stat.started}`;
  } catch {
    // falls back to the bare process id
  }
  return `${bareIdMark}${process.pid}`;
}

/** True if the process with this identity is dead, as the process with the identity `own` sees it. */
export function isDead(identity: string, own: string): boolean {
  try {
    const [boot = '', space = '', pid, started, ...rest] = identity.split(' ');
    const number = Number(pid);
    if (!Number.isSafeInteger(number) || number < 1 || rest.length > 0) return false;
    if (identity.startsWith(bareIdMark) || own.startsWith(bareIdMark)) return isNobody(number);
    const stat = statOf(number);
    if (stat && stat.started === started && stat.state !== 'Z' && stat.state !== 'X') return false;
    // /proc may hide the processes of other users
    return `${boot} ${space}` === whereabouts() && (stat !== undefined || isNobody(number));
  } catch {
    return false;
  }
}

/** The id under which this process finds the one with this identity in /proc, if it does. */
export function pidOf(identity: string): number | undefined {
  const [, where, pid, started] = /^(\S+ \S+) (\d+) (\d+)$/.exec(identity) ?? [];
  try {
    return pid && where === whereabouts() && statOf(Number(pid))?.started === started ? Number(pid) : undefined;
  } catch {
    return undefined;
  }
}

/** The boot and the PID namespace. Within these, a process id and a start time identify one process. */
function whereabouts(): string {
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  return `${boot} ${readlinkSync('/proc/self/ns/pid')}`;
}

/** The state and start time of a process; undefined if /proc shows no such process. Throws if /proc cannot be read. */
function statOf(pid: number): { readonly state: string; readonly started: string } | undefined {
  let text: string;
  try {
    text = readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ESRCH') return undefined;
    throw error;
  }
  // the program's name, in parentheses, comes first and may itself contain parentheses
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, started] = [fields[0], fields[19]];
  if (state === undefined || started === undefined) throw new Error('/proc/PID/stat is not in the format of proc(5)');
  return { state, started };
}

/** True if the system certainly has no process with this id. */
function isNobody(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}
