/** The one thing beyond the public API that objects get from their node. */
import type { Ref } from 'nact';
import { hostOf } from '../host/registry.js';
import type { TabletData, TabletRows } from '../store/tablet-types.js';

/** Opens tablets within the node's bound on memory. */
export function tabletsOf(ref: Ref<never>): { open(data: TabletData): TabletRows } {
  return hostOf(ref).tablets;
}
