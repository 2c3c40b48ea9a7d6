/** What objects get from their node beyond the public API: its cache of stored rows, and whether it has joined. */
import type { Ref } from 'nact';
import type { TabletData, TabletRows } from '../../storage/store/tablet-types.js';
import { hostOf } from '../host/registry.js';

/** Opens tablets, the stored rows of shards, through the node's bounded cache. */
export function tabletsOf(ref: Ref<never>): { open(data: TabletData): TabletRows } {
  return hostOf(ref).shards.tablets;
}

/** Tells whether the node's objects have paused because that cache was full, within the last so many milliseconds. */
export function checkpointPausesOf(ref: Ref<never>): { within(millis: number): string | undefined } {
  return hostOf(ref).shards.checkpointPauses;
}

/** True if the node's current incarnation has joined its domain. */
export function isInDomain(ref: Ref<never>): boolean {
  return hostOf(ref).incarnation.domain !== undefined;
}
