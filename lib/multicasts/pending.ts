/**
 * Multicasts between receipt and delivery. In that time the core sets their position and time, and which member is to
 * act on them.
 */
import { skipOne } from './deliveries.js';
import type { Deliveries, MemberInfo, RequestHead, ViewInfo } from '../events.js';
import type { MessageNumber, Position, Rank, Seqno, WallTime } from '../ids.js';
import type { Order } from '../membership/configuration.js';
import type { RankCount } from './record.js';
import { must } from '../assert.js';

/**
 * Multicasts that were received one after the other in one frame. The same objects become deliveries.
 *
 * A class, for the reason that queued.ts gives: each would keep a whole frame alive.
 */
export class ReceivedMulticasts implements Deliveries {
  readonly kind = 'deliveries';
  readonly from: MemberInfo;
  mine: boolean;
  time: WallTime = 0;
  request: RequestHead | null = null;
  count = 1;
  payloadBytes = 0;
  position: Position = 0;
  start = 0;
  end = 0;
  /** What has changed in the sender's past since its last multicast before the first of these; null if nothing has. */
  dependencies: readonly RankCount[] | null = null;

  constructor(
    readonly view: ViewInfo,
    readonly fromRank: Rank,
    readonly order: Order,
    readonly uniform: boolean,
    public message: MessageNumber,
    /** The seqno of the first of them. */
    public seqno: Seqno,
    public bytes: Uint8Array,
  ) {
    this.from = must(view.members[fromRank], 'member');
    this.mine = fromRank === view.rank;
  }
}

/** Takes out the first `count` multicasts, or all if there are no more. */
export function split(pending: ReceivedMulticasts, count: number): ReceivedMulticasts {
  if (count >= pending.count) return pending;
  const { view, fromRank, order, uniform, message, seqno, bytes } = pending;
  const first = new ReceivedMulticasts(view, fromRank, order, uniform, message, seqno, bytes);
  first.mine = pending.mine;
  first.time = pending.time;
  first.request = pending.request;
  first.payloadBytes = pending.payloadBytes;
  first.position = pending.position;
  first.start = pending.start;
  first.end = pending.end;
  first.dependencies = pending.dependencies;
  first.count = count;
  for (let i = 0; i < count; i++) skipOne(pending);
  first.payloadBytes -= pending.payloadBytes;
  pending.seqno += count;
  pending.dependencies = null;
  return first;
}
