/** The state behind the user's calls of `flush()`. Only member/answering/flushes.ts changes it. */
import type { ViewInfo } from '../../../../lib/events.js';
import type { NodeId } from '../../../../lib/ids.js';
import type { Deferred } from '../../queues/deferred.js';
import type { OwnMulticasts } from '../../queues/receipts.js';

/** An event that may have lost messages. Only flushes with a token above `after` report it. */
interface Loss {
  readonly why: string;
  readonly after: number;
}

/** The losses that a member's next flush has to report, and the data to detect them. */
export interface FlushAccount {
  /** The messages lost at the end of a membership, until a flush has reported them. */
  loss?: Loss | undefined;
  /** The same for dropped dispatches. */
  drop?: Loss | undefined;
  /** The last multicast that a flush covers. `isRejected`: that flush has ended with its membership. */
  covered?: { readonly multicasts: OwnMulticasts; readonly last: number; isRejected: boolean } | undefined;
  /** The last view of a membership that has ended with its node's incarnation, until the member is back. */
  view?: ViewInfo | undefined;
  /** The other senders whose messages this member had delivered in that view before they were stable. */
  unsettled?: readonly NodeId[] | undefined;
}

/** The flushes of one member. */
export class UserFlushes {
  /** The flushes in progress, by token. */
  readonly pending = new Map<number, Deferred>();
  /** Made on first use: most members never flush and never lose anything, and a node may have thousands. */
  account: FlushAccount | undefined;
}
