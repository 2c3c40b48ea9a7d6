/** The events that a replica keeps for subscribers whose coordinator changes. */
import { type Packed, sizeOf } from '../../common/packing.js';
import { must } from '../assert.js';
import { tagOf } from '../erasing/leads.js';
import type { Rows } from '../rows/rows.js';

/** A shard keeps about so many bytes of events. */
export const eventBytesMax = 256 * 1024;

/** Applies `emit`. */
export function keepEvent({ events, counters }: Rows, key: string, event: Packed): void {
  counters.eventCount += 1;
  counters.eventBytes += bytesOfEvent(key, event);
  events.put(counters.eventCount, [key, event]);
  while (counters.eventBytes > eventBytesMax) {
    const oldest = counters.eventCount - events.size + 1;
    counters.eventBytes -= bytesOfEvent(...must(events.get(oldest), 'bytes have an event'));
    events.delete(oldest);
  }
}

/** What an event counts towards {@link eventBytesMax}. */
export function bytesOfEvent(key: string, event: Packed | null): number {
  return event === null ? 64 : 64 + key.length + sizeOf(event);
}

/** Leaves only marks of a key's events, by which the next coordinator tells of a gap. */
export function eraseEvents({ events, counters }: Rows, key: string): void {
  const tag = tagOf(key);
  for (let count = counters.eventCount - events.size + 1; count <= counters.eventCount; count++) {
    const [owner, event] = must(events.get(count), 'the kept events have no hole');
    if (owner !== key || event === null) continue;
    counters.eventBytes += bytesOfEvent(tag, null) - bytesOfEvent(key, event);
    events.replace(count, [tag, null]);
  }
}
