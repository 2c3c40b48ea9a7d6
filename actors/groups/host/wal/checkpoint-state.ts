/** What the WAL of a group with stored rows remembers of its checkpoints: see member/compaction/checkpoints.ts. */
import type { TabletData } from '../../../storage/store/tablet-types.js';
import type { Timer } from '../runtime/runtime.js';

/** The changes that a snapshot has, and that volumes are still to get. */
export interface Capture {
  /** The log with that snapshot, and its position. */
  readonly log: object;
  readonly position: number;
  /** By the tablet's live data. */
  readonly tablets: Map<TabletData, TabletData>;
}

/** It exists from the moment at which the member has a stored state. */
export class CheckpointState {
  /** True if a snapshot is to begin as soon as it can, and if the next one is to be flushed. */
  wantsSnapshot = false;
  wantsFlush = false;
  capture: Capture | undefined;
  isEncoding = false;
  isFlushing = false;
  /** The changes with which the state has come, as at a conversion, until they are flushed. They slow no writer. */
  inheritedBytes = Infinity;
  /** True while the node has too many changes, and this group its share of them. */
  isSlowed = false;
  /** True while the changes take the node's whole cache. */
  isFull = false;
  /** True while a flush copies a volume, which takes long. */
  isCloning = false;
  /** Since when a flush has waited for others that need its volumes. */
  sharedSince = Infinity;
  /** True if the log's snapshot has changes that the volumes have too, or should get. */
  isLogStale = false;
  /** The log that was current at the last review. */
  reviewed: object | undefined;
  /** The tablets that the node's cache counts for this member. */
  counted: readonly TabletData[] = [];
  readonly timers: Partial<Record<'quiet' | 'age' | 'shared', Timer | undefined>> = {};
}
