/**
 * How a domain's state says that a group goes on at both sides of a cut, and that the state is that of a side. The
 * group's mark ends the name of its codec, so nodes of release 0.1.0 stay in the domain and cannot join such a group.
 */
import type { DomainId } from '../ids.js';
import { digest } from '../wire/digest.js';
import { encodeUtf8 } from '../wire/utf8.js';
import type { GroupSettings } from './state.js';

/** Ends the codec's name in a group with `whenCut: 'both'`. */
export const divisibleMark = ', both sides';

/** True if the group goes on at every side of a cut. */
export function isDivisible({ codec }: GroupSettings): boolean {
  return codec.endsWith(divisibleMark);
}

/** The id of the side that has this origin. It is that of a founder without a name, which no node is. */
export function sideId(origin: string): DomainId {
  return `#${1 + Number.parseInt(digest(encodeUtf8(origin)).slice(2, 15), 16)}` as DomainId;
}

/** True if the id is that of a side without a quorum, and not that of a domain. */
export function isSide(id: string): boolean {
  return id.startsWith('#');
}

/** The name under which the sides of a domain speak. The domain's own cores take their packets for foreign ones. */
export function sidesName(domain: string): string {
  return `${domain}\u0000sides`;
}
