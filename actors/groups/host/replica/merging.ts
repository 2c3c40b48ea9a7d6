/**
 * What a member of a partitionable group (`whenCut: 'both'`) needs for merges. Each side of a partition, or
 * *component*, changes its own state. When the partition heals, members *carry* these states to the group, which merges
 * them.
 *
 * This file has plain data. The functions are in member/merging/.
 */
import type { GroupStatus } from '../../../../lib/events.js';
import type { OwnMulticasts } from '../../queues/receipts.js';
import type { Timer } from '../runtime/runtime.js';

/**
 * A version vector of what has gone into a state: the last multicast of each sender, and each component or lineage that
 * has had a view. A sender counts anew in each of its memberships, so that its numbers have no gaps. Insertion order is age.
 *
 * Keys that begin with `~` are *marks*: each stands for the order of a view up to the last multicast of one sender. The
 * value is 1 if that sender has brought the mark, and 0 otherwise. A merged state as a whole has a mark too.
 */
export type MergedContents = Map<string, number>;

/** The part of a group's state that the library keeps. It is the same at all members. */
export class Ancestry {
  contents: MergedContents = new Map();
  /** The names of members that were lost and have not come back. */
  missing: readonly string[] = [];
  /** The keys in `contents` of this view's members, by rank, as far as they have sent something. */
  senders: string[] = [];
  /** A hash of the order in this view so far, and what it was at each sender's last multicast, by rank. */
  order = 0;
  orders: number[] = [];
  /** The marks of this member's own multicasts in its latest views. Only this field differs between members. */
  own: readonly string[] = [];
}

/** The last state of a component that has ended. */
export interface CarriedState {
  /** Names this state in traces. */
  readonly id: string;
  /** The names of the members of its last view. */
  readonly members: readonly string[];
  readonly contents: MergedContents;
  readonly chunks: readonly Uint8Array[];
}

/** A member's part in merges. */
export class Merging {
  /** The states that this member has brought along and that the group's state does not contain yet, oldest first. */
  carried: readonly CarriedState[] = [];
  /** The own multicasts of each former incarnation whose deliveries the actor has not finished, oldest first. Their receipts stay open. */
  readonly formerMulticasts: OwnMulticasts[] = [];
  /** Set while the member waits for an older member of its component to send the same states. */
  timer: Timer | undefined;
  /** The status that the member shows once its states are merged. */
  status: { readonly status: GroupStatus; readonly why: string } | undefined;

  /** Takes the user's `merge`. */
  constructor(readonly merge: (state: unknown, other: unknown, ctx: unknown) => unknown) {}
}
