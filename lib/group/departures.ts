/**
 * Tells a joiner who has left at its first view. It cannot know that, since it has not seen the view before. But its
 * `onView` runs on the donor's state from before the view, so it must see the same departures as every other replica.
 */
import { infoOf } from '../durable/records.js';
import type { ViewInfo } from '../events.js';
import { departures } from '../links/messages.js';
import type { HeldItem } from '../state/group.js';
import { Reader } from '../wire/bytes.js';
import { encode } from '../wire/schema.js';

/** Encodes the departures of a view. */
export function packDepartures(left: ViewInfo['left']): Uint8Array {
  const named = left.map(({ member: { id, joined }, cause }) => ({ member: { node: id, joined }, cause }));
  return encode(departures, named);
}

/** Decodes them. Throws {@link Malformed}. */
export function unpackDepartures(bytes: Uint8Array): ViewInfo['left'] {
  return departures.read(new Reader(bytes)).map(({ member, cause }) => ({ member: infoOf(member), cause }));
}

/** Adds them to the first view among the items that a joiner holds back. */
export function addDepartures(held: readonly HeldItem[], left: ViewInfo['left']): void {
  const first = held.find((item) => item.kind === 'view');
  // in place, because the deliveries of the view share it
  if (first) Object.assign(first.view, { left });
}
