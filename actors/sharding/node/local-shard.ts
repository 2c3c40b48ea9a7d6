/** One node's state for one shard. Each part in shard-parts/ owns one concern, and changes independently of the others. */
import type { LocalMember } from '../../groups/host/local-member.js';
import type { RowTransfers } from '../../storage/store/row-transfers.js';
import { CommitBrake } from '../fetching/pace.js';
import { Availability } from './shard-parts/availability.js';
import { EarlyJoin } from './shard-parts/early-join.js';
import { GivingUp } from './shard-parts/giving-up.js';
import { Hosting } from './shard-parts/hosting.js';
import { MemberFailures } from './shard-parts/member-failures.js';
import { Prefetch } from './shard-parts/prefetch.js';
import { SlowCalls } from './shard-parts/slow-calls.js';

/**
 * A shard as this node sees it. A replicated group holds a range of shards, and has the name of the first, its *head*.
 * The parts that concern a whole group, such as `hosting` and `availability`, count only at the head.
 */
export class LocalShard {
  /** Whether this node runs a member of the group. */
  readonly hosting = new Hosting();
  /** How this node's last members of the group have failed. */
  readonly failures = new MemberFailures();
  /** Whether this node joins the group before the placement has assigned it. */
  readonly earlyJoin = new EarlyJoin();
  /** Whether calls fail because no node has the group's state. */
  readonly availability = new Availability();
  /** An operator's requests to abandon a lost state. */
  readonly givingUp = new GivingUp();
  /** Sends and fetches the group's stored rows. Set at the spawn, on the hosts of durable objects only. */
  rows: RowTransfers | undefined;
  /** Whether this node has fetched enough of those rows to join. */
  readonly prefetch = new Prefetch();
  /** Throttles the group's commits while another node catches up. */
  readonly brake = new CommitBrake();
  /** The calls that block this shard. */
  readonly slowCalls = new SlowCalls();
  #head: LocalShard = this;

  /** `group` is the name of the group that this shard heads, or would head after a split. */
  constructor(
    readonly number: number,
    readonly group: string,
  ) {}

  /** The first shard of the group that holds this one. It is a cache of the placement, and may lag behind a split. */
  get head(): LocalShard {
    return this.#head;
  }

  /** This node's member of the group that this shard heads, from its spawn until it has ended. */
  get member(): LocalMember | undefined {
    return this.hosting.member;
  }

  /** Notes which group holds this shard according to the placement. */
  moveUnder(head: LocalShard): void {
    this.#head = head;
  }
}
