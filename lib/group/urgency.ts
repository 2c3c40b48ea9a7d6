/**
 * Who has to hear at once that this member has received a uniform multicast (S7).
 *
 * Every member waits for such a multicast to become stable, so the acknowledgement usually goes to all at once. But a
 * sender that awaits one multicast after the other, a *chain*, would then wake each member twice for each. So it marks
 * these frames. The members acknowledge them at once to that sender alone, and to all within `chainAckDelay`.
 *
 * So the sender knows before the others that its last frame is stable. It tells them before it sends in another group:
 * otherwise a lock's next holder, or whoever it notifies, would regularly miss that write.
 *
 * Only the time of an ack vector depends on this, never its content.
 */
import type { Millis, Rank } from '../ids.js';
import { chainAckDelay, chainGapMax, chainsMax } from '../limits.js';
import { type Group, oweTo, type ViewState } from '../state/group.js';
import type { Node } from '../state/node.js';
import { audienceOf } from './addressing.js';
import { finish } from '../links/outbox.js';
import { sendWatermark } from './ack-aggregation.js';

/** True if this member's next frame continues a chain: it answers the delivery of its last, and nobody else sends. */
function isChained({ now, options }: Node, group: Group, state: ViewState): boolean {
  // in a larger view the acknowledgements go to the sequencer alone (S5)
  if (state.size <= 2 || state.size > options.relayAbove || group.queue.first?.uniform !== true) return false;
  // the others may have to answer a request, or to deliver it before its client's next one. Shards have no such order (L7)
  if (group.queue.first.request && !group.isShard) return false;
  return now - state.ownDeliveredAt < chainGapMax && group.undelivered === 0 && state.runs.length === 0;
}

/** To be called before each new frame. Tells what the node's chains in other groups made stable. True if the frame continues a chain. */
export function followChain(node: Node, group: Group, state: ViewState): boolean {
  const { chains } = node;
  for (const other of chains) {
    if (other === group) continue;
    const { current } = other;
    const isNews = current?.owesWatermark === true && !other.ended && node.now < current.ownDeliveredAt + chainAckDelay;
    if (isNews) {
      current.owesWatermark = false;
      sendWatermark(node, other, current);
      // a packet to all would leave first
      if (audienceOf(node, state.view) === null) finish(node.out, node.out.some);
    }
    // a frame that is still under way has to be told of later
    if (other.undelivered === 0 || other.ended) chains.delete(other);
  }
  if (!isChained(node, group, state) || (chains.size >= chainsMax && !chains.has(group))) return false;
  chains.add(group);
  return true;
}

/** Notes that a uniform multicast of `sender` waits for this member's acknowledgement. */
export function oweAcknowledgement(state: ViewState, sender: Rank, now: Millis): void {
  if (state.chained[sender] === 0) state.ackNow = true;
  else {
    state.ackBy = Math.min(state.ackBy, now + chainAckDelay);
    if (sender !== state.rank) oweTo(state, sender);
  }
}
