/**
 * Decides which packets of components a node takes in (X2).
 *
 * An incarnation is in one domain for ever, but it may be in many components, and in one component twice. All these
 * number their configurations, views and links alike. So the core of a component gets only packets that belong to the
 * present *membership* of both ends: their latest time in that component.
 */
import type { NodeEvent } from '../events.js';
import type { Millis } from '../ids.js';
import { noteDomain } from '../membership/meeting.js';
import { controlMessage } from '../membership/membership.js';
import { isInGroup, nodeByIncarnation } from '../membership/configuration.js';
import { step } from '../node/node.js';
import type { Component } from '../state/partition.js';
import type { Node } from '../state/node.js';
import { countMalformed, Reader } from '../wire/bytes.js';
import { readHeader, readSection, Section, type PacketHeader, sectionsIn } from '../wire/packet.js';
import { componentMessage } from '../wire/component-messages.js';
import { hearClosing } from './closing.js';

/** Takes in a packet of any component of this node's domain. */
export function receiveOfComponent(node: Node, event: NodeEvent & { kind: 'datagram' | 'stream' }, now: Millis): void {
  const { component } = node.partition;
  if (component) component.core.now = now;
  try {
    const r = new Reader(event.bytes);
    const header = readHeader(r);
    if (header.source === node.options.incarnation) return;
    if (r.bytes[r.at] === Section.component) takeMessage(node, header, r);
    else if (component && isTaken(component, header)) {
      forgetOtherComponent(component.core, header);
      step(component.core, event, now);
    } else if (component && !component.closing && header.lineage !== component.core.out.lineage)
      overhear(component.core, r);
  } catch (error) {
    countMalformed(node.dropped, error);
  }
}

function takeMessage({ partition, out }: Node, header: PacketHeader, r: Reader): void {
  const { component } = partition;
  readSection(r);
  const message = componentMessage.read(r);
  r.mustEnd();
  if (message.kind === 'part') {
    if (message.from === (component?.core.out ?? out).lineage) partition.invitation = message;
  } else if (component?.core.sources.has(header.source) && header.lineage !== 0 && isTaken(component, header))
    hearClosing(component, header.source, message.stage);
}

function isTaken({ core, closing }: Component<Node>, { lineage, number, source }: PacketHeader): boolean {
  const { domain, membership, options, out } = core;
  if (domain === null) return true;
  const sender = nodeByIncarnation(domain, source);
  // a node that looks for a component anew is no sign of life of its earlier membership
  if (lineage === 0)
    return !closing && (!sender || (membership.peers.get(source)?.tag === 0 && !isInGroup(domain, sender.id)));
  if (lineage !== out.lineage) return false;
  const since = options.memberships?.has(lineage) ? nodeByIncarnation(domain, options.incarnation)?.joined : 0;
  return sender === undefined || number >= Math.max(sender.joined, since ?? 0);
}

/** The number of a node's configuration counts only in the component in which the node showed it. */
function forgetOtherComponent({ membership }: Node, { source, lineage }: PacketHeader): void {
  const peer = membership.peers.get(source);
  if (peer && peer.tag !== lineage) peer.tag = peer.number = 0;
}

/** Of another component only the heartbeats count: they show which of the two gives way. */
function overhear({ membership, domain, now }: Node, r: Reader): void {
  for (const [kind, body] of sectionsIn(r)) {
    const message = kind === Section.control ? controlMessage.read(body) : null;
    if (message?.kind === 'heartbeat' && message.domain !== domain?.id) noteDomain(membership, message, now);
  }
}
