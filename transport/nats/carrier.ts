/**
 * Unreliable packets between the nodes of a domain over NATS. It encrypts, fragments and publishes them, and reverses
 * that on arrival.
 */
import { datagramBacklogBytesMax } from '../../lib/limits.js';
import { formatAddress, parseAddress, type HostPort } from '../addresses.js';
import { DatagramsIn } from '../encryption/datagrams-in.js';
import { EncryptedDatagrams } from '../encryption/encrypted-datagrams.js';
import { startTicks } from '../waiting.js';
import { Audience, cloggedBytes, type AudienceActions } from './audience.js';
import { payloadBytesMin } from './nats-options.js';
import { Fragmenter, Joiner } from './pieces.js';
import type { Interest, NatsSession } from './session.js';
import { PacketKind, writeSignal, type Signal, type Signalling } from './signals.js';
import { addressOf, channelName, domainSubject, drawId, idLength, idOf } from './subjects.js';
import { type NatsSetup, Uplink } from './uplink.js';

/** The callbacks of a carrier. They never run from inside a call. */
export interface CarrierEvents {
  /** A packet came; its bytes are the receiver's. */
  packet(bytes: Uint8Array, from: string): void;
  /** The server knew no subscriber for the signal with this number. This notice is not authenticated. */
  bounced(number: number): void;
  /** This node has lost its server. */
  lost(why: string): void;
}

/** Stands for all nodes, in place of an id. */
export const all = 'all';

/** The packets of one node. */
export class Carrier implements Signalling {
  readonly id = drawId();
  readonly address = addressOf(this.id);
  /** How the domain's subjects begin. */
  readonly subject: string;
  readonly #uplink: Uplink;
  readonly #encrypted: EncryptedDatagrams | undefined;
  readonly #cutter = new Fragmenter(this.id);
  readonly #joiner = new Joiner();
  readonly #incoming: DatagramsIn;
  readonly #audience = new Audience(this.#audienceActions());
  #timer: NodeJS.Timeout | undefined;
  #events: CarrierEvents | undefined;
  #number = 0;
  #dropped = 0;

  constructor(private readonly options: NatsSetup) {
    const { settings, domain, keyring, reporter } = options;
    this.subject = domainSubject(settings.subject, domain);
    this.#uplink = new Uplink(options, this.#interest());
    const send = (parts: readonly Uint8Array[], to: HostPort | null): void =>
      this.#publish((to && idOf(formatAddress(to.host, to.port))) ?? all, parts);
    this.#encrypted = keyring && new EncryptedDatagrams({ keyring, domain, own: parseAddress(this.address), send });
    // the memory of a message stays the client's
    const hear = (bytes: Uint8Array, from: string): void => this.#hear(keyring ? bytes : bytes.slice(), from);
    this.#incoming = new DatagramsIn(this.#encrypted ?? 'none', reporter, hear);
  }

  /** Connects. With a key it then challenges the other nodes. Rejects if no server serves this node. */
  async open(events: CarrierEvents): Promise<NatsSession> {
    const session = await this.#uplink.open((why) => events.lost(why));
    this.#events = events;
    this.#timer = startTicks(() => this.#audience.tick());
    this.#encrypted?.challengeAll();
    return session;
  }

