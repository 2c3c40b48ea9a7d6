/**
 * The protocol trace: what a node did, in JSON lines, one file per incarnation. The node writes each record before the
 * step takes effect, so the trace of a killed process is true as well.
 *
 * `t` is monotonic nanoseconds, `p` the node id; the writer adds both. The domain is traced as the group `$domain`.
 */
import type { LeaveCause, Order } from '../membership/configuration.js';

/**
 * Where something happens to a group's system state: its timers, outbox and counters. `c` names one copy of that state
 * in one process's memory, and `i` counts the records of the copy from 0. `replayed`: the member applies a log again.
 */
export interface CallPlace {
  readonly g: string;
  readonly c: string;
  readonly i: number;
  readonly dom: string;
  readonly v: string;
  readonly pos: number;
  readonly time: number;
  readonly replayed?: true;
}

/** A point in the history of a partitionable group, and the carried state `c`. `by`: the member's id in that view. */
export interface CarryPlace {
  readonly g: string;
  readonly c: string;
  readonly by?: string;
  readonly dom: string;
  readonly v: string;
  readonly pos: number;
}

/**
 * A record without its time and process.
 *
 * @example
 * ```ts
 * const isDelivery = (record: TraceRecord) => record.e === 'deliver';
 * const shop = await testDomain({ spawn: () => undefined });
 * console.log(shop.trace.filter(isDelivery).length);
 * ```
 */
