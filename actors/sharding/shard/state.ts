/** The replicated state of a group of shards, and its messages. */
import type { Bequest } from '../../groups/member/composing/split-state.js';
import type { History } from '../history.js';
import type { TimerIndex, TimerName } from './timers.js';

/** The state of one shard within its group. */
export interface Part {
  /** The state of each actor, by key. */
  readonly actors: Map<string, unknown>;
  readonly timers: TimerIndex;
  /** With a layer: what the keys share. */
  shared?: unknown;
  /** If the shard has begun in another group: the origin of that group's history. */
  firstEpoch?: string;
  /**
   * In a backup that was restored under another domain name: the mark of that copy, the last `ctx.stamp` of the backup,
   * and the later stamps of work that stems from it.
   */
  copied?: { readonly mark: string; readonly lastStamp: number; readonly stamps: readonly number[] };
}

/** The shards that a group has split off, frozen at the split. The parent keeps them until the child has enough replicas. */
export interface Parting extends Readonly<Pick<ShardState, 'lastTimer' | 'lastStamp' | 'isWritten'>> {
  readonly first: number;
  readonly parts: readonly Part[];
  readonly bequest: Bequest;
  readonly epoch: string;
  readonly position: number;
}

/** A group's state, which is also the part of its first shard. Snapshots on disk hold it in this form. */
export interface ShardState extends Part {
  /** Undefined before its first view. */
  history: History | undefined;
  /** In a packed group: the parts of the shards that follow the first. */
  readonly others?: Part[];
  parting?: Parting;
  /** In the child of a split: the timers and counters that it inherits in its first view, and the epoch that it continues. */
  bequest?: Bequest;
  readonly parentEpoch?: string | undefined;
  /** The position of that split in its parent. */
  readonly parentPosition?: number;
  /** The number of the last timer without a name. */
  lastTimer: number;
  /** The last result of `ctx.stamp`. */
  lastStamp: number;
  /** True once an actor has had a message. */
  isWritten: boolean;
  /** With a layer: the term of the latest coordinator, with the number of commits that were applied in it. */
  term?: { readonly id: number; readonly node: string; commits: number };
}

/** A message to one actor. That of a timer ends with the timer's name, and a commit with its term, number and part. */
export type KeyedMessage = readonly [
  key: string,
  message: unknown,
  timer?: TimerName | undefined,
  term?: number,
  commit?: number,
  offset?: number,
];

/** A message to a shard itself, by default the group's first, or to the group. */
export type ShardCommand =
  | readonly [null, 'read', key: string]
  | readonly [null, 'keys', after: string | null, prefix?: string, shard?: number]
  | readonly [null, 'count' | 'clear', shard?: number]
  | readonly [null, 'split' | 'parted', at: number]
  | readonly [null, 'claim', converts?: true]
  | readonly [null, 'purge'];

/** True for a message to one actor. */
export function isKeyed(message: unknown): message is KeyedMessage {
  return Array.isArray(message) && typeof message[0] === 'string';
}

/** The state with which a shard begins. */
export function emptyShard(): ShardState {
  return { history: undefined, actors: new Map(), timers: new Map(), lastTimer: 0, lastStamp: 0, isWritten: false };
}

/** The part of a shard that has had no message. */
export function emptyPart(): Part {
  return { actors: new Map(), timers: new Map() };
}

/** The parts of the shards that a group serves, in their order. */
export function partsOf(state: ShardState): Part[] {
  return [state, ...(state.others ?? [])];
}

/** The part of the shard at this offset from the group's first; undefined if the group does not serve that. */
export function partAt(state: ShardState, offset: number): Part | undefined {
  return offset === 0 ? state : state.others?.[offset - 1];
}
