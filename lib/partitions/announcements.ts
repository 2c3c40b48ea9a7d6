/** Sends the messages by which a minority component of a network partition begins and ends. */
import { addSection, finish } from '../links/outbox.js';
import type { Node } from '../state/node.js';
import { Section } from '../wire/packet.js';
import { componentMessage, type ComponentMessage } from '../wire/component-messages.js';
import { encode } from '../wire/schema.js';

/** Sends a message to all, in a packet of its own: nodes without a core in this component have to read it. */
export function tellComponent({ out }: Node, message: ComponentMessage): void {
  const { multicastSent } = out;
  finish(out, out.all);
  addSection(out, out.all, Section.component, encode(componentMessage, message));
  finish(out, out.all);
  // this is no sign of life, so it does not stand in for a heartbeat
  out.multicastSent = multicastSent;
}
