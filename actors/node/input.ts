/** Passes what the transport receives to the core. */
import type { Node } from '../../lib/node/node.js';
import { allowsShortcut, Shortcut } from '../../transport/threads/shortcut.js';
import { noteAllocated } from '../codec/scavenging.js';
import { type Host, tell } from '../host/host.js';

/** Queues received bytes for the next turn of the transport actor. */
export function take(host: Host, kind: 'datagram' | 'stream', bytes: Uint8Array, from: string): void {
  if (kind === 'datagram') host.watcher?.packet(bytes);
  host.datagramsTaken += 1;
  tell(host, { kind, bytes, from });
}

/** Opens the way to other threads. With `rekey` there is none, since each message must go under the group key. */
export function openShortcut(host: Host, core: Node): Shortcut | undefined {
  if (host.options.rekey || !allowsShortcut(host.options.transport)) return undefined;
  return new Shortcut(core, {
    received(bytes, from) {
      noteAllocated(bytes.length);
      take(host, 'datagram', bytes, from);
    },
    wake: () => host.loop.wake(),
  });
}

/** Tells the core that this node has no connection to another one. `wasUp`: it had one before. */
export function streamDown(host: Host, to: string, why: string, wasUp: boolean): void {
  host.log.debug(`stream to ${to} is down: ${why}`);
  tell(host, { kind: 'stream-down', to, wasUp });
}

/** Encryption keeps a second copy of each message in memory, which counts as allocated too. */
export function noteEncrypted(host: Host, bytes: Uint8Array): void {
  if (host.keys !== undefined) noteAllocated(bytes.length);
}
