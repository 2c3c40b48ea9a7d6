/** The modes in which a group can differ from an ordinary one. A group has at most one. */
import type { GroupSettings } from './configuration.js';

/** True if the group's members keep its state on disk. */
export function isDurable({ mode }: Pick<GroupSettings, 'mode'>): boolean {
  return mode === 'durable';
}

/** True if the group goes on in every component of a partition: `whenCut: 'both'`. */
export function isPartitionable({ mode }: Pick<GroupSettings, 'mode'>): boolean {
  return mode === 'partitionable';
}

/** True if the group has the name of sharded actors, and is their placement. */
export function isSharded({ mode }: Pick<GroupSettings, 'mode'>): boolean {
  return mode === 'sharded';
}
