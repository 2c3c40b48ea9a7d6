/** Sends the messages by which a side begins and ends. */
import { addSection, finish } from '../links/outbox.js';
import type { Node } from '../state/node.js';
import { Writer } from '../wire/bytes.js';
import { Section } from '../wire/packet.js';
import { sideMessage } from '../wire/side-messages.js';
import type { SideMessage } from '../wire/side-messages.js';

/** Sends a message to all, in a packet of its own: nodes without a core in this side have to read it. */
export function tellSide({ out }: Node, message: SideMessage): void {
  const w = new Writer();
  sideMessage.write(w, message);
  const { multicastSent } = out;
  finish(out, out.all);
  addSection(out, out.all, Section.side, w.take());
  finish(out, out.all);
  // this is no sign of life, so it does not stand in for a heartbeat
  out.multicastSent = multicastSent;
}
