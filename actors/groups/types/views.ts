/** Views of a group, and the members in them. */
import type { Ref } from 'nact';
import type { LeaveCause } from '../../../lib/membership/configuration.js';

/**
 * One member of a view.
 *
 * @example
 * ```ts
 * const { members, coordinator }: View = await firstValueFrom(views(room));
 * const bob: Member | undefined = members.find(({ name }) => name === 'bob');
 * dispatch(bob?.ref ?? coordinator.ref, { text: 'for you alone' }); // to its onDirect
 * ```
 */
export interface Member {
  /** The node's name. */
  readonly name: string;
  /** `name#incarnation`. It names one incarnation of the node and is never used again. */
  readonly id: string;
  /** Sends messages to this member alone, in order. They go to the member's `onDirect`. */
  readonly ref: Ref<unknown>;
}

/**
 * A member that has left or was lost, and why.
 *
 * @example
 * ```ts
 * const say = ({ name, cause }: Departure) => console.log(`${name} ${cause === 'left' ? 'has left' : 'was lost'}`);
 * views(room).subscribe(({ left }) => left.forEach(say));
 * ```
 */
export interface Departure extends Member {
  readonly cause: LeaveCause;
}

/**
 * The members of a group, as agreed among them: the same at every member. Immutable.
 *
 * @example
 * ```ts
 * // Shares out tasks without a message: all members have the same view, so they agree on who does what.
 * const isMine = (view: View, task: number) => task % view.members.length === view.rank;
 * views(room).subscribe((view) => console.log(view.cause, [0, 1, 2, 3].filter((task) => isMine(view, task))));
 * ```
 */
export interface View {
  /** Grows from view to view. It may skip numbers. */
  readonly id: string;
  readonly group: string;
  /** The members, oldest first. */
  readonly members: readonly Member[];
  /** This node's index in `members`. */
  readonly rank: number;
  /** The oldest member. */
  readonly coordinator: Member;
  readonly joined: readonly Member[];
  /** In the first view of a plain member it is empty. A replicated actor's first view has the same as the others'. */
  readonly left: readonly Departure[];
  /**
   * Why there is a new view, in words: `founded`, `joined: b`, `failed: c` or `left: a; joined: d`. It is `barrier` if
   * the only reason was a multicast with the order `barrier`.
   */
  readonly cause: string;
  /**
   * False at a side of a partition that has no quorum. Only a group with `whenCut: 'both'` has such views. The members of
   * other groups have the status `wedged` there.
   */
  readonly primary: boolean;
  /**
   * Only with `whenCut: 'both'`: the names of the members that were lost and have not come back. If there are any, this
   * view may be only one part of the group, since nobody can tell a crash from a partition.
   */
  readonly missing?: readonly string[];
  /** The id of this member's view before this one; null for its first view. */
  readonly previous: string | null;
}
