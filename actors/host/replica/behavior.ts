/** What the user has passed to `spawnReplicated` or `spawnMember`: the function and the props, without their types. */
import type { Deadline } from '../../types/composing.js';
import type { Client } from '../../types/context.js';
import type { Earlier, TransferProgress } from '../../types/props.js';
import type { View } from '../../types/views.js';

/** The user's `accept`, which decides about requests from outside the group. */
type Accept = (request: { readonly message: unknown; readonly from: Client }) => unknown;

/** A member's function and props. docs/options.md describes the props. */
export interface Behavior {
  readonly f: (state: unknown, msg: unknown, ctx: unknown) => unknown;
  readonly onView: ((state: unknown, view: View, ctx: unknown) => unknown) | undefined;
  readonly onDirect: ((state: unknown, msg: unknown, ctx: unknown) => unknown) | undefined;
  readonly snapshot: ((state: unknown) => unknown) | undefined;
  readonly restore: ((snapshot: unknown, earlier: Earlier<unknown, unknown>) => unknown) | undefined;
  readonly summary: ((state: unknown) => unknown) | undefined;
  readonly digest: ((state: unknown) => string) | undefined;
  readonly deadline: ((state: unknown) => Deadline<unknown> | undefined) | undefined;
  readonly isEmpty: ((state: unknown) => boolean) | undefined;
  readonly setAside: ((state: unknown) => unknown) | undefined;
  readonly accept: Accept | undefined;
  readonly onTransfer: ((progress: TransferProgress) => void) | undefined;
  /** True if the function never changes the state that it gets, but returns a new one; undefined if the user has not said. */
  readonly immutable: boolean | undefined;
  /** True if the user has given an `onCrash`. */
  readonly isSupervised: boolean;
  /** False if the function has no parameter for the context: see messages/unanswered.ts. */
  readonly mayReply: boolean;
  /** True if `undefined` is a valid state: see member/returned.ts. */
  readonly mayBeUndefined: boolean;
  readonly initialState: unknown;
  readonly initialStateFunc: ((ctx: unknown) => unknown) | undefined;
}

/** The versions that a member can run: see member/versions/. */
export interface Versioning {
  /** By version, the oldest first. */
  readonly behaviors: ReadonlyMap<number, Behavior>;
  /** The version with which a new group begins. */
  readonly first: () => number;
  /** Returns the state for a later version, or a promise of it, and leaves the given one alone. */
  readonly upgrade: (state: unknown, from: number, to?: number) => unknown;
}
