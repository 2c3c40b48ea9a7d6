/** What a member knows of the rows that travel beside its group's state. The rest is in sharding/fetching/. */
import type { NodeId } from '../../../lib/ids.js';
import type { TabletData } from './tablet-types.js';
import type { DiskFailed } from '../disk/disk-failed.js';

/** Where a state comes from. A *source* names the states that one member has in one view, or the parting of a split. */
export interface Descent {
  readonly source: string;
  /** Each earlier state of these sources has led to this one. */
  readonly pasts: readonly string[];
}

/** The frozen tablets of a donor. */
export interface RowLoan {
  /** Tells the joiner how to get them. */
  readonly offer: unknown;
  /** Resolves when the joiner has all rows, and rejects if it will not get them. */
  readonly returned: Promise<void>;
  close(): void;
}

/** A joiner's pull from a loan. */
export interface Borrowing {
  /** The tablets, if they are complete. Their volumes are held until the release. */
  take(): { readonly tablets: readonly TabletData[]; release(): void } | undefined;
}

/** The transfers of one group's rows, from and to this node. */
export interface RowTransfers {
  /** Freezes the tablets of a state. Throws `DiskFailed`. */
  lend(state: unknown, joiner: NodeId, descent: Descent): RowLoan;
  /** Ends an earlier pull. `onFailure` is told if this node's own disk fails. */
  borrow(donor: NodeId, offer: unknown, isOver: () => boolean, onFailure: (error: DiskFailed) => void): Borrowing;
  /**
   * Resolves with true when a member may join: it would lack little, or there is no donor. With false if the node needs the
   * rows no more. Undefined if a member may join now.
   */
  prefetch(): Promise<boolean> | undefined;
  /** Ends a pull that cannot go on, and drops rows that nobody will need. */
  review(): void;
}
