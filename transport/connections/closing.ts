/** Closes a node's connections: waits a limited time for written bytes to leave, then destroys what is still open. */
import type { Socket } from 'node:net';
import { within } from '../patience.js';
import type { Door } from './door.js';

/**
 * How long the last bytes may take. A few megabytes take some tens of turns of the event loop, which are long in a process that is
 * busy; what is left then is lost.
 */
const closeMillisMax = 5000;

/**
 * Closes the door, and all connections once `written` has resolved or taken too long. `sockets` are those that this node has made.
 * Resolves when nothing is open any more.
 */
export async function closeAll(door: Door, sockets: Iterable<Socket>, written: Promise<unknown>): Promise<void> {
  const doorClosed = door.close();
  await within(closeMillisMax, written, undefined);
  for (const socket of [...sockets, ...door.sockets]) socket.destroy();
  await doorClosed;
}
