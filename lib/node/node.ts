/**
 * The core: one node of a domain as a deterministic state machine, as in etcd's raft. `step` takes in an event, and
 * `ready` returns the effects. The steps between two calls of `ready` are a *batch of steps*. The core has no clock, no
 * socket and no randomness, so the same core runs under the simulator, the transports and the tests.
 *
 * This file joins the two planes: the control plane (`membership/`) agrees on the configurations, and the data plane
 * (`group/`) moves the multicasts.
 */
import { assertNever } from '../assert.js';
import type { Effect, NodeEvent } from '../events.js';
import { leaveGroup } from '../group/leaving.js';
import { type Millis, type NodeId, nodeId } from '../ids.js';
import { postP2pMessage, sendUnordered } from '../p2p/sending.js';
import { linkBroke, serveLink } from '../links/link.js';
import { finishAll, growDatagrams, shrinkDatagrams } from '../links/outbox.js';
import { isMember } from '../membership/control.js';
import { noteWaits } from '../inspection/explain.js';
import {
  leaveDomain,
  nextTick as membershipDue,
  multicastSent,
  noteArriving,
  noteDeath,
  noteProbe,
  onLocalProbe,
  noteStreaming,
  noteWritten,
  prepareToLeave,
  livenessConnectionBroke,
  tick as tickMembership,
} from '../membership/membership.js';
import { sendUnsent, tickAsks } from '../requests/asking.js';
import { setClock } from '../group/clock.js';
import { forgetPieces } from '../wire/pieces.js';
import { notePosted } from '../membership/notices.js';
import { takeLetter } from './former.js';
import { stepGroup } from './group-events.js';
import { receivePacket } from './inbound.js';
import type { NodeOptions } from '../state/options.js';
import { resumeSends } from './resuming-sends.js';
import { carryOut } from './outputs.js';
import { firstDue, serveGroups, wakeTimed } from './serving.js';
import { Node, log, trace } from '../state/node.js';
import { forceNode } from './forcing.js';
import { updateStatus } from '../group/output.js';
import { inherit, votesToKeep } from '../membership/restart/votes.js';
import { readStoredVotes } from '../legacy/votes.js';
import { writeVotes } from '../membership/restart/votes-form.js';
import { measureDistances } from './measuring.js';
import { tickRouting, useChannels } from './routing.js';
import { sendSpareReplies, spareRepliesDue } from '../requests/serving.js';

export { formerNodeOf } from './former.js';
export { turnAway } from './inbound.js';
export type { Node } from '../state/node.js';
export { defaults } from '../state/options.js';
export type { NodeOptions } from '../state/options.js';

/** A node at the start of one incarnation; nothing is sent before the first `ready`. */
export function createNode(options: NodeOptions, now: Millis): Node {
  const node = new Node(options, nodeId(options.name, options.incarnation), now);
  trace(node, { e: 'start', domain: options.domain, protocol: 1 });
  return node;
}

/** True if these votes from a folder know a configuration. */
export function hasConfig(votes: Uint8Array): boolean {
  return readStoredVotes(votes).config !== null;
}

/** Takes in one event. The effects of all events before the next `ready` are packed together. */
export function step(node: Node, event: NodeEvent, now: Millis): void {
  node.now = now;
  // requests must not wait for multicasts that come after them
  if (node.asks.unsent.size > 0 && event.kind !== 'request') sendUnsent(node);
  if ('group' in event) return stepGroup(node, event);
  switch (event.kind) {
    case 'datagram':
    case 'stream':
      if (event.kind === 'stream') noteStreaming(node.membership, event.from, now);
      return receivePacket(node, event.bytes, event.from, now);
    case 'stream-down':
      for (const link of node.links.values()) if (link.address === event.to) linkBroke(link, now);
      if (event.wasUp) livenessConnectionBroke(node.membership, event.to, now);
      return;
    case 'arriving':
      return noteArriving(node.membership, event.from, now);
    case 'datagram-too-large':
      if (shrinkDatagrams(node.out, now)) {
        log(
          node,
          'warn',
          'large datagrams are refused by the system: for a while only small ones are sent. Lower datagramBytesMax',
          {},
        );
      }
      return;
    case 'probed':
      noteProbe(node.membership, event.to, event.found, now);
      return;
    case 'looked':
      onLocalProbe(node.membership, event.found, now, event.reading);
      return carryOut(node);
    case 'tick':
      return tick(node, event.behind ?? false, now);
    case 'clock':
      return setClock(node, event.wall);
    case 'has-channels':
      return useChannels(node);
    case 'death':
      noteDeath(node.membership, event.who, now);
      return carryOut(node);
    case 'posted':
      notePosted(node.membership, event.to, event.serial, event.fault, now);
      return carryOut(node);
    case 'letter':
      takeLetter(node, event.bytes);
      return carryOut(node);
    case 'force':
      forceNode(node, event.nodes);
      return carryOut(node);
    case 'written':
      return noteWritten(node.membership, now);
    case 'inherited':
      inherit(
        node.membership,
        { ...event, taken: event.taken.map(readStoredVotes), others: event.others.map(readStoredVotes) },
        now,
      );
      return carryOut(node);
    case 'leave-domain':
      if (node.leavingDomain === 'no') node.leavingDomain = 'groups';
      prepareToLeave(node.membership);
      for (const group of node.groups.values()) leaveGroup(node, group, false);
      return;
    case 'unordered':
      return sendUnordered(node, event.to, event.payload);
    case 'remote':
      return sendRemote(node, event.to, event.payload);
    default:
      return assertNever(event);
  }
}

