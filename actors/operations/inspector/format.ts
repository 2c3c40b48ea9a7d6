/**
 * The data that the inspector sends to its page, and that `nact-groups watch --json` prints. Programs read it.
 *
 * Events are records of the protocol trace, so that the same code shows a running domain and a trace file. There is one
 * more kind of record: a member has received a multicast.
 */
import type { GroupStatus } from '../../../lib/events.js';
import type { Hearing, Matrix } from '../../../lib/inspection/inspect.js';
import type { GroupOrder } from '../../../lib/membership/configuration.js';
import type { ShardName } from '../../../lib/shard-names.js';
import type { Traced } from '../../../lib/trace/format.js';
import type { Explanation, PendingSends, PendingTimers } from '../../groups/types/domain.js';
import type { ShownTable } from '../../groups/types/summary.js';

/**
 * The ack vector of member `p`, heard here at `t`, says that `p` has received a multicast. Only `p` itself knows when
 * it delivers it.
 */
export interface Received {
  readonly t: number;
  readonly p: string;
  readonly e: 'received';
  readonly g: string;
  readonly id: string;
}

/** A record of an event that was seen. `t` is in monotonic nanoseconds of this machine, as in a trace. */
export type Seen = Traced | Received;

/** A node as another node sees it. */
export interface NodeSeen extends Omit<Hearing, 'id'> {
  /** `name#incarnation`. */
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly weight: number;
  readonly metadata: Readonly<Record<string, string>>;
}

/** Something that a member waits for, and the nodes that it waits for. */
export interface WaitSeen {
  readonly what: string;
  readonly who: readonly string[];
  /** Duration of the wait in milliseconds, exact to the second; 0 if unknown. */
  readonly millis: number;
}

/** The state of the observing node's own member of a group. */
export interface OwnMember extends Pick<Explanation, 'status' | 'why' | 'queued' | 'unstable' | 'mailbox'> {
  /** The time at which it took this status, in milliseconds since the epoch. */
  readonly since: number;
}

/** A member that waits, by its own account. */
export interface MemberWaits {
  readonly group: string;
  /** Node id. */
  readonly node: string;
  readonly status: GroupStatus;
  readonly waiting: readonly WaitSeen[];
  /** Set if this stands for so many shards of the actors that `group` names. */
  readonly shards?: number;
}

/** A view with its cause. */
export interface ViewSeen {
  readonly id: string;
  /** Node ids, oldest first. */
  readonly members: readonly string[];
  readonly cause: string;
  /** Only in a view of a component without a quorum. */
  readonly primary?: false;
  /** Milliseconds since the epoch. */
  readonly at: number;
}

/** How a type of objects or a tool is doing, in the whole domain. */
export interface Health {
  readonly level: 'good' | 'warn' | 'bad' | 'unknown';
  /** `ok`, or what is wrong. */
  readonly words: string;
  /** At least so many sends and timers keep failing. */
  readonly failing: number;
  /** So many messages or jobs have failed for good, and wait for an operator. */
  readonly failed: number;
  /** At least so many objects could not be read within the last hour. */
  readonly unreadable: number;
}

/** A group of the domain. */
export interface GroupSeen {
  readonly name: string;
  readonly kind: 'replicated' | 'plain';
  readonly order: GroupOrder;
  /** The last view that the domain has agreed on. */
  readonly view: string;
  /** Node ids, oldest first. */
  readonly members: readonly string[];
  /** Null if the observing node has no member of this group. */
  readonly own: OwnMember | null;
  /** The latest views that were seen here, newest first. */
  readonly views: readonly ViewSeen[];
  /**
   * Only for sharded actors: their number of shards. The shards' groups are not listed, apart from the selected one.
   * `timers` and `sends` are those of all shards; at a node, of those that it holds.
   */
  readonly shards?: number;
  /** Only for objects and sharded maps: their groups. The title is their state in one line. */
  readonly overview?: ShownTable;
  /** Only for sharded actors and tools. */
  readonly health?: Health;
  /** Only for a shard: the name of its actors, and its number. */
  readonly shard?: ShardName;
  /** The tables of the group's prop `summary`, if any are known here. */
  readonly summary?: readonly ShownTable[];
  /** Its pending timers, if any are known here. `nextIn` is in milliseconds, and negative if that timer is overdue. */
  readonly timers?: Omit<PendingTimers, 'nextName'>;
  /** Its unconfirmed sends by target, if any are known here, and the number of targets that are left out. */
  readonly sends?: readonly PendingSends[];
  readonly targetsOmitted?: number;
}

/** The stability matrix of a group. */
export interface MatrixSeen extends Pick<Matrix, 'received' | 'paused'> {
  readonly group: string;
  readonly view: string;
  /** Node ids, by rank. */
  readonly members: readonly string[];
  /**
   * `own`: the matrix of a member in this process. `heard`: put together from packets since the first page was opened.
   */
  readonly source: 'own' | 'heard';
}

/** All that a page shows of a domain at one moment, as one node knows it. */
export interface DomainSnapshot {
  readonly domain: string;
  /** The id of the observing node; from outside the domain, a name that is no node's. */
  readonly self: string;
  readonly isOutside: boolean;
  /** The nodes of this process from which a page can look at the domain. */
  readonly lookers: readonly string[];
  /** The number of the configuration; 0 before this node has joined. */
  readonly number: number;
  readonly phase: 'opening' | 'running' | 'leaving' | 'left' | 'refused';
  /** What is missing for a quorum; null if there is one. */
  readonly lack: string | null;
  /** Only while the observing node is in a component without a quorum: the ids of the nodes there. */
  readonly side?: readonly string[];
  readonly nodes: readonly NodeSeen[];
  /** Members that wait for something: those of the observing node, or from outside those of all nodes. */
  readonly waits: readonly MemberWaits[];
  readonly groups: readonly GroupSeen[];
  /** Number of groups that are left out. */
  readonly groupsOmitted: number;
  /** The matrix of the selected group; null if nothing is known. */
  readonly matrix: MatrixSeen | null;
  /** Set for a page without the inspector's token. It gets no keys, metadata, summaries or causes of failures. */
  readonly lacksToken?: true;
}

/** Activity during about a second. */
export interface Rates {
  /** Milliseconds since the epoch. */
  readonly at: number;
  /** Multicasts a second, including this node's own, with their bytes; `byGroup` has the multicasts of each group. Those of a shard also count for its actors. */
  readonly multicasts: number;
  readonly bytes: number;
  readonly byGroup: Readonly<Record<string, number>>;
  /** Deliveries a second to this node's members. */
  readonly deliveries: number;
  /** Packets sent and received a second. */
  readonly packets: number;
  /** Number of views that were installed or agreed on in this time. */
  readonly views: number;
  /** Time from hearing a multicast to its delivery here: median and 99th percentile of the sampled ones. */
  readonly delivery: Percentiles | null;
  /** Time from hearing a multicast until all members of the view are known to have it. */
  readonly stability: Percentiles | null;
  /** Bytes at this node's members that are not known to be stable. */
  readonly unstableBytes: number;
  /** Delay of this node's event loop, in milliseconds. */
  readonly lag: number;
}

/** Median and 99th percentile, in milliseconds. */
export interface Percentiles {
  readonly p50: number;
  readonly p99: number;
}

/** Events since the last message of this kind. */
export interface RecordsMessage {
  readonly records: readonly Seen[];
  /** One of so many multicasts is sampled. */
  readonly every: number;
  /** The present time on the clock of the records. */
  readonly clock: number;
  /** Number of records that were dropped because the page was too slow. */
  readonly lost: number;
}
