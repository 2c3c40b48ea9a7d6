/**
 * The options of a node that a user or a runner may set, with defaults that suit a LAN. The bounds that nobody sets are
 * in `limits.ts`.
 */
import { type Allocate, cleared } from '../wire/bytes.js';
import type { Incarnation, Millis, WallTime } from '../ids.js';
import { type Authorize, letIn } from '../membership/authorizing.js';
import { type Versions, versions } from '../membership/protocol.js';
import type { Rules } from '../membership/state.js';

/** What an onlooker says of itself, and its address. */
export type Looker = Readonly<Record<'id' | 'name' | 'address' | 'metadata', string>>;

/** Names, times and limits of a node. */
export interface NodeOptions {
  /** The domain's name. The node ignores domains of other names. */
  readonly domain: string;
  /** The node's name, unique among the living of the domain. */
  readonly name: string;
  readonly incarnation: Incarnation;
  /** The address at which this node's transport receives unicasts and streams. */
  readonly address: string;
  /** What the wall clock shows when the core's own time is zero; a fraction is allowed. A `clock` event sets it anew. */
  readonly wall: WallTime;
  /** The seed for the few things that the node draws by chance (who retries first). */
  readonly seed: number;
  /** True if the runner wants trace effects. */
  readonly trace: boolean;
  /** No group forms before this many nodes are in. */
  readonly minimumNodes: number;
  /** This node's weight, a whole number. `minimumWeight` bounds the sum of the weights in a domain. */
  readonly weight: number;
  /**
   * A text that tells this process from all others of its machine, for nodes that can ask the system whether the
   * process lives; '' if there is none.
   */
  readonly process: string;
  /** What this node says of itself, for the `authorize` of the others. */
  readonly metadata: string;
  /**
   * The public key by which this node agrees on secrets with the others; '' if it has none. Either all nodes of a
   * domain have one, or none has.
   */
  readonly publicKey: string;
  /** The versions of the protocol that this node can speak. */
  readonly versions: Versions;
  /** Decides which nodes may join. */
  readonly authorize: Authorize;
  /** Describes the states of this node's members to an onlooker, in `summariesBytesMax` at most; '' for nothing. */
  readonly summaries?: (looker: Looker) => string;
  /**
   * Draws a number above zero that nobody can guess. A node that wants to join has to repeat the number, and so shows
   * that it is at the address that it gives.
   *
   * Null: no node has to do so. That is right under a key, which proves the address already, and within one machine.
   */
  readonly challenge: (() => number) | null;
  /** The rule that says which nodes may decide for the domain; the same at all nodes. */
  readonly quorum: Rules['quorum'];
  /**
   * A domain that weighs more than this never shrinks to this weight or below. A whole number of halves, the same at
   * all nodes.
   */
  readonly minimumWeight: number;
  /** True if the node founds its domain at once, without a look at others, because an operator has forced it on. */
  readonly founds: boolean;
  /** A node that has sent nothing for this long sends a heartbeat. */
  readonly heartbeat: Millis;
  /** A node that was not heard for this long is suspected. */
  readonly timeout: Millis;
  /**
   * The longest silence before a node is suspected. `timeout` grows up to this if the node was silent for long before,
   * or if that node or this one says that its event loop comes late.
   */
  readonly timeoutMax: Millis;
  /** How long a node looks for a domain before it founds one. */
  readonly discovery: Millis;
  /** How long it looks where the system cannot tell whether there is a process that merely stands still. */
  readonly discoveryMax: Millis;
  /** The largest datagram that this node sends. */
  readonly datagramBytesMax: number;
  /** Above this many unstable bytes, of all senders and groups together, nobody sends anything new. */
  readonly windowBytes: number;
  /**
   * Bytes of each piece of memory in which the node keeps frames until they are stable; 0: each frame has memory of its
   * own. See multicasts/arena.ts.
   */
  readonly slabBytes: number;
  /** Gives memory for frames, and for multicasts that come in several frames. */
  readonly allocate: Allocate;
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
  minimumNodes: 1,
  weight: 1,
  process: '',
  metadata: '',
  publicKey: '',
  versions,
  authorize: letIn,
  challenge: null,
  quorum: 'majority',
  minimumWeight: 0,
  founds: false,
  heartbeat: 100,
  timeout: 1000,
  timeoutMax: 3000,
  discovery: 400,
  discoveryMax: 1500,
  datagramBytesMax: 60_000,
  windowBytes: 512 * 1024,
  slabBytes: 256 * 1024,
  allocate: cleared,
  queueLengthMax: 65_536,
  messageBytesMax: 16 * 1024 * 1024,
  backlogBytesMax: 16 * 1024 * 1024,
} as const;
