/** The state, events and effects of group rekeying at one incarnation of a node. */
import type { ConfigNumber, Incarnation, Millis, NodeId } from '../ids.js';
import { domainTag } from '../membership/membership.js';
import type { Config, NodeInfo } from '../membership/configuration.js';
import { type PacketHeader, tagOf } from '../wire/packet.js';
import type { Cipher } from './cipher.js';
import { type Epoch, GroupKeys, latestEpoch } from './group-keys.js';
import type { GroupKeyMessage } from './messages.js';

/** How a packet travels. `to`: an address. */
export type PacketRoute =
  | { readonly kind: 'multicast' }
  | { readonly kind: 'publish'; readonly channel: number }
  | { readonly kind: 'unicast' | 'stream'; readonly to: string };

/** A packet as it came, from an address. */
export interface ReceivedPacket {
  readonly by: 'datagram' | 'stream';
  readonly bytes: Uint8Array;
  readonly from: string;
}

/** What happens to a node. */
export type KeyingEvent =
  /**
   * The domain has a new configuration, which this node is in. The host tells the node of each configuration, before
   * it sends anything that follows from the configuration. `key`: 32 random bytes, which become the group key if this
   * node begins an epoch.
   */
  | { readonly kind: 'state'; readonly config: Config; readonly key: Uint8Array }
  /** The core sends a packet. */
  | { readonly kind: 'send'; readonly way: PacketRoute; readonly bytes: Uint8Array }
  /** A packet came. */
  | ({ readonly kind: 'receive' } & ReceivedPacket)
  /** It is time for what `nextTick` has announced. */
  | { readonly kind: 'tick' };

/** What the host has to do, in order. */
export type KeyingEffect =
  /** Send a packet. One without users' messages has the very bytes that the core has given. */
  | { readonly kind: 'send'; readonly way: PacketRoute; readonly bytes: Uint8Array }
  /** Hand a packet to the core, in the clear. */
  | ({ readonly kind: 'take' } & ReceivedPacket)
  /** Tell the core that the stream to this address is down: what it was to carry is lost. */
  | { readonly kind: 'stream-down'; readonly to: string; readonly why: string }
  /** Tell the operator. */
  | { readonly kind: 'warn'; readonly message: string };

/** What a node needs to know at the start of an incarnation. */
export interface KeyingOptions {
  /** The name of the domain. */
  readonly domain: string;
  readonly self: NodeId;
  readonly cipher: Cipher;
  /** What one key may encrypt, in blocks of 16 bytes. */
  readonly blocksMax: number;
}

/** An encrypted section that this node cannot decrypt yet, with the packet that it came in. */
export interface Encrypted extends Omit<ReceivedPacket, 'bytes'> {
  readonly header: PacketHeader;
  readonly head: Uint8Array;
  readonly section: Uint8Array;
}

/** One incarnation of a node. */
export class Keying {
  /** The domain's name on the wire. */
  readonly domain: number;
  readonly keys: GroupKeys;
  config: Config | null = null;
  nodes: ReadonlyMap<Incarnation, NodeInfo> = new Map();
  /** The number of the first configuration that this incarnation was in. */
  entered: ConfigNumber = 0;
  /** This node encrypts nothing under a key of an epoch before this one. */
  needed: Epoch = 0;
  /** The last key that this node was given and could not judge yet. */
  offered: Extract<GroupKeyMessage, { kind: 'give' }> | null = null;
  /** When this node asks for the key; `Infinity` if it lacks none. */
  askAt: Millis = Infinity;
  /** Requests for the key since this node last had the current one. */
  asks = 0;
  /** Packets that wait for a key to encrypt them, the oldest first. */
  held: { readonly way: PacketRoute; readonly bytes: Uint8Array }[] = [];
  heldBytes = { datagram: 0, stream: 0 };
  /** Sections that wait for a key to decrypt them, the oldest first. */
  readonly waiting = new Set<Encrypted>();
  waitingBytes = 0;
  /** Keys that came into use, packets that waited for one, and packets that were refused, or dropped above a limit. */
  readonly counts = { groupKeysTaken: 0, payloadsHeld: 0, payloadsRefused: 0, payloadsDropped: 0 };
  effects: KeyingEffect[] = [];

  constructor(readonly options: KeyingOptions) {
    this.domain = tagOf(options.domain);
    this.keys = new GroupKeys(options.cipher, options.blocksMax);
  }
}

/** True if this node may encrypt users' payloads. */
export function isReady({ keys, needed }: Keying): boolean {
  return latestEpoch(keys) > 0 && latestEpoch(keys) >= needed;
}

/** The node that draws the keys of this configuration. */
export function oldestOf({ nodes }: Config): NodeInfo {
  return nodes[0] as NodeInfo;
}

/** What the header of a packet says of a configuration. */
export function stampOf({ id, number }: Config): Pick<PacketHeader, 'lineage' | 'number'> {
  return { lineage: domainTag(id), number };
}

/** The beginning of a log line, and what `obstacle` says. */
export function waitingFor(config: Config): string {
  return `this node waits for the group key of ${oldestOf(config).id}`;
}
