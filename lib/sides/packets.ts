/**
 * Decides which packets of sides a node takes in (X2).
 *
 * An incarnation is in one domain for ever, but it may be in many sides, and in one side twice. All these number their
 * states, views and links alike. So the core of a side gets only packets that belong to the present stay of both ends.
 */
import type { NodeEvent } from '../events.js';
import type { Millis } from '../ids.js';
import { sight } from '../membership/meeting.js';
import { controlMessage } from '../membership/membership.js';

import { isInGroup, nodeByIncarnation } from '../membership/state.js';

import { step } from '../node/node.js';
import type { Side } from '../state/cut.js';
import type { Node } from '../state/node.js';
import { countMalformed, Reader } from '../wire/bytes.js';
import { readHeader, readSection, Section } from '../wire/packet.js';
import type { PacketHeader } from '../wire/packet.js';
import { sideMessage } from '../wire/side-messages.js';
import { hearClosing } from './closing.js';

/** Takes in a packet of any side of this node's domain. */
export function receiveOfSide(node: Node, event: NodeEvent & { kind: 'datagram' | 'stream' }, now: Millis): void {
  const { side } = node.cut;
  if (side) side.core.now = now;
  try {
    const r = new Reader(event.bytes);
    const header = readHeader(r);
    if (header.source === node.options.incarnation) return;
    if (r.bytes[r.at] === Section.side) takeMessage(node, header, r);
    else if (side && isTaken(side, header)) {
      forgetOtherSide(side.core, header);
      step(side.core, event, now);
    } else if (side && !side.closing && header.founding !== side.core.out.founding) overhear(side.core, r);
  } catch (error) {
    countMalformed(node.dropped, error);
  }
}

function takeMessage({ cut, out }: Node, header: PacketHeader, r: Reader): void {
  readSection(r);
  const message = sideMessage.read(r);
  r.mustEnd();
  if (message.kind === 'part') {
    if (message.from === (cut.side?.core.out ?? out).founding) cut.invitation = message;
  } else if (cut.side?.core.sources.has(header.source) && header.founding !== 0 && isTaken(cut.side, header))
    hearClosing(cut.side, header.source, message.stage);
}

function isTaken({ core, closing }: Side<Node>, { founding, number, source }: PacketHeader): boolean {
  const { domain, membership, options, out } = core;
  if (domain === null) return true;
  const sender = nodeByIncarnation(domain, source);
  // a node that looks for a side anew is no sign of life of its earlier stay
  if (founding === 0)
    return !closing && (!sender || (membership.peers.get(source)?.tag === 0 && !isInGroup(domain, sender.id)));
  if (founding !== out.founding) return false;
  const since = options.stays?.has(founding) ? nodeByIncarnation(domain, options.incarnation)?.joined : 0;
  return sender === undefined || number >= Math.max(sender.joined, since ?? 0);
}

/** The number of a node's state counts only in the side in which the node showed it. */
function forgetOtherSide({ membership }: Node, { source, founding }: PacketHeader): void {
  const peer = membership.peers.get(source);
  if (peer && peer.tag !== founding) peer.tag = peer.number = 0;
}

/** Of another side only the heartbeats count: they show which of the two gives way. */
function overhear({ membership, domain, now }: Node, r: Reader): void {
  while (r.left > 0) {
    const { kind, end } = readSection(r);
    const message = kind === Section.control ? controlMessage.read(new Reader(r.bytes, r.at, end)) : null;
    if (message?.kind === 'heartbeat' && message.domain !== domain?.id) sight(membership, message, now);
    r.at = end;
  }
}