export type TraceRecord = {
  /** Only in records of a node's component: the component's id, or '' while the node looks for a component. */
  readonly side?: string;
} & (
  | { readonly e: 'start'; readonly domain: string; readonly protocol: 1 }
  /** `dom` names the lineage that a `$domain` number or a group's view belongs to. */
  | {
      readonly e: 'view';
      readonly g: string;
      readonly v: string;
      readonly k: number;
      readonly m: readonly string[];
      readonly primary: boolean;
      readonly prev: string | null;
      readonly joined: readonly string[];
      readonly left: readonly (readonly [string, LeaveCause])[];
      readonly h?: string;
      /** Only for `$domain`: the nodes that left because their deaths are confirmed. */
      readonly dead?: readonly string[];
      /** Only for `$domain`: the nodes that keep their votes on disk, if any do. */
      readonly folders?: readonly string[];
      /** Only for `$domain`: the stated number of voters, if one is in force, and how many the configuration has. */
      readonly voters?: number;
      readonly seated?: number;
      readonly dom: string;
      /** Only for a group with `whenCut: 'both'`. */
      readonly divisible?: boolean;
      /** Only for a group with a name such as `x+1of4`: whether it is a shard. In an old trace each counts as one. */
      readonly shard?: boolean;
    }
  | { readonly e: 'blocked'; readonly g: string; readonly v: string }
  | {
      readonly e: 'send';
      readonly g: string;
      readonly id: string;
      readonly o: Order;
      readonly u: boolean;
      /** Null if the multicast is queued for a later view, see `xmit`. */
      readonly v: string | null;
      readonly h: string;
      /** The request that the multicast carries, if it does: see `ask`. */
      readonly r?: string;
    }
  | { readonly e: 'xmit'; readonly g: string; readonly id: string; readonly v: string }
  | { readonly e: 'sendfail'; readonly g: string; readonly id: string; readonly why: string }
  | {
      readonly e: 'deliver';
      readonly g: string;
      readonly id: string;
      readonly v: string;
      readonly o: Order;
      readonly u: boolean;
      /** Present for total multicasts and barriers. */
      readonly pos?: number;
      /** The time on which the members agreed together with the position. */
      readonly time?: number;
      readonly h: string;
      /**
       * The request that the multicast carries, if it does. `repeated`: the member delivered the request before, so
       * this delivery takes no effect.
       */
      readonly r?: string;
      readonly repeated?: boolean;
    }
  /**
   * The node has relied on its lease, which it judged after the time `since`. With the group `$domain`, it has told its
   * program of the lease. With another, it has answered a read with the state at position `pos` of view `v`.
   */
  | { readonly e: 'leased'; readonly g: string; readonly v: string; readonly pos?: number; readonly since: number }
  | { readonly e: 'stable'; readonly g: string; readonly id: string }
  /** All members of the view have everything up to this position on disk. */
  | { readonly e: 'durable'; readonly g: string; readonly v: string; readonly pos: number }
  /**
   * No member of a durable group had the state, and this one bootstraps view `v` of the lineage `dom`. It goes on from
   * the log that the node `from` wrote, which ends at `pos` in view `fromView` of the lineage `fromDom`. With the
   * initial state these three are null. `forced`: an operator has given up other logs.
   */
  | {
      readonly e: 'resumed';
      readonly g: string;
      readonly v: string;
      readonly dom: string;
      readonly pos: number;
      readonly from: string | null;
      readonly fromView: string | null;
      readonly fromDom: string | null;
      readonly forced: boolean;
    }
  /** `dom`: only for a partitionable group, whose components use the same view ids. */
  | {
      readonly e: 'hash';
      readonly g: string;
      readonly dom?: string;
      readonly v: string;
      readonly pos: number;
      readonly h: string;
    }
  /** This replica's state differed from that of the others at a position, so the replica fetches the state anew. */
  | { readonly e: 'diverged'; readonly g: string; readonly v: string; readonly pos: number }
  | { readonly e: 'state-out'; readonly g: string; readonly for: string; readonly v: string; readonly h: string }
  | { readonly e: 'state-in'; readonly g: string; readonly from: string; readonly v: string; readonly h: string }
  /** `id`: the multicast that carries the question. Null if the node asks through a member. */
  | {
      readonly e: 'ask';
      readonly g: string;
      readonly r: string;
      readonly id: string | null;
      readonly want: string | number;
    }
  /** A point-to-point message to another node, and from one; messages between two nodes are numbered from 1. */
  | { readonly e: 'tell'; readonly to: string; readonly n: number }
  | { readonly e: 'told'; readonly from: string; readonly n: number }
  /** `silent`: the member has said that it will not reply. */
  | { readonly e: 'answered'; readonly g: string; readonly r: string; readonly silent?: true }
  | {
      readonly e: 'asked';
      readonly g: string;
      readonly r: string;
      readonly outcome: string;
      readonly got: readonly string[];
      readonly missing: readonly string[];
    }
  /** The node goes on in a new component, from configuration `k` of the lineage or component `from`. */
  | { readonly e: 'part'; readonly from: string; readonly k: number }
  /** A delivery at the end of a membership in a partitionable group, to which no other member has agreed. */
  | {
      readonly e: 'transitional';
      readonly r?: string;
      readonly g: string;
      readonly id: string;
      readonly v: string;
      readonly h: string;
      readonly pos: number;
    }
  /** The member keeps its state of this point for a merge, under the name `c`. */
  | (CarryPlace & { readonly e: 'carry' })
  /** The member calls `merge` with the state `c`, whose last view had the members with the names `m`. */
  | (CarryPlace & { readonly e: 'merge'; readonly m: readonly string[] })
  /** The member drops its state `c`, because the group's state of this point contains it. */
  | (CarryPlace & { readonly e: 'contained' })
  /** The member bootstraps the group with its state `c`. */
  | (CarryPlace & { readonly e: 'adopt' })
  /** This multicast of a partitionable group is not the user's, so no merge has to keep it. */
  | { readonly e: 'internal'; readonly g: string; readonly id: string }
  /** The process goes on from its incarnation `was`, with that one's votes and its members of partitionable groups. */
  | { readonly e: 'reborn'; readonly was: string }
  /** The member gives up the state `c`, and its log says so. */
  | { readonly e: 'unmerged'; readonly g: string; readonly c: string; readonly why: string }
  /**
   * The replica has put a `ctx.send` to the group `to` into its outbox, or has taken one of the group `from`. A send is
   * named by its source, the epoch `f`, its target and the number `n`. `h` is '' if the target has refused it.
   */
  | (CallPlace & {
      readonly e: 'posted';
      readonly to: string;
      readonly f: string;
      readonly n: number;
      readonly h: string;
    })
  | (CallPlace & {
      readonly e: 'taken';
      readonly from: string;
      /** The address of its shard, unless that is the group's name. */
      readonly to?: string;
      readonly f: string;
      readonly n: number;
      readonly h: string;
    })
  /** What becomes of the group's timer `n`. `at` is its deadline; if `onView` sets it, -1 minus its delay. */
  | (CallPlace & {
      readonly e: 'timer';
      readonly op: 'set' | 'cancel' | 'fire';
      readonly n: number;
      readonly at: number;
    })
  /**
   * `confirmed`: the replica forgets the sends to `to` up to number `n`. `held`: it transmits them, and has to wait
   * before it tries again. `moving`: that has ended. `set-aside`: they are from the backup of a copy under another domain
   * name, and new sends pass them until they are `released`.
   */
  | (CallPlace & {
      readonly e: 'outbox';
      readonly op: 'confirmed' | 'held' | 'moving' | 'set-aside' | 'released';
      readonly to: string;
      readonly f: string;
      readonly n: number;
    })
  /** The copy of a system state goes on in view `v`. `prev`: its member's view before. */
  | (CallPlace & { readonly e: 'entered'; readonly prev: string | null })
  /** A replica hands a message or a read to a keyed actor. `k` is a hash of the key; `s` its shard, if not the group's first. */
  | (CallPlace & { readonly e: 'keyed'; readonly k: string; readonly s?: number })
  /** In the epoch `f` the replica gives up its last shards to the group `to`. `h` is a hash of their keys. */
  | (CallPlace & { readonly e: 'split'; readonly to: string; readonly f: string; readonly h: string })
  /** The replica begins with the shards that another group has given up in the epoch `f`, at position `n`. */
  | (CallPlace & { readonly e: 'split-off'; readonly f: string; readonly n: number; readonly h: string })
  /** An actor that states a version takes the message or the view at this position with version `n`. */
  | (Omit<CallPlace, 'c' | 'i' | 'time'> & { readonly e: 'version'; readonly n: number })
  /** The shard was given up, and the node offers the state of the epoch `f` in its place. */
  | { readonly e: 'given-up'; readonly g: string; readonly f: string }
  /**
   * The copy `c` of a system state, as it was after `i` records, has gone into a transfer or a snapshot; or it begins
   * with the bytes of one. `h` is the hash of these bytes.
   */
  | { readonly e: 'saved'; readonly g: string; readonly c: string; readonly i: number; readonly h: string }
  | { readonly e: 'loaded'; readonly g: string; readonly c: string; readonly h: string }
  | { readonly e: 'suspect'; readonly who: string; readonly why?: string }
  /** Without `g`: all groups at once. */
  | { readonly e: 'leave'; readonly g?: string }
  | { readonly e: 'left'; readonly g?: string }
  /** This incarnation has ended in the group `g`, or without `g` in all groups at once. */
  /** `to`: the membership goes on in this component. `rest`: undelivered requests that the member's copy takes (H3). */
  | {
      readonly e: 'excluded';
      readonly rest?: readonly string[];
      readonly to?: string;
      readonly g?: string;
      readonly v: string;
      readonly why: string;
    }
  | {
      readonly e: 'gauge';
      readonly unstable: number;
      readonly unstableBytes: number;
      readonly queued: number;
      readonly reorder: number;
      readonly reassembly: number;
      readonly rss: number;
      readonly lagMs: number;
    }
);

/**
 * A record as it stands in a trace.
 *
 * @example
 * ```ts
 * const viewsOnly = (record: Traced) => {
 *   if (record.e === 'view') console.log(record.t, record.p, record.m);
 * };
 * start(groups({ domain: 'shop', trace: viewsOnly }));
 * ```
 */
export type Traced = TraceRecord & { readonly t: number; readonly p: string };

/** The source of the sends by which an operator retries failed messages. No group can have this name. */
export const retrySource = '#failed';

/** A send whose number a lost history has used travels under its epoch, this mark, and the next epoch. */
export const forkMark = ' then ';
