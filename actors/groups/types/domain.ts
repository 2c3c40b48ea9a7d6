/** The domain as users see it: its nodes and groups, and the reasons why something waits. */
import type { GroupStatus } from '../../../lib/events.js';
import type { Order } from '../../../lib/membership/configuration.js';
import type { ShownTable } from './summary.js';
import type { Versions } from './versions.js';

/**
 * A node of the domain.
 *
 * @example
 * ```ts
 * const url = ({ metadata }: DomainNode) => metadata['url']; // each node was started with groups({ metadata: { url } })
 * domain(system).views.subscribe(({ nodes }) => console.log(nodes.map(url)));
 * ```
 */
export interface DomainNode {
  readonly name: string;
  readonly id: string;
  readonly address: string;
  /** The node's option `metadata`. */
  readonly metadata: Readonly<Record<string, string>>;
}

/**
 * A configuration of the domain on which its nodes have agreed.
 *
 * @example
 * ```ts
 * domain(system).views.subscribe(({ number, version, nodes }: DomainView) =>
 *   console.log(`state ${number}, protocol ${version}: ${nodes.map(({ id }) => id).join(' ')}`),
 * );
 * ```
 */
export interface DomainView {
  /** Grows by one with each agreed change. */
  readonly number: number;
  /** The packet version, which is the same at all nodes of a domain. */
  readonly version: number;
  /** The nodes, oldest first. */
  readonly nodes: readonly DomainNode[];
}

/**
 * A group of the domain, as every node knows it.
 *
 * @example
 * ```ts
 * const isHeldTwice = ({ kind, members }: DomainGroup) => kind === 'replicated' && members.length > 1;
 * console.log(domain(system).groups.filter(isHeldTwice).map(({ name }) => name));
 * ```
 */
export interface DomainGroup {
  readonly name: string;
  readonly kind: 'replicated' | 'plain';
  readonly order: Order;
  /** Ids of the nodes that have a member of the group, oldest first. */
  readonly members: readonly string[];
}

/**
 * Why a group makes no progress, as far as this node knows.
 *
 * @example
 * ```ts
 * const { status: now, since, queued, waiting }: Explanation = explain(stock);
 * console.log(`${now} since ${since.toISOString()}, ${queued} wait to be sent:`, waiting);
 * ```
 */
export interface Explanation {
  readonly group: string;
  readonly status: GroupStatus;
  /** The reason for the status, as given when the status began. */
  readonly why: string;
  /** When the status began. */
  readonly since: Date;
  readonly view: string | null;
  /**
   * Multicasts of this member that wait to be sent, because of flow control, a view change, or because there is no view
   * yet.
   */
  readonly queued: number;
  /** Multicasts of this member that are sent but not stable yet. */
  readonly unstable: number;
  /** Items that wait for the actor's function. */
  readonly mailbox: number;
  /**
   * The causes in words, the worst first. Each says what this member waits for, for which nodes, and for how long if
   * that is a second or more.
   */
  readonly waiting: readonly string[];
  /** The timers of `ctx.after`, if some are pending. */
  readonly timers?: PendingTimers;
  /** The targets that have not confirmed all of `ctx.send`, if there are any. The longest backlog comes first. */
  readonly sends?: readonly PendingSends[];
  /** The sends that wait in the inboxes of a shard's objects, if there are any. */
  readonly inbox?: { readonly count: number; readonly bytes: number };
  /** The messages that `BacklogFull` has stopped, or objects' failed sends and timers. `dropped` ones found no room. */
  readonly failed?: { readonly count: number; readonly bytes: number; readonly dropped: number };
  /** The versions of the function, if some process states one. */
  readonly versions?: Versions;
  /** The tables of the prop `summary`, if the member has that prop. */
  readonly summary?: readonly ShownTable[];
  /** For objects and sharded actors: their state in one line, such as `64 shards in 2 groups: ok`. */
  readonly shards?: string;
  /** Their groups, with the option `groups`. */
  readonly groups?: readonly GroupOfShards[];
}

/**
 * A group that holds a range of shards. Nodes are given by their names.
 *
 * @example
 * ```ts
 * const spell = ({ first, last, coordinator }: GroupOfShards) => `${first} to ${last} at ${coordinator}`;
 * ```
 */
export interface GroupOfShards {
  readonly group: string;
  readonly first: number;
  readonly last: number;
  readonly status: 'lost' | 'starting' | 'short' | 'moving' | 'ok';
  readonly holders: readonly string[];
  /** The holder that orders its messages, and runs the methods of its objects; null while none does. */
  readonly coordinator: string | null;
  /** While it splits: the shards that go, and what they wait for. */
  readonly split?: string;
}

/**
 * The pending timers of a group.
 *
 * @example
 * ```ts
 * const timers: PendingTimers | undefined = explain(stock).timers;
 * if (timers) console.log(`${timers.count} timers, the next in ${timers.nextIn} ms`);
 * ```
 */
export interface PendingTimers {
  readonly count: number;
  /** The bytes of their messages and names. */
  readonly bytes: number;
  /** The milliseconds until the next one is due. Negative if it is overdue. */
  readonly nextIn: number;
  /** The name of that timer, if it has one. */
  readonly nextName?: string;
}

/**
 * The sends of a group that one target has not confirmed.
 *
 * @example
 * ```ts
 * const sends: readonly PendingSends[] = explain(stock).sends ?? [];
 * for (const { target, count, why } of sends) console.log(`${count} wait for ${target}: ${why ?? 'under way'}`);
 * ```
 */
export interface PendingSends {
  /** The target's group. */
  readonly target: string;
  readonly count: number;
  /** The bytes of their messages. */
  readonly bytes: number;
  /** What holds them up, if this member knows. The oldest member transmits them, and knows most. */
  readonly why?: string;
}

/**
 * A group of which a node has taken the last copy along when it left.
 *
 * @example
 * ```ts
 * const leftovers: Leftover[] = await leaveDomain(system, { report: true });
 * for (const { group, why } of leftovers) console.error(`${group} was not handed over: ${why}`);
 * ```
 */
export interface Leftover {
  /** The group's name. That of a shard is like `carts+7of64`. */
  readonly group: string;
  /**
   * - `no-taker`: no other process was there, or none could take the state.
   * - `unfinished`: the state or its sends were still on their way.
   * - `cut-off`: the node was out of touch with its domain, and cannot know who else has the state.
   */
  readonly why: 'no-taker' | 'unfinished' | 'cut-off';
  /** True if the state stays in this node's directory. */
  readonly isOnDisk: boolean;
  /** The number of the group's sends that their targets have not confirmed. */
  readonly sends: number;
}
