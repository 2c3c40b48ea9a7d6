/** What the user has passed to `spawnReplicated` or `spawnMember`: the function and the props, without their types. */
import { ifPossible } from '../../../storage/disk/failures.js';
import type { Earlier, ReplicatedProps } from '../../types/props.js';
import type { View } from '../../types/views.js';

type AboutState =
  | 'initialState'
  | 'immutable'
  | 'snapshot'
  | 'summary'
  | 'digest'
  | 'deadline'
  | 'isEmpty'
  | 'setAside';

/** A member's function and props. docs/reference/options.md describes the props. */
export interface Behavior extends Required<
  Pick<ReplicatedProps<unknown, unknown>, AboutState | 'accept' | 'onTransfer'>
> {
  readonly f: (state: unknown, msg: unknown, ctx: unknown) => unknown;
  readonly onView: ((state: unknown, view: View, ctx: unknown) => unknown) | undefined;
  readonly onDirect: ((state: unknown, msg: unknown, ctx: unknown) => unknown) | undefined;
  readonly restore: ((snapshot: unknown, earlier: Earlier<unknown, unknown>) => unknown) | undefined;
  /**
   * Suspends or resumes the work that a restored backup has stored. Only shards and tools have it: see
   * member/composing/hold-deadlines.ts.
   */
  readonly onHold?: ((state: unknown, isHeld: boolean, mark: string) => void) | undefined;
  /**
   * True if the state is expendable: its messages do not count as writes when two domains of one name meet and one must
   * give way. Set for rate limits and topics in memory.
   */
  readonly isTransient?: boolean;
  /** True if the user has given an `onCrash`. */
  readonly isSupervised: boolean;
  /** False if the function has no parameter for the context: see messages/unanswered.ts. */
  readonly mayReply: boolean;
  /** True if `undefined` is a valid state: see member/calling/undefined-result.ts. */
  readonly mayBeUndefined: boolean;
  readonly initialStateFunc: ((ctx: unknown) => unknown) | undefined;
}

/** The versions that a member can run: see member/versions/. */
export interface Versioning {
  /** By version, the oldest first. */
  readonly behaviors: ReadonlyMap<number, Behavior>;
  /** The version with which a new group begins. */
  readonly first: () => number;
  /**
   * For a shard: how to treat the earlier versions that this program no longer has. See `ShardLayer.earlierVersions`.
   */
  readonly earlier?: { readonly areHeld: boolean; readonly remedy: string } | undefined;
  /** Returns the state for a later version, or a promise of it, and leaves the given one alone. */
  readonly upgrade: (state: unknown, from: number, to?: number) => unknown;
}

/** True if the prop `isEmpty` says that a state holds nothing. False without that prop, and if it throws. */
export function isEmpty(judge: Behavior['isEmpty'], state: unknown): boolean {
  return ifPossible(() => judge?.(state)) === true;
}
