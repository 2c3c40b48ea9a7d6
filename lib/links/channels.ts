/**
 * Channels (A3). A *channel* carries one packet to all its subscribers: an IP multicast address, or a NATS subject.
 *
 * A sender that makes many copies for one audience invites it to a channel, and probes that channel every second. It
 * sends no copy to a node that has answered lately. So a channel that does not work costs only its probes. A node
 * unsubscribes when the probes have stopped.
 */
import { doubled } from '../backoff.js';
import type { Incarnation, Millis } from '../ids.js';
import { channelConfirmedFor, channelProbeEvery, channelSubscribedFor, channelsMax, repeatDelay } from '../limits.js';
import { routingMessage } from '../wire/routing-messages.js';
import { encode } from '../wire/schema.js';
import type { Channel } from './audience.js';
import { type PacketOutbox, publishAlone, toNode } from './outbox.js';
import { type Routing, addRouting } from './routing.js';
import { Section } from '../wire/packet.js';

/** Probes the channels that save `savingMin` bytes in a second, and forgets those that are idle. */
export function serveChannels(out: PacketOutbox, savingMin: number, now: Millis): void {
  const { channels } = out.shares;
  for (const [number, channel] of channels ?? []) {
    for (const [peer, until] of channel.confirmed) if (now >= until) channel.confirmed.delete(peer);
    channel.countedFrom = Math.min(channel.countedFrom, now);
    const isBusy = channel.saved >= savingMin;
    if (isBusy) channel.busyUntil = now + channelConfirmedFor;
    if (isBusy || now >= channel.countedFrom + channelProbeEvery) {
      channel.saved = 0;
      channel.countedFrom = now;
      if (now >= channel.busyUntil) channels?.delete(number);
    }
    if (channel.isUsed && now < channel.busyUntil && now >= channel.probeAt) probe(out, number, channel, now);
  }
}

function probe(out: PacketOutbox, number: number, channel: Channel, now: Millis): void {
  for (const { incarnation, address } of channel.audience.recipients) {
    if (!channel.confirmed.has(incarnation))
      addRouting(out, toNode(out, incarnation, address), { kind: 'invite', channel: number });
  }
  publishAlone(out, number, Section.routing, encode(routingMessage, { kind: 'probe', channel: number }));
  channel.isUsed = false;
  channel.probeDelay = Math.max(repeatDelay, doubled(channel.probeDelay, channelProbeEvery));
  channel.probeAt = now + channel.probeDelay;
}

/** A node has answered a probe of this channel. */
export function confirm({ shares }: PacketOutbox, number: number, peer: Incarnation, now: Millis): void {
  shares.channels?.get(number)?.confirmed.set(peer, now + channelConfirmedFor);
}

/** Begins or renews a subscription, if there is room for it. True if it is new. */
export function subscribe({ subscriptions }: Routing, number: number, now: Millis): boolean {
  const { size } = subscriptions;
  if (size < channelsMax || subscriptions.has(number)) subscriptions.set(number, now + channelSubscribedFor);
  return subscriptions.size > size;
}

/** Ends the subscriptions that nobody has renewed. True if there were any. */
export function unsubscribeIdle({ subscriptions }: Routing, now: Millis): boolean {
  const { size } = subscriptions;
  for (const [number, until] of subscriptions) if (now >= until) subscriptions.delete(number);
  return subscriptions.size < size;
}
