/**
 * Abstract Unix sockets (unix(7)) as the medium of a mesh. They have names but no files, and all processes of a network
 * namespace reach them. Anybody may take a name or connect to one, so the handshake has to show who is there.
 *
 * A node's address is 'local:PORT', with the port of its beacon.
 */
import type { Medium } from '../connections/medium.js';

const prefix = 'local:';

/** The address of the node whose beacon has this port. */
export function addressAt(port: number): string {
  return `${prefix}${port}`;
}

/** The port of the beacon of the node with this address. */
export function portOf(address: string): number {
  return Number(address.slice(prefix.length));
}

/** The name of a node's socket. `tag`: of its domain. */
export function socketName(tag: Uint8Array, address: string): string {
  return `\0nact-groups/${Buffer.from(tag).toString('hex')}/${portOf(address)}`;
}

/** The medium of the domain with this tag. */
export function unixMedium(tag: Uint8Array): Medium {
  return {
    addressFault: (address) =>
      /^local:[1-9]\d{0,4}$/.test(address) ? null : `'${address}' is no address of the default transport`,
    connectOptions: (address) => ({ path: socketName(tag, address) }),
    canBeHalfOpen: false,
  };
}
