/** Takes in the messages about the routes of groups, and sends those that are due (A2 to A4). */
import { assertNever } from '../assert.js';
import { type Millis, type NodeId, incarnationOf } from '../ids.js';
import { channelSavingMin, pollEvery } from '../limits.js';
import { confirm, serveChannels, subscribe, unsubscribeIdle } from '../links/channels.js';
import { addEveryWay, addTap, toNode } from '../links/outbox.js';
import { addRouting, ping, takeDetourPong, takePong } from '../links/routing.js';
import { type Node, log } from '../state/node.js';
import type { Reader } from '../wire/bytes.js';
import { Section } from '../wire/packet.js';
import { routingMessage } from '../wire/routing-messages.js';
import { encode } from '../wire/schema.js';

/** Sends the pings, the probes and an inspector's request that are due, and ends what has run out. */
export function tickRouting(node: Node, now: Millis): void {
  const { out, routing, options } = node;
  for (const peer of ping(out, routing, node.addresses, node.distances.longest, now))
    log(node, 'info', 'unicast datagrams are lost: groups with this peer send to all nodes', { peer });
  serveChannels(out, options.channelSavingMin ?? channelSavingMin, now);
  if (unsubscribeIdle(routing, now)) tellSubscriptions(node);
  for (const [tap, { until }] of out.shares.taps) if (now >= until) out.shares.taps.delete(tap);
  if (now < routing.tapAt || node.addresses.size < 2 || options.isTapped?.() !== true) return;
  routing.tapAt = now + pollEvery;
  addRouting(out, out.all, { kind: 'tap' });
}

/** Takes note that the transport has channels. Ends the subscriptions of an earlier incarnation. */
export function useChannels(node: Node): void {
  node.out.shares.channels ??= new Map();
  tellSubscriptions(node);
}

function tellSubscriptions({ effects, routing }: Node): void {
  effects.push({ kind: 'subscribe', channels: [...routing.subscriptions.keys()] });
}

/** Takes in a message of a node of the domain. */
export function takeRouting(node: Node, source: NodeId, r: Reader): void {
  const message = routingMessage.read(r);
  r.mustEnd();
  const { out, routing, now } = node;
  const incarnation = incarnationOf(source);
  const address = node.addresses.get(source);
  if (address === undefined) return;
  switch (message.kind) {
    case 'tap':
      return addTap(out, { incarnation, address }, now);
    case 'ping':
      return addRouting(out, toNode(out, incarnation, address), { kind: 'pong' });
    case 'pong':
      return takePong(routing, source, now);
    case 'detour-ping':
      return addEveryWay(out, source, address, Section.routing, encode(routingMessage, { kind: 'detour-pong' }));
    case 'detour-pong':
      return takeDetourPong(routing, source, now);
    case 'invite':
      if (out.shares.channels !== null && subscribe(routing, message.channel, now)) tellSubscriptions(node);
      return;
    case 'probe':
      if (!routing.subscriptions.has(message.channel)) return;
      subscribe(routing, message.channel, now);
      return addRouting(out, toNode(out, incarnation, address), { kind: 'heard', channel: message.channel });
    case 'heard':
      return confirm(out, message.channel, incarnation, now);
    default:
      return assertNever(message);
  }
}
