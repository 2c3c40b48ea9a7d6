/**
 * Keeps a node's sockets joined to their IP multicast groups: that of the domain, and those of its channels.
 *
 * The kernel forgets the membership when the interface is recreated, even under the same name, and a switch may forget
 * it while a link is down. So this file polls the interface. If that has changed, or a multicast could not be sent, the
 * node joins the group again and sets the outgoing interface again.
 */
import type { Socket, RemoteInfo } from 'node:dgram';
import { networkInterfaces } from 'node:os';
import { formatAddress, usableInterfaces, type Interface } from '../addresses.js';
import { codeOf, messageOf } from '../errors.js';
import type { Reporter } from '../reporter.js';
import { closeSocket, openGroup, setBuffer, type Sockets } from './udp-sockets.js';
import type { MulticastPlace } from './multicast-options.js';
import { channelEndpoint } from './channels.js';

/**
 * How often to look at the interface, in milliseconds. That is well within the time of discovery: otherwise a node whose interface is back would
 * bootstrap a domain of its own before it hears the others. Looking costs some tens of microseconds.
 */
const pollMillis = 200;

/** What keeping the IP multicast membership needs. */
interface GroupMembershipOptions extends MulticastPlace, Sockets {
  readonly reporter: Reporter;
  /** A multicast arrived. */
  readonly received: (bytes: Buffer, from: RemoteInfo) => void;
  /** This node's address is gone, and its interface has another. Told at each poll. */
  readonly moved: (why: string) => void;
}

/** The memberships in IP multicast groups. They have nothing to do with a process group's. */
export class GroupMembership {
  /** The size of the socket's buffer that the system granted, in bytes. */
  readonly receiveBufferBytes: number;
  /** How often the node has joined the group anew. */
  rejoined = 0;
  /** A multicast could not be sent: at the next poll the node joins the group anew, whatever the interface looks like. */
  isSuspect = false;
  /** By multicast address. There is none if it could not be opened. */
  readonly #channels = new Map<string, Promise<Socket | void>>();
  readonly #timer: NodeJS.Timeout | undefined;
  #on: Interface;
  #looks: string;
  #fault = '';
  #polling: Promise<void> | undefined;
  #closing: Promise<unknown> = Promise.resolve();
  /** It is in the domain's group. */
  #socket: Socket;

  constructor(private readonly options: GroupMembershipOptions) {
    this.#socket = options.group;
    this.#on = options.on;
    this.#looks = looksOf(options.on);
    this.receiveBufferBytes = this.#listenTo(options.group, 'multicast');
    const poll = (): void => void (this.#polling ??= this.#poll().finally(() => (this.#polling = undefined)));
    // the loopback interface does not change
    if (!options.on.loopback) this.#timer = setInterval(poll, pollMillis).unref();
  }

  /** Has a socket for each of these channels, and for no other. */
  subscribe(channels: readonly number[]): void {
    this.#keepChannels(channels.map((channel) => channelEndpoint(this.options.multicast, channel).host));
  }

  /** Closes all sockets. Nobody may subscribe afterwards. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#polling;
    this.#keepChannels([]);
    await Promise.all([this.#closing, closeSocket(this.#socket)]);
  }

  #keepChannels(hosts: readonly string[]): void {
    for (const [host, opening] of this.#channels) {
      if (hosts.includes(host)) continue;
      this.#channels.delete(host);
      const closed = opening.then((socket) => socket && closeSocket(socket));
      this.#closing = this.#closing.then(() => closed);
    }
    const failed = (error: unknown): void =>
      this.options.reporter.report('channel', `a group's members send this node unicasts instead: ${messageOf(error)}`);
    for (const host of hosts)
      void this.#channels.getOrInsertComputed(host, () => this.#open(host, 'channel').catch(failed));
  }

  async #open(host: string, what: string): Promise<Socket> {
    const socket = await openGroup({ ...this.options.multicast, host }, this.#on);
    this.#listenTo(socket, what);
    return socket;
  }

  #listenTo(socket: Socket, what: string): number {
    const { received, reporter } = this.options;
    socket.on('message', received);
    socket.on('error', (error) => reporter.report(`${what}-${codeOf(error)}`, `${what} socket: ${error.message}`));
    return setBuffer(socket, 'Recv');
  }

  async #poll(): Promise<void> {
    const { on: first, multicast, reporter, moved } = this.options;
    const looks = looksOf(first);
    const hasChanged = looks !== this.#looks;
    if (!hasChanged && !this.isSuspect) return;
    this.isSuspect = false;
    this.#looks = looks;
    const tell = (what: string): void => reporter.report('link', `interface ${first.address} (${first.name}) ${what}`);
    const on = usableInterfaces().find(({ address }) => address === first.address);
    if (on === undefined) {
      const other = usableInterfaces().find(({ name, family }) => name === first.name && family === multicast.family);
      // look again until the node is closed, or has its address back
      this.isSuspect = other !== undefined;
      if (other !== undefined)
        moved(`${first.address} is gone from interface ${first.name}, which has ${other.address} now`);
      else if (hasChanged) tell('is down or gone: nothing is sent or received; bring it up');
      return;
    }
    try {
      await this.#join(on);
      this.#fault = '';
      if (hasChanged) tell(`has changed: ${formatAddress(multicast.host, multicast.port)} is joined anew`);
    } catch (error) {
      this.isSuspect = true;
      const why = messageOf(error);
      if (why !== this.#fault) reporter.report('link', `${why}; it is tried again and again`);
      this.#fault = why;
    }
  }

  /** Leaves the group first: the system counts the members on this machine, and tells the network only of the first and the last. */
  async #join(on: Interface): Promise<void> {
    const { multicast, unicast } = this.options;
    const former = this.#socket;
    try {
      former.dropMembership(multicast.host, on.forMulticast);
    } catch {
      // the system has forgotten the membership
    }
    this.#on = on;
    this.#socket = await this.#open(multicast.host, 'multicast');
    this.rejoined += 1;
    await closeSocket(former);
    unicast.setMulticastInterface(on.forMulticast);
    const hosts = [...this.#channels.keys()];
    this.#keepChannels([]);
    this.#keepChannels(hosts);
  }
}

/** A text that changes when the interface is made anew or loses its address; empty if the interface is gone or down. */
function looksOf({ name, address }: Interface): string {
  const all = networkInterfaces();
  const now = Object.keys(all).find((key) => all[key]?.some((each) => each.address === address)) ?? name;
  const addresses = all[now] ?? [];
  const own = addresses.filter((each) => each.address === address || (each.family === 'IPv6' && each.scopeid > 0));
  return addresses.length === 0 ? '' : JSON.stringify([now, addresses[0]?.mac, own]);
}
