/** The options that a user or a host may set, with defaults for a LAN. The fixed bounds are in `limits.ts`. */
import type { ServedRequests } from '../events.js';
import type { WallTime } from '../ids.js';
import { smallDomainMax } from '../limits.js';
import { letIn } from '../membership/authorizing.js';
import type { FormerIncarnation, ControlOptions } from '../membership/options.js';
import type { MemoryCopy } from '../wire/flush-messages.js';

/** What an observer says of itself, and its address. */
export type ObserverIdentity = Readonly<Record<'id' | 'name' | 'address' | 'metadata', string>>;

/** A state that a member has kept from an earlier incarnation. */
export interface KeptCopy extends MemoryCopy {
  /** What the group's time was when the node's own time was zero. */
  readonly timeOrigin: number;
  /** True if the history that it belongs to had writes. */
  readonly isWritten: boolean;
  /** The bootstrapper of the last lineage that has taken this process in as a continuation of the copy's own. */
  readonly heir?: number | undefined;
  /** The incarnation that had the state, and the group's id then. */
  readonly owner: { readonly incarnation: number; readonly group: number };
  /** True if the group went on without the owner (D24). It never resumes from this copy. */
  readonly isOutdated: boolean;
  /** The requests whose effects it contains. */
  readonly served: readonly ServedRequests[];
}

/** What a node passes to its next incarnation. */
export interface FormerNode extends FormerIncarnation {
  /** The states that its actors still have, by group. */
  readonly copies: ReadonlyMap<string, KeptCopy>;
}

/** Names, times and limits of a node. */
export interface NodeOptions extends ControlOptions {
  readonly former?: FormerNode | undefined;
  /** The domain's name. The node ignores domains of other names. */
  readonly domain: string;
  /** What the wall clock shows when the core's own time is zero; may be fractional. A `clock` event sets it anew. */
  readonly wall: WallTime;
  /** True if the host wants trace effects. */
  readonly trace: boolean;
  /** Describes the states of this node's members to an observer, in `summariesBytesMax` at most; '' for nothing. */
  readonly summaries?: (observerIdentity: ObserverIdentity) => string;
  /** True while an inspector reads this node's packets. The node then asks for those of all groups (A4). */
  readonly isTapped?: () => boolean;
  /** The largest datagram that this node sends. */
  readonly datagramBytesMax: number;
  /** True if the transport keeps the datagrams of each node in order, and loses them only with a connection. */
  readonly isLossless: boolean;
  /** Above this many unstable bytes, of all senders and groups together, nobody sends anything new. */
  readonly windowBytes: number;
  /** Replaces the limit of this name, so that light traffic uses channels too (A3). */
  readonly channelSavingMin?: number;
  /** A node with a round trip of at least so many milliseconds is far. With Infinity this node measures none. */
  readonly farFrom: number;
  /** Bytes of each slab of the retransmission buffer; 0: each frame has its own array. See multicasts/arena.ts. */
  readonly slabBytes: number;
  /** The most multicasts that may wait to be sent, per group. */
  readonly queueLengthMax: number;
  /** The largest payload of one multicast. */
  readonly messageBytesMax: number;
  /** Senders wait while a member's actor has more than this many bytes of delivered payloads to take in. */
  readonly backlogBytesMax: number;
}

/** Defaults for all options that are not names. */
export const defaults = {
  wall: 0,
  seed: 1,
  trace: false,
  weight: 1,
  process: '',
  metadata: '',
  voters: 0,
  hasFolder: false,
  isScript: false,
  isReturning: false,
  letterbox: '',
  dataDirectory: null,
  publicKey: '',
  authorize: letIn,
  challenge: null,
  quorum: 'majority',
  bootstraps: false,
  heartbeat: 100,
  timeout: 1000,
  timeoutMax: 3000,
  relayAbove: smallDomainMax,
  discovery: 400,
  discoveryMax: 1500,
  datagramBytesMax: 60_000,
  isLossless: false,
  windowBytes: 512 * 1024,
  farFrom: 20,
  slabBytes: 256 * 1024,
  queueLengthMax: 65_536,
  messageBytesMax: 16 * 1024 * 1024,
  backlogBytesMax: 16 * 1024 * 1024,
} as const;
