/** The state behind the user's calls of `flush()`. Only member/answering/flushes.ts changes it. */
import type { ViewInfo } from '../../../../lib/events.js';
import type { NodeId } from '../../../../lib/ids.js';
import type { Deferred } from '../../queues/deferred.js';
import type { Outbox } from '../../queues/receipts.js';

/** A loss. Only flushes with a token above `after` cover it. */
interface Loss {
  readonly why: string;
  readonly after: number;
}

/** What the flushes of a member have to know. */
export interface FlushAccount {
  /** What the end of a membership has lost, unless a flush has reported it. */
  loss?: Loss | undefined;
  /** The same for dropped dispatches. */
  drop?: Loss | undefined;
  /** The last multicast that a flush covers. `isRejected`: that flush has ended with its membership. */
  covered?: { readonly outbox: Outbox; readonly last: number; isRejected: boolean } | undefined;
  /** The last view of a membership that has ended with its node's incarnation, until the member is back. */
  view?: ViewInfo | undefined;
  /** The other members of which it had delivered messages that were not stable. */
  unsettled?: readonly NodeId[] | undefined;
}

/** The flushes of one member. */
export class Flushes {
  /** Those that have not ended, by token. */
  readonly pending = new Map<number, Deferred>();
  /** Made on first use: most members never flush and never lose anything, and a node may have thousands. */
  account: FlushAccount | undefined;
}
