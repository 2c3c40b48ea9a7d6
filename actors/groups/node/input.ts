/** Passes what the transport receives to the core. */
import { type Host, tell } from '../host/host.js';

/** Queues received bytes for the next turn of the run loop. */
export function take(host: Host, kind: 'datagram' | 'stream', bytes: Uint8Array, from: string): void {
  if (kind === 'datagram') host.observers.watcher?.packet(bytes);
  host.inbox.put({ kind, bytes, from });
  host.loop.wakeAtPoll();
}

/** Tells the core that this node has no connection to another one. `wasUp`: it had one before. */
export function streamDown(host: Host, to: string, why: string, wasUp: boolean): void {
  host.log.debug(`stream to ${to} is down: ${why}`);
  tell(host, { kind: 'stream-down', to, wasUp });
}