  /**
   * Sends a datagram to an id, to {@link all} or on a channel, unless too much waits for the server. Keeps none of its bytes.
   * A channel's subscribers are the members of a view, so the send window bounds what waits for one that does not read.
   */
  datagram(to: string | number, bytes: Uint8Array): void {
    const id = typeof to === 'number' ? channelName(to) : to;
    if ((this.#uplink.session?.backlog ?? 0) > datagramBacklogBytesMax || this.#audience.isClogged(id)) {
      this.#dropped += 1;
      return;
    }
    const receivers = (id === all ? this.#audience.receivers : undefined) ?? [id];
    const packet = Buffer.concat([Uint8Array.of(PacketKind.datagram), bytes]);
    if (typeof to === 'string' && to !== all) this.#carry(id, packet);
    else {
      const parts = this.#encrypted?.encryptMulticast(packet) ?? [packet];
      for (const each of receivers) this.#publish(each, parts);
    }
    for (const each of receivers) {
      if (each === all) this.#audience.countCommon(bytes.length);
      else this.#audience.count(each, bytes.length);
    }
  }

  /** Subscribes to these channels, and to no other. */
  subscribe(channels: readonly number[]): void {
    this.#uplink.interest.channels = channels.map((channel) => `${this.subject}.${channelName(channel)}`);
    this.#uplink.session?.follow();
  }

  /** Takes note of the addresses of the domain's nodes. */
  setNodes(addresses: readonly string[]): void {
    this.#audience.members = addresses.flatMap((address) => idOf(address) ?? []).filter((id) => id !== this.id);
  }

  nextNumber(): number {
    return ++this.#number;
  }

  send(to: string, signal: Signal): void {
    const id = idOf(to);
    if (id !== undefined) this.#carry(id, writeSignal(signal, id));
  }

  ask(to: string, signal: Signal): void {
    const id = idOf(to);
    if (id === undefined) setImmediate(() => this.#events?.bounced(signal.number));
    else this.#carry(id, writeSignal(signal, id), `${this.subject}.${this.id}.${signal.number}`);
  }

  /** Counts for the transport's statistics. */
  statistics(): Record<string, number> {
    return {
      datagramsDropped: this.#dropped,
      ...this.#incoming.statistics(),
      datagramsDamaged: this.#joiner.damaged,
      serversLost: this.#uplink.losses,
    };
  }

  /** Says farewell, and closes the connection. */
  close(): Promise<void> {
    this.#events = undefined;
    clearInterval(this.#timer);
    this.#carry(all, Uint8Array.of(PacketKind.farewell));
    return this.#uplink.close();
  }

  #interest(): Interest {
    const [common, own] = [`${this.subject}.${all}`, `${this.subject}.${this.id}`];
    const bounces = `${own}.`;
    const take = (bytes: Uint8Array, subject: string): void => {
      if (subject.startsWith(bounces)) {
        const number = Number(subject.slice(bounces.length));
        this.#audience.bounced(number);
        return this.#events?.bounced(number);
      }
      const joined = this.#events && bytes.length > 0 ? this.#joiner.join(bytes) : null;
      if (joined !== null) this.#incoming.take(joined.frame, addressOf(joined.id));
      if (subject === common) this.#audience.countCommon(bytes.length);
    };
    return { publications: [common, own], subscriptions: [common, own, `${bounces}*`], channels: [], take };
  }

  #audienceActions(): AudienceActions {
    return {
      probe: (id) => {
        const number = this.nextNumber();
        this.ask(addressOf(id), { kind: PacketKind.probe, number, offset: 0 });
        return number;
      },
      announce: (id) => this.#carry(all, Buffer.concat([Uint8Array.of(PacketKind.clogged), Buffer.from(id, 'hex')])),
      report: (id) => {
        const what = `the node at ${addressOf(id)} has not answered ${cloggedBytes / 2 ** 20} MiB of messages`;
        this.options.reporter.report('nats-clogged', `${what}: it gets no more until it does`);
      },
    };
  }

  #carry(id: string, packet: Uint8Array, reply?: string): void {
    const encrypted = this.#encrypted;
    if (id === this.id) setImmediate(() => this.#events?.packet(new Uint8Array(packet), this.address));
    else if (encrypted === undefined) this.#publish(id, [packet], reply);
    else this.#publish(id, id === all ? encrypted.encryptMulticast(packet) : encrypted.encryptUnicast(packet), reply);
  }

  #publish(id: string, parts: readonly Uint8Array[], reply?: string): void {
    const { session } = this.#uplink;
    if (session === undefined || session.payloadBytesMax < payloadBytesMin) {
      this.#dropped += 1;
      return;
    }
    const bytesMax = Math.min(session.payloadBytesMax, this.options.settings.payloadBytesMax);
    for (const piece of this.#cutter.cut(parts, bytesMax)) session.publish(`${this.subject}.${id}`, piece, reply);
  }

  #hear(packet: Uint8Array, from: string): void {
    const id = idOf(from);
    if (id !== undefined && packet[0] === PacketKind.farewell) this.#audience.forget(id);
    else if (id !== undefined) this.#audience.heard(id);
    if (packet[0] !== PacketKind.clogged) return this.#events?.packet(packet, from);
    const named = idOf(addressOf(Buffer.from(packet.subarray(1, 1 + idLength / 2)).toString('hex')));
    if (named !== undefined && named !== this.id) this.#audience.told(named);
  }
}
