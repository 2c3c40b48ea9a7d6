/** Takes in what the user of a group, or the actor of this node's member, does. */
import { assertNever } from '../assert.js';
import type { NodeEvent, FoundLog } from '../events.js';
import { sendDirect } from '../group/direct.js';
import { activateView } from '../group/flush.js';
import { takeMulticast } from '../group/group.js';
import { leaveGroup } from '../group/leaving.js';
import { sendNotice } from '../group/notices.js';
import { updateStatus } from '../group/output.js';
import { beginUserFlush } from '../group/user-flush.js';
import { Group } from '../state/group.js';
import { awaitRestore, giveChunk, takeChunk, tellRestored } from '../group/transfer.js';
import { joinGroup as askToJoin } from '../membership/membership.js';
import { refuseRequest, staySilent, takeReplies } from '../requests/serving.js';
import { carryOut } from './outputs.js';
import { coreOf, type Node } from '../state/node.js';
import { takeSynced } from '../durable/confirming.js';
import { linkHasRoom, sendState } from '../p2p/sending.js';
import { linkMessageBytesMax } from '../limits.js';
import { abandonRequests, failAsk } from '../requests/answers.js';
import { beginRequest } from '../requests/asking.js';

/** The user wants this node to have a member in a group. */
function joinGroup(node: Node, event: NodeEvent & { kind: 'join-group' }): void {
  // nobody would ask this member to leave again, so the node could never leave the domain
  if (node.leavingDomain !== 'no') return;
  const existing = node.groups.get(event.group);
  if (existing && !existing.ended) return;
  const last = Math.max(event.after ?? 0, existing?.lastMessage ?? node.lastMessages.get(event.group) ?? 0);
  const group = new Group(event.group, event.settings, last);
  group.waitsForHolders = event.waitsForHolders ?? true;
  group.isShard = event.isShard ?? false;
  node.groups.set(event.group, group);
  updateStatus(node, group);
  if (group.durability === null) requestJoin(node, group);
}

/** Asks the domain to let a member in. */
function requestJoin(node: Node, { name, settings, isShard }: Group): void {
  // an earlier member left before the change that let it in, so the state sent for it is lost
  const lost = node.lostStates.get(name) ?? 0;
  node.lostStates.delete(name);
  askToJoin(node.membership, name, settings, node.now, lost, isShard);
  carryOut(node);
}

/** Takes in an event of a group's user, or of the actor of its member. */
export function stepGroup(node: Node, event: Extract<NodeEvent, { group: string }>): void {
  if (event.kind === 'join-group') return joinGroup(node, event);
  if (event.kind === 'request') return beginRequest(node, event);
  if (event.kind === 'abandon') return abandonRequests(node, event.group, event.why);
  const group = node.groups.get(event.group);
  if (!group || group.ended) {
    if (event.kind === 'multicast' && event.ask) failAsk(node, event.ask);
    return;
  }
  switch (event.kind) {
    case 'leave-group':
      return leaveGroup(node, group, event.abort ?? false, event.isTentative);
    case 'multicast':
      return takeMulticast(node, group, event);
    case 'direct':
      return sendDirect(node, group, event.to, event.payload);
    case 'flush':
      return beginUserFlush(node, group, event.token);
    case 'consumed':
      group.backlog.bytes -= event.bytes;
      node.dirty.add(group);
      return;
    case 'refuse':
      return refuseRequest(node, group, event.request, event.why, event.again);
    case 'reply':
      return takeReplies(node, group, event);
    case 'silent':
      return staySilent(node, group, event.request, event.why);
    case 'snapshot':
      if (event.awaitsRestore) awaitRestore(group, event.token);
      return giveChunk(node, group, event.token, event.chunk, event.last);
    case 'state-taken':
      return event.isRestored ? tellRestored(node, group, event.token) : takeChunk(node, group, event.token);
    case 'logs':
      return takeLogs(node, group, event.logs);
    case 'synced':
      return takeSynced(node, group, event);
    case 'out-of-band':
      if (linkHasRoom(node, event.to) && event.payload.length <= linkMessageBytesMax)
        sendState(node, event.to, event, event.payload);
      return;
    case 'notice':
      activateView(node, group);
      return sendNotice(node, group, event.notice);
    default:
      return assertNever(event);
  }
}

/**
 * Takes in `consumed` between two batches of steps, if no sender waits for it. That saves the host a batch for each
 * delivery at low load. False if the host has to pass the event.
 */
export function consumeQuietly(node: Node, name: string, bytes: number): boolean {
  const group = coreOf(node, name).groups.get(name);
  if (!group || group.ended || group.backlog.bytes > node.options.backlogBytesMax) return false;
  group.backlog.bytes -= bytes;
  return true;
}

/** The host has read the logs. The folder now speaks for this incarnation, so the member may ask to join (P4). */
function takeLogs(node: Node, group: Group, logs: readonly FoundLog[]): void {
  if (group.durability === null) return;
  const isFirst = group.durability.logs === null;
  group.durability.logs = logs;
  if (isFirst) requestJoin(node, group);
}
