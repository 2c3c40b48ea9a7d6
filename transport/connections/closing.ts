/** Closes a node's connections: waits a limited time for written bytes to leave, then destroys what is still open. */
import type { Socket } from 'node:net';
import { within } from '../waiting.js';
import type { Listener } from './listener.js';

/**
 * How long the last bytes may take. A few megabytes take some tens of turns of the event loop, which are long in a process that is
 * busy; what is left then is lost.
 */
const closeMillisMax = 5000;

/**
 * Closes the listener, and all connections once `written` has resolved or taken too long. `sockets` are those that this
 * node has dialled. Resolves when nothing is open any more.
 */
export async function closeAll(
  listener: Listener,
  sockets: Iterable<Socket>,
  written: Promise<unknown>,
): Promise<void> {
  const listenerClosed = listener.close();
  await within(closeMillisMax, written, undefined);
  for (const socket of [...sockets, ...listener.sockets]) socket.destroy();
  await listenerClosed;
}
