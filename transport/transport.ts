/**
 * The interface between the protocol and the network: best-effort datagrams, to all nodes or to one, and streams that
 * are reliable and in order while they last. The core takes care of everything else: loss, order, liveness.
 */
import type { Found } from '../lib/events.js';
import type { Keyring } from './keyring.js';

/**
 * What a transport tells its user. Callbacks run on the event loop, never from inside a call into the transport.
 *
 * @example
 * ```ts
 * // Counts what arrives, whichever transport it is.
 * const counted = (open: TransportFactory, tell: (bytes: number) => void): TransportFactory =>
 *   (domain, handlers, ...rest) => {
 *     const wrapped: TransportHandlers = {
 *       ...handlers,
 *       datagram: (bytes, from) => (tell(bytes.length), handlers.datagram(bytes, from)),
 *     };
 *     return open(domain, wrapped, ...rest);
 *   };
 * ```
 */
export interface TransportHandlers {
  /** A datagram arrived; its bytes are the receiver's to keep. `from` is the address it came from, as far as it can be told. */
  datagram(bytes: Uint8Array, from: string): void;
  /** A message arrived on a stream; its bytes are the receiver's to keep. */
  stream(bytes: Uint8Array, from: string): void;
  /**
   * The stream to this address could not be opened or broke, and messages written to it may be lost. Told once per break.
   * `wasUp`: there was a connection in one direction or the other, so the peer may have crashed.
   */
  streamDown(to: string, why: string, wasUp: boolean): void;
  /** A part of a message has arrived from this address, so a node lives there. On a slow path the rest may take seconds. */
  arriving?(from: string): void;
  /** Something failed that no call can report; the transport goes on. */
  error(error: Error): void;
  /** The system refused a datagram for its size; smaller ones may pass. Told for each datagram. */
  tooLarge(): void;
  /**
   * This node's address is gone, so others cannot reach it any more. A transport that is opened anew would have another address. Told once
   * a second until this one is closed.
   */
  moved(why: string): void;
}

/**
 * An open transport. No method throws for what the network does.
 *
 * @example
 * ```ts
 * const describe = async (open: TransportFactory, handlers: TransportHandlers) => {
 *   const transport: Transport = await open('shop', handlers);
 *   console.log(transport.address, transport.description);
 *   await transport.close();
 * };
 * ```
 */
export interface Transport {
  /** Where others reach this node by unicast datagrams and by streams. */
  readonly address: string;
  /** True if what it carries stays on this machine, and no other machine can send to it. */
  readonly isLocal: boolean;
  /** True if only nodes with a key of the domain can read what it carries, or send to it. Default: false. */
  readonly isProtected?: boolean;
  /** True if each node is a process of its own on this machine, so that the system can tell who is dead. Default: false. */
  readonly isLoopback?: boolean;
  /**
   * True if the datagrams of each node arrive in order, and are lost only with a connection. A node then waits for a
   * datagram that others already have, and does not ask for it at once. Default: false.
   */
  readonly isLossless?: boolean;
  /** True if it may have been told of nodes on other machines. It then counts as reaching them, also if `isLocal`. Default: false. */
  readonly hasRemoteSeeds?: boolean;
  /** The largest datagram it takes, in bytes. */
  readonly datagramBytesMax: number;
  /** Bytes that its socket holds until the node reads them. Senders keep less than that under way. */
  readonly receiveBufferBytes: number;
  /** One line for the log: interface, addresses, buffer sizes asked for and granted. */
  readonly description: string;
  /**
   * Sends a datagram to every node of the domain. It may or may not come back to the sender. Returns true if the caller may change the bytes
   * again; otherwise they must never be changed.
   */
  multicast(bytes: Uint8Array): boolean;
  /** Sends a datagram to one address. */
  unicast(to: string, bytes: Uint8Array): void;
  /**
   * Channels carry one datagram to some nodes. Without them, a group that lacks some nodes of the domain sends a unicast
   * to each member. A channel is a number of 32 bits. It need not work: the nodes try it before they rely on it.
   */
  readonly channels?: {
    /** Receives the datagrams of these channels, 32 at most. Replaces the channels of the last call. */
    subscribe(channels: readonly number[]): void;
    /** Sends a datagram to the subscribers of a channel. Returns what `multicast` returns. */
    publish(channel: number, bytes: Uint8Array): boolean;
  };
  /** Sends a message of up to 1 MiB on the stream to this address, which is opened when needed. */
  stream(to: string, bytes: Uint8Array): void;
  /**
   * Keeps a liveness connection to each of these addresses: an open stream, so that `streamDown` tells of a crash
   * there. Replaces the addresses of the last call. A stream that breaks or cannot be opened is tried again, with
   * back-off. If it could not be opened and nothing was written to it, `streamDown` is not called.
   */
  tether(to: readonly string[]): void;
  /**
   * Finds out by a new connection whether anybody listens at this address. Takes two seconds at most. Never rejects.
   * `isKnown`: a node has been there, so only proof of its end may give `nobody`.
   */
  probe(to: string, isKnown?: boolean): Promise<Found>;
  /**
   * Tells at once whether any node leaves its packets unread. `somebody`: one does, so it stalls. `nobody`: none does.
   * `silence`: the transport cannot tell, which is also assumed if it lacks this method.
   * With a node's address and process id, it may answer for that node alone.
   */
  look?(address?: string, pid?: number): Found;
  /** Shows the machine's other processes that this node is in a running domain, also while its process stalls. */
  readonly directories?: {
    /** Shows this node as a member of a domain with the data directories of these ids. Undefined: it is no member. */
    show(ids: readonly string[] | undefined): void;
    /** True if members are shown, and none of them with the directory of this id. One call may miss a member. */
    showOnlyOthers(id: string): boolean;
  };
  /** Bytes that were given to `stream` for this address and that the system has not taken yet. */
  streamBacklog(to: string): number;
  /**
   * Tells the transport who is in the domain, by address, whenever that changes. A transport without multicast has to reach them all, besides
   * those that it finds by itself.
   */
  setNodes(addresses: readonly string[]): void;
  /** Datagrams that the system has not taken yet. */
  readonly datagramsPending: number;
  /** Counts since the transport was opened, by name: of datagrams that were lost here rather than on the way, and the like. */
  statistics(): Readonly<Record<string, number>>;
  /** Gives the system what was written, then closes everything. After `millisMax` it drops what a peer has not taken. */
  close(millisMax?: number): Promise<void>;
}

/**
 * Opens a transport for a domain. Under keys it must encrypt and authenticate everything that leaves the process, and say so by
 * `isProtected`. Rejects with an error that says what to do: port in use, no such interface.
 *
 * `insecure`: all who can reach the transport are trusted. Without that and without keys, a transport that other machines or
 * other users could reach must reject with an `ExposedError` before it opens a socket.
 *
 * `isScript`: a server on this machine may have the same options, so the transport must take no fixed port.
 *
 * `isObserver`: the process looks at the domain from outside, as a command does, and is none of its nodes.
 *
 * @example
 * ```ts
 * const byStage: TransportFactory = process.env['STAGE'] === 'live' ? tcp({ dns: 'shop.internal:7000' }) : local();
 * start(groups({ domain: 'shop', key, voters: 3, directory: '/var/lib/shop', transport: byStage }));
 * ```
 */
export type TransportFactory = (
  domain: string,
  handlers: TransportHandlers,
  keyring?: Keyring,
  insecure?: boolean,
  isScript?: boolean,
  isObserver?: boolean,
) => Promise<Transport>;
