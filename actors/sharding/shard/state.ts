/** The replicated state of a shard, and the messages of its group. */
import type { History } from '../history.js';
import type { TimerIndex, TimerName } from './timers.js';

/** A shard's state. Snapshots on disk hold it in this form. */
export interface ShardState {
  /** Undefined before its first view. */
  history: History | undefined;
  /** The state of each actor, by key. */
  readonly actors: Map<string, unknown>;
  readonly timers: TimerIndex;
  /** The number of the last timer without a name. */
  lastTimer: number;
  /** The last result of `ctx.stamp`. */
  lastStamp: number;
  /** True once an actor has had a message. */
  isWritten: boolean;
  /** With a layer: what the keys share, and the last claim with the number of its commits. */
  shared?: unknown;
  term?: { readonly id: number; readonly node: string; commits: number };
}

/** A message to one actor. That of a timer ends with the timer's name, and a commit with its term and number. */
export type KeyedMessage = readonly [
  key: string,
  message: unknown,
  timer?: TimerName | undefined,
  term?: number,
  commit?: number,
];

/** A message to the shard itself. */
export type ShardCommand =
  | readonly [null, 'read', key: string]
  | readonly [null, 'keys', after: string | null, prefix?: string]
  | readonly [null, 'count' | 'clear' | 'purge' | 'claim'];

/** The state with which a shard begins. */
export function emptyShard(): ShardState {
  return { history: undefined, actors: new Map(), timers: new Map(), lastTimer: 0, lastStamp: 0, isWritten: false };
}

/** A copy that stays as it is while the shard goes on, if the actors' states are immutable. */
export function snapshotOf(state: ShardState): ShardState {
  const timers = [...state.timers].map(([key, names]) => [key, names instanceof Set ? new Set(names) : names] as const);
  return { ...state, actors: new Map(state.actors), timers: new Map(timers) };
}
