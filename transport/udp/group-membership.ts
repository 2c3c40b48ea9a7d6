/**
 * Keeps a node's socket joined to the IP multicast group.
 *
 * The kernel forgets the membership when the interface is recreated, even under the same name, and a switch may forget
 * it while a link is down. So this file polls the interface. If that has changed, or a multicast could not be sent, the
 * node joins the group again and sets the outgoing interface again.
 */
import type { Socket } from 'node:dgram';
import type { RemoteInfo } from 'node:dgram';
import { networkInterfaces } from 'node:os';
import { formatAddress, usableInterfaces } from '../addresses.js';
import type { HostPort, Interface } from '../addresses.js';
import { codeOf, messageOf } from '../errors.js';
import type { Reporter } from '../reporter.js';
import { closeSocket, openGroup, setBuffer } from './udp-sockets.js';

/**
 * How often to look at the interface, in milliseconds. That is well within the time of discovery: otherwise a node whose interface is back would
 * bootstrap a domain of its own before it hears the others. Looking costs some tens of microseconds.
 */
const pollMillis = 200;

/** What keeping the IP multicast membership needs. */
export interface GroupMembershipOptions {
  readonly multicast: HostPort;
  readonly on: Interface;
  readonly reporter: Reporter;
  /** A multicast arrived. */
  readonly received: (bytes: Buffer, from: RemoteInfo) => void;
  /** The node has joined the group anew. From now on it must send by this interface. */
  readonly joinedAnew: (on: Interface) => void;
  /** This node's address is gone, and its interface has another. Told at each poll. */
  readonly moved: (from: Interface, to: Interface) => void;
}

/** A socket's membership in the IP multicast group. It has nothing to do with a process group's. */
export interface GroupMembership {
  /** The size of the socket's buffer that the system granted, in bytes. */
  readonly receiveBufferBytes: number;
  /** How often the node has joined the group anew. */
  readonly rejoined: number;
  /** A multicast could not be sent: at the next poll the node joins the group anew, whatever the interface looks like. */
  suspect(): void;
  close(): Promise<void>;
}

/** Keeps a node in the multicast group. `first`: a socket that is in the group. */
export function keepMembership(first: Socket, options: GroupMembershipOptions): GroupMembership {
  const { multicast, reporter } = options;
  const where = `${options.on.address} (${options.on.name})`;
  let socket = first;
  let known = looksOf(options.on);
  let isSuspect = false;
  let fault = '';
  let rejoined = 0;
  let polling: Promise<void> | undefined;
  let closing = false;

  function listenTo(next: Socket): number {
    next.on('message', options.received);
    next.on('error', (error) => reporter.report(`multicast-${codeOf(error)}`, `multicast socket: ${error.message}`));
    return setBuffer(next, 'Recv');
  }

  async function poll(): Promise<void> {
    const looks = looksOf(options.on);
    if (looks === known && !isSuspect) return;
    const hasChanged = looks !== known;
    isSuspect = false;
    known = looks;
    const on = usableInterfaces().find(({ address }) => address === options.on.address);
    if (on === undefined) {
      const other = usableInterfaces().find(
        ({ name, family }) => name === options.on.name && family === multicast.family,
      );
      // look again until the node is closed, or has its address back
      isSuspect = other !== undefined;
      if (other !== undefined) options.moved(options.on, other);
      else if (hasChanged) reporter.report('link', `interface ${where} is down or gone: nothing is sent or received`);
      return;
    }
    try {
      await join(on);
      fault = '';
      if (hasChanged)
        reporter.report(
          'link',
          `interface ${where} has changed: ${formatAddress(multicast.host, multicast.port)} is joined anew`,
        );
    } catch (error) {
      isSuspect = true;
      const why = messageOf(error);
      if (why !== fault) reporter.report('link', `${why}; it is tried again and again`);
      fault = why;
    }
  }

  /** Leaves the group first: the system counts the members on this machine, and tells the network only of the first and the last. */
  async function join(on: Interface): Promise<void> {
    try {
      socket.dropMembership(multicast.host, on.forMulticast);
    } catch {
      // the system has forgotten the membership
    }
    const next = await openGroup(multicast, on);
    rejoined += 1;
    if (closing) return closeSocket(next);
    listenTo(next);
    const former = socket;
    socket = next;
    options.joinedAnew(on);
    await closeSocket(former);
  }

  const receiveBufferBytes = listenTo(first);
  // the loopback interface does not change
  const timer = options.on.loopback
    ? undefined
    : setInterval(() => {
        polling ??= poll().finally(() => (polling = undefined));
      }, pollMillis).unref();
  return {
    receiveBufferBytes,
    get rejoined() {
      return rejoined;
    },
    suspect() {
      isSuspect = true;
    },
    async close() {
      closing = true;
      clearInterval(timer);
      await polling;
      await closeSocket(socket);
    },
  };
}

/** A text that changes when the interface is made anew or loses its address; empty if the interface is gone or down. */
function looksOf({ name, address }: Interface): string {
  const all = Object.entries(networkInterfaces());
  const [now = name, addresses = []] = all.find(([, some]) => some?.some((each) => each.address === address)) ?? [
    name,
    all.find(([each]) => each === name)?.[1],
  ];
  const own = addresses.filter((each) => each.address === address || (each.family === 'IPv6' && each.scopeid > 0));
  return own.length === 0 && addresses.length === 0 ? '' : JSON.stringify([now, addresses[0]?.mac, own]);
}
