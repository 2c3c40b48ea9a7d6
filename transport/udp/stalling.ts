/** A write timeout for a TCP connection whose peer has stopped reading. */
import type { Socket } from 'node:net';

/**
 * A connection that takes none of its backlog for so long is given up. Otherwise the system would hold the bytes for a
 * quarter of an hour. It is much longer than any failure detector waits, so it only ever cleans up.
 */
const stallMillisMax = 30_000;

/**
 * Calls `stalled` once a socket has taken nothing for 30 s although something waits. That takes two idle halves in a row, since
 * this process itself may have slept during the first.
 */
export function whenStalled(socket: Socket, stalled: (why: string) => void): void {
  let wasStalled = false;
  socket.setTimeout(stallMillisMax / 2);
  socket.on('timeout', () => {
    const isWaiting = socket.writableLength > 0;
    if (isWaiting && wasStalled) stalled(`took nothing for ${stallMillisMax} ms`);
    wasStalled = isWaiting;
    socket.setTimeout(stallMillisMax / 2);
  });
  socket.on('drain', () => {
    wasStalled = false;
  });
}
