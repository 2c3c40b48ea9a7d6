/**
 * The checkpoint state of a group with stored rows: see member/compaction/checkpoints.ts.
 *
 * A *tablet* has the rows of one shard: a *volume* in the store on disk, and the later changes in memory. A
 * *checkpoint* writes these changes to a snapshot in the WAL, and then *flushes* them to the volumes.
 */
import type { TabletData } from '../../../storage/store/tablet-types.js';
import type { Timer } from '../runtime/runtime.js';

/** The changes that are in a snapshot, and have yet to be flushed to the volumes. */
export interface Capture {
  /** The log with that snapshot, and its position. */
  readonly log: object;
  readonly position: number;
  /** The snapshot's copy of each tablet, by the live tablet. */
  readonly tablets: Map<TabletData, TabletData>;
}

/** The progress of one member's checkpoints. It exists once the member has a state with stored rows. */
export class CheckpointState {
  /** True if a snapshot is to begin as soon as it can, and if the next one is to be flushed. */
  wantsSnapshot = false;
  wantsFlush = false;
  capture: Capture | undefined;
  isEncoding = false;
  isFlushing = false;
  /**
   * The bytes of changes that came with the state, as after a conversion, until they are flushed. They do not count
   * towards throttling.
   */
  inheritedBytes = Infinity;
  /**
   * True while the group is throttled: the node has too many unflushed changes, and this group has a large share of
   * them.
   */
  isSlowed = false;
  /** True while the changes take the node's whole cache. */
  isFull = false;
  /** True while a flush copies a volume, which takes long. */
  isCloning = false;
  /** Since when a flush has waited for other users of its volumes to release them. */
  sharedSince = Infinity;
  /** True if the WAL's snapshot holds changes that are flushed or should be, so that another checkpoint is due. */
  isLogStale = false;
  /** The log file that was current when the member last checked whether a checkpoint is due. */
  reviewed: object | undefined;
  /** The tablets that the node's cache counts for this member. */
  counted: readonly TabletData[] = [];
  readonly timers: Partial<Record<'quiet' | 'age' | 'shared', Timer | undefined>> = {};
}
