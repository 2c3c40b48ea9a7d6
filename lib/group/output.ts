/**
 * The core's output to a member's actor: one ordered sequence of views, deliveries and changes of status.
 *
 * A joiner buffers this sequence until its state transfer is complete. What was delivered since the snapshot's view
 * then follows the state, in order.
 */
import { lackOf } from '../membership/suspicion.js';
import { type Node, trace } from '../state/node.js';
import { eachOf, singlesOf } from '../multicasts/deliveries.js';
import type { Deliveries, GroupItem, GroupStatus, ViewInfo } from '../events.js';
import type { TraceRecord } from '../trace/format.js';
import { digest } from '../wire/digest.js';
import { hand } from '../multicasts/backlog.js';
import { serve } from '../requests/serving.js';
import type { Group } from '../state/group.js';
import { noteUnsynced } from '../durable/confirming.js';
import { diskWait, spellWait } from '../durable/resuming.js';
import { looksLikeShard } from '../shard-names.js';
import { isPartitionable } from '../membership/group-modes.js';
import { holderWait } from './copies.js';
import { hasOneVerdict } from '../requests/sessions.js';

/** Hands an item to the actor, after everything before it. */
export function emit(node: Node, group: Group, item: GroupItem): void {
  const { replica } = group;
  if (replica.kind === 'transferring') {
    replica.held.push(item);
    if (item.kind === 'deliveries') replica.heldBytes += item.payloadBytes;
    return;
  }
  pass(node, group, item);
}

/**
 * Hands an item to the actor at once, even if the actor waits for its state. This is for the state itself, and for
 * items that must not wait.
 */
export function pass(node: Node, group: Group, item: GroupItem): void {
  if (item.kind === 'deliveries') {
    if (!hasOneVerdict(group, item)) return singlesOf(item).forEach((single) => pass(node, group, single));
    hand(group.backlog, item.payloadBytes);
    if (group.durability) noteUnsynced(group.durability, item);
    if (item.request) serve(node, group, item);
    if (node.options.trace) traceDeliveries(node, group, item);
  } else if (item.kind === 'view' && node.options.trace) traceView(node, group, item.view);
  group.items.push(item);
  node.dirty.add(group);
}

/** A view as a record of a trace. */
export function viewRecordOf(view: ViewInfo): Extract<TraceRecord, { e: 'view' }> {
  return {
    e: 'view',
    g: view.group,
    v: String(view.id),
    k: view.id,
    m: view.members.map(({ id }) => id),
    primary: view.primary,
    prev: view.previous === null ? null : String(view.previous),
    joined: view.joined.map(({ id }) => id),
    left: view.left.map(({ member, cause }) => [member.id, cause]),
    dom: view.domain,
  };
}

function traceView(node: Node, group: Group, view: ViewInfo): void {
  trace(node, {
    ...viewRecordOf(view),
    ...(isPartitionable(group.settings) ? { divisible: true } : {}),
    ...(looksLikeShard(group.name) && { shard: group.isShard }),
  });
}

function traceDeliveries(node: Node, group: Group, deliveries: Deliveries): void {
  for (const item of eachOf(deliveries)) {
    trace(node, {
      e: 'deliver',
      g: group.name,
      id: `${item.from.id}:${item.message}`,
      v: String(item.view.id),
      o: item.order,
      u: item.uniform,
      ...(item.position > 0 ? { pos: item.position, time: item.time } : {}),
      h: digest(item.payload),
      ...(item.request ? { r: `${item.request.client}:${item.request.number}` } : {}),
      ...(item.request?.repeated ? { repeated: true } : {}),
    });
  }
}

/** Tells the actor its member's status if that has changed, or if other nodes than before are missing. */
function setStatus(node: Node, group: Group, status: GroupStatus, why: string): void {
  const isNews = group.status !== status || ((status === 'wedged' || status === 'joining') && group.why !== why);
  if (!isNews) return;
  group.status = status;
  group.why = why;
  pass(node, group, { kind: 'status', status, why });
}

/** Works out the member's status and tells the actor of a change. */
export function updateStatus(node: Node, group: Group): void {
  if (group.ended) return;
  const wait = diskWait(node, group) ?? holderWait(node, group);
  if (wait) setStatus(node, group, 'joining', `waits for ${spellWait(wait)}`);
  else if (!group.current) setStatus(node, group, 'joining', 'waits for its first view');
  else if (!node.quorate && isPartitionable(group.settings)) {
    const status = group.replica.kind === 'present' ? 'changing' : 'transferring';
    setStatus(node, group, status, 'the network is cut, and this side is about to go on by itself');
  } else if (!node.quorate) setStatus(node, group, 'wedged', lackOf(node.membership));
  else if (group.replica.kind === 'transferring') {
    setStatus(node, group, 'transferring', 'the state is on its way');
  } else if (group.wedged) setStatus(node, group, 'changing', 'a view is being installed');
  else setStatus(node, group, 'active', 'a view is installed');
}
