/** The text at the end of the page: the origin of its data, and the limits of that origin. */
import type { DomainSnapshot } from '../format.js';
import { nameOf } from './history.js';

/** Says how much the observing node can know. */
export function provenanceOf({ self, isOutside, lookers, matrix }: DomainSnapshot): string {
  if (isOutside) return outsideProvenance;
  const seen =
    lookers.length > 1 ? `the nodes of one process (${lookers.map(nameOf).join(', ')})` : `one node (${nameOf(self)})`;
  const own = matrix?.source === 'own';
  return (
    `This page shows what ${seen} can know. Sends and views appear at the time when they happened or were heard there. ` +
    `${own ? 'Deliveries are shown for these nodes only.' : 'This node has no member of the group, so it sees no deliveries.'} ` +
    'Other members report what they have received, but not when they deliver it. ' +
    'Only a trace of each process has everything.'
  );
}

/** The same for a domain that is observed from outside. */
const outsideProvenance =
  'This page shows the domain from outside: what the nodes send to all, and what each answers when asked. Sends and views appear when they are ' +
  'heard. Members report what they have received, but not when they deliver it. Only a trace of each process has everything.';

/** The same for traces. */
export const traceProvenance =
  'This page shows the traces that were opened. Each process recorded what it sent, delivered and installed, with the time of its ' +
  "machine's clock. This browser read and checked the traces; they were not sent anywhere.";
