/**
 * Detects a stalled process of this machine by its unread multicasts, from the kernel's table of UDP sockets.
 *
 * All nodes of a domain on a machine have a socket at the domain's multicast address, and Linux lists each with the
 * length of its receive queue. A queue that stays filled belongs to a process that is busy or stopped. A process that
 * has ended has no socket.
 */
import { opendirSync, readFileSync, readlinkSync } from 'node:fs';
import type { Found } from '../../lib/events.js';
import { addressBytes, type HostPort } from '../addresses.js';

/** A probe reads so many file descriptors of a process. Those of a busy server would stall the prober. */
const descriptorsMax = 512;

/**
 * Checks the sockets at this multicast address. `somebody`: one has unread datagrams. `nobody`: none has. `silence`:
 * the system does not tell. This process's own socket counts too, since the process reads before it checks.
 * With `pid`, only the sockets of that process count.
 */
export function lookForUnread({ host, port, family }: HostPort, pid?: number): Found {
  try {
    const table = readFileSync(family === 4 ? '/proc/net/udp' : '/proc/net/udp6', 'latin1');
    // the system prints an address as words in the machine's own byte order
    const words = new Uint32Array(addressBytes(host).buffer, family === 4 ? 12 : 0);
    const local = `${Array.from(words, (word) => hex(word, 8)).join('')}:${hex(port, 4)}`;
    const sockets = new Map<string, boolean>();
    for (const line of table.split('\n')) {
      // "sl: local_address rem_address st tx_queue:rx_queue tr:when retrnsmt uid timeout inode", as proc(5) has it
      const [, address, , , queues = '', , , , , inode = ''] = line.trim().split(/\s+/);
      if (address === local) sockets.set(`socket:[${inode}]`, Number.parseInt(queues.split(':')[1] ?? '0', 16) > 0);
    }
    if (pid !== undefined) return lookAtProcess(pid, sockets);
    return [...sockets.values()].includes(true) ? 'somebody' : 'nobody';
  } catch {
    return 'silence';
  }
}

/** `sockets` says of each whether it has unread datagrams. A process that shows none of them gives `silence`. */
function lookAtProcess(pid: number, sockets: ReadonlyMap<string, boolean>): Found {
  let found: Found = 'silence';
  const folder = opendirSync(`/proc/${pid}/fd`);
  try {
    for (let count = 0; count < descriptorsMax; count++) {
      const descriptor = folder.readSync();
      if (descriptor === null) break;
      const hasUnread = sockets.get(targetOf(`/proc/${pid}/fd/${descriptor.name}`));
      if (hasUnread) return 'somebody';
      if (hasUnread === false) found = 'nobody';
    }
    return found;
  } finally {
    folder.closeSync();
  }
}

/** What a file descriptor refers to; empty if it has been closed meanwhile. */
function targetOf(link: string): string {
  try {
    return readlinkSync(link);
  } catch {
    return '';
  }
}

function hex(value: number, digits: number): string {
  return value.toString(16).toUpperCase().padStart(digits, '0');
}