function sendRemote(node: Node, to: NodeId, payload: Uint8Array): void {
  if (to === node.self) node.lastEffects.push({ kind: 'remote', from: to, payload });
  else if (!postP2pMessage(node, to, { kind: 'remote' }, payload)) {
    const line = 'a message to another node is dropped';
    if (isMember(node.membership) && node.addresses.has(to))
      log(node, 'warn', `${line}, as too much waits to be sent to it: send less, or check that node`, { to });
    else log(node, 'info', `${line}, as one of the two has left the domain`, { to });
  }
}

function tick(node: Node, behind: boolean, now: Millis): void {
  growDatagrams(node.out, now);
  forgetPieces(node.pieces, now);
  tickMembership(node.membership, now, behind);
  carryOut(node);
  for (const group of node.handingOff.keys()) node.dirty.add(group);
  for (const group of node.lastReplies.keys()) node.dirty.add(group);
  // there may be a successor on this machine that is still busy with its start
  if (node.handingOff.size > 0) node.effects.push({ kind: 'look' });
  resumeSends(node);
  wakeTimed(node, now);
  // the status says for whom a restart waits
  if (node.membership.recovered && !node.domain) for (const group of node.groups.values()) updateStatus(node, group);
  measureDistances(node, now);
  tickRouting(node, now);
  tickAsks(node);
  sendSpareReplies(node, now);
  noteWaits(node, now);
}

/** Ends a batch of steps. Returns what the host has to do, in order. */
export function ready(node: Node, now: Millis): readonly Effect[] {
  node.now = now;
  node.out.shares.isTapped = node.options.isTapped?.() === true;
  const deliveries = serveGroups(node);
  maybeLeaveDomain(node, now);
  for (const link of node.links.values()) serveLink(node.out, link, now);
  const packets = finishAll(node.out);
  if (node.out.multicastSent) {
    node.out.multicastSent = false;
    multicastSent(node.membership, now);
  }
  for (const packet of packets) {
    if (packet.kind === 'tapped' || !('bytes' in packet)) continue;
    node.bytesOut += packet.bytes.length;
    node.packetsOut++;
  }
  const effects = [...node.effects, ...packets, ...deliveries, ...node.lastEffects];
  const votes = votesToKeep(node.membership);
  if (votes !== null) effects.unshift({ kind: 'votes', bytes: writeVotes(votes) });
  node.effects = [];
  node.lastEffects = [];
  return effects;
}

function maybeLeaveDomain(node: Node, now: Millis): void {
  if (node.leavingDomain !== 'groups' || node.groups.size > 0) return;
  // the last point-to-point messages still have to arrive
  for (const link of node.links.values())
    if (link.unacknowledged.length > 0 || link.p2pMessages.held.length > 0) return;
  node.leavingDomain = 'asked';
  leaveDomain(node.membership, now);
  carryOut(node);
}

/** When the next `tick` is due, in the time base of `now`. */
export function nextTick(node: Node): Millis {
  let due: Millis = Math.min(membershipDue(node.membership), node.asks.due, spareRepliesDue(node), firstDue(node));
  for (const link of node.links.values()) due = Math.min(due, link.repeatAt);
  return due;
}
