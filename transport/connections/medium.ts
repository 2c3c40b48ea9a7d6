/** What connections are made of: TCP, or the sockets of one machine. Handshakes and messages are the same on each. */
import { isIP, type NetConnectOpts } from 'node:net';
import { addressFault, parseAddress } from '../addresses.js';

/** A kind of stream socket, and the addresses that lead to one. */
export interface Medium {
  /** Says why a text cannot be a peer's address; null if it can. */
  readonly addressFault: (address: string) => string | null;
  /** How to connect to an address that has no fault. */
  readonly connectOptions: (address: string) => NetConnectOpts;
  /** Says why this node can never connect to an address, and what to do; null if it can. */
  readonly obstacle?: (address: string) => string | null;
  /** True if the other end can vanish without a trace. Only then does silence end a connection. */
  readonly canBeHalfOpen: boolean;
}

/** TCP keep-alive probes an idle connection after five seconds, so that one to a dead machine does not stay for ever. */
export const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 5000 };

/** TCP. `localAddress`: where outgoing connections come from; undefined: the system chooses. */
export function tcpMedium(localAddress: string | undefined): Medium {
  return {
    addressFault,
    connectOptions(address) {
      const { host, port, family } = parseAddress(address);
      const from = localAddress !== undefined && isIP(localAddress) === family ? { localAddress } : {};
      return { host, port, ...from, ...socketOptions };
    },
    canBeHalfOpen: true,
  };
}
