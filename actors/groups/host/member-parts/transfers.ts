/** A member's part in state transfers, as far as it outlasts a membership. Only member/transfer/ changes it. */
import type { SnapshotEncoder } from '../../../storage/codec/snapshot.js';

/** A transfer of the state from this member to a new one. */
interface OutgoingTransfer {
  readonly encoder: SnapshotEncoder;
  /** The number of bytes sent so far. */
  bytes: number;
}

/** The state transfers of one member. */
export class Transfers {
  /** The transfers to joiners, by `view/joiner`; undefined for one that was cancelled before it began. */
  readonly outgoing = new Map<string, OutgoingTransfer | undefined>();
  /** True if the log already says that copying the state for a transfer took long. */
  isCopyReported = false;
  /** Set while the user's `restore` reads an iterable. Resolves when that call has ended, and never rejects. */
  restoring: Promise<void> | undefined;
}
