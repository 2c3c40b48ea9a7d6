/** What a store knows of a volume besides its rows. Each batch of a volume has its new head. */
import type { Summary } from '../volume.js';

/** The space of all heads, by slot. */
export const headSpace = 'heads:';

/** Which lists of changed keys a volume has. */
export interface ListSpan {
  readonly first: number;
  readonly next: number;
  readonly bytes: number;
  /** They have each key that was written after this version. */
  readonly since: number;
}

/** Stored as JSON. */
export interface Head {
  readonly id: string;
  /** Stands for the id in keys. */
  readonly slot: number;
  readonly version: number;
  readonly versionMax: number;
  readonly summary: Summary;
  readonly lists: ListSpan;
  /** Its copies in the store's union, which fit the rows with this digest. Those from the key `from` on may be missing. */
  readonly union?: { readonly tag: number; readonly digest: string; readonly from?: string | undefined } | undefined;
  /** Its rows are being deleted. */
  readonly isRemoved?: true;
}

/** The space of a volume's rows. */
export function rowSpace({ slot }: Head): string {
  return `${slot}:`;
}

/** The space of a volume's lists, by number. */
export function listSpace({ slot }: Head): string {
  return `lists${slot}:`;
}
