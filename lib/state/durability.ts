/** The extra state of a member of a durable group. Plain data: the functions are in `durable/`. */
import type { FoundLog, TransferToken } from '../events.js';
import type { MessageNumber, Millis, NodeId, Position, ViewId, Rank } from '../ids.js';
import type { LinkMessage } from '../links/messages.js';
import { Queue } from '../queue.js';
import type { Obstacle } from '../wire/durable-messages.js';

/** An answer to a client that waits until the group has `position` on all disks. */
interface HeldAnswer {
  readonly position: Position;
  readonly client: NodeId;
  readonly answer: LinkMessage & { readonly kind: 'applied' | 'reply' };
  readonly payloads: readonly Uint8Array[];
}

/** One membership in a durable group. */
export class Durability {
  /** The logs in this node's folder. Null until the host has looked: the member asks to join only then. */
  logs: readonly FoundLog[] | null = null;
  /** When the member last asked the host to look; null if it has not. */
  askedAt: Millis | null = null;
  /** Set while the group cannot resume. */
  obstacle: Obstacle | null = null;
  /** When the member next warns of the obstacle. */
  warnAt: Millis = 0;
  /** Since when the group could resume, but waits a moment for better logs. */
  readySince: Millis | null = null;
  /** The last view that is on this member's own disk, with a whole state; 0 before the first. */
  syncedView: ViewId = 0;
  /** By rank in the current view: one more than the position on that member's disk. 0 while the disk lacks the view. */
  synced: Float64Array = new Float64Array(1);
  /** Bytes of delivered payloads that are not on this member's disk yet. */
  unsyncedBytes = 0;
  /** The last view, and the last position, that were on the disks of all members. */
  durableView: ViewId = 0;
  durable: Position = 0;
  /** The last position whose sender or client waits for this member's disk. */
  awaited: Position = 0;
  /** The sender of that position; null for a request, whose answer any member may hold. */
  waiter: Rank | null = null;
  /** The last position for which somebody other than `waiter` waits. */
  awaitedByOthers: Position = 0;
  /** When this member's last sync ended. */
  syncedAt: Millis = -Infinity;
  /** When some member last asked for ack vectors. For a while, all then hear of each sync. */
  ackVectorsAskedAt: Millis = -Infinity;
  /** The position that has to be durable before this member leaves; null while it has more to send. */
  leavesAt: Position | null = null;
  readonly answers = new Queue<HeldAnswer>();
  /** The last chunks of states that wait until their views are on this member's disk. */
  readonly lastChunks: { readonly token: TransferToken; readonly chunk: Uint8Array }[] = [];

  constructor(
    /** The last multicast of this member that it has delivered; at first, the last before this membership. */
    public ownDelivered: MessageNumber,
  ) {}
}
