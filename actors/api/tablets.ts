/** The one thing beyond the public API that objects get from their node: its cache of stored rows. */
import type { Ref } from 'nact';
import { hostOf } from '../host/registry.js';
import type { TabletData, TabletRows } from '../store/tablet-types.js';

/** Opens tablets within the node's bound on memory. */
export function tabletsOf(ref: Ref<never>): { open(data: TabletData): TabletRows } {
  return hostOf(ref).tablets;
}

/** Tells whether the node's objects have paused because that cache was full, within the last so many milliseconds. */
export function checkpointPausesOf(ref: Ref<never>): { within(millis: number): string | undefined } {
  return hostOf(ref).checkpointPauses;
}
