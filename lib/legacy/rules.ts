/**
 * The rules under which a view of a log was first applied. A replay must follow them, or it would reach another state. A
 * view followed the rules of the oldest release among its members.
 */
import { itemAt } from '../wire/bytes.js';
import type { WireCodec } from '../wire/schema.js';

const all = ['current', '0.3.0', '0.2.0'] as const;

/** The rules of a view. They have not changed since release 0.4.0. */
export type Rules = (typeof all)[number];

/**
 * The last field of a record, of one byte. Release 0.2.0 wrote none. Releases 0.4.0 to 0.6.0 wrote the byte of 0.3.0 and a
 * second one, which 0.3.0 did not read.
 */
export const rulesForm: WireCodec<Rules> = {
  write: (w, rules) => w.u8(all.indexOf(rules)),
  read(r) {
    if (r.left === 0) return '0.2.0';
    const rules = itemAt(all, r.u8(), 'unknown rules');
    return rules === '0.3.0' && r.left > 0 && r.u8() > 3 ? 'current' : rules;
  },
};
