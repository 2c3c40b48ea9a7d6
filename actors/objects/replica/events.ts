/**
 * The events that a replica keeps for subscribers whose coordinator changes. Some may still be on their way when their
 * object is removed. So the removal leaves marks, and *withholds* the events for a while, in rows that no backup copies.
 *
 * Invariant: such a row ends with its mark at the latest.
 */
import type { Codec } from '../../groups/api/index.js';
import { pack, type Packed, sizeOf, unpack } from '../../storage/codec/packed.js';
import { must } from '../model/assert.js';
import type { KeptEvent } from './records/shard.js';
import { areas } from './rows/areas.js';
import { tagOf } from './rows/back-references.js';
import type { Rows } from './rows/rows.js';

/** A shard keeps about so many bytes of events. */
export const eventBytesMax = 256 * 1024;

/** Applies `emit`. */
export function keepEvent({ events, counters, items }: Rows, key: string, event: Packed): void {
  counters.eventCount += 1;
  counters.eventBytes += bytesOfEvent(key, event);
  events.put(counters.eventCount, [key, event]);
  while (counters.eventBytes > eventBytesMax) {
    const count = counters.eventCount - events.size + 1;
    const oldest = must(events.get(count), 'bytes have an event');
    counters.eventBytes -= bytesOfEvent(...oldest);
    if (isWithheld(oldest)) items.delete(rowOf(count));
    events.delete(count);
  }
}

/** What an event counts towards {@link eventBytesMax}. */
export function bytesOfEvent(key: string, event: Packed | null, withheldBytes = 0): number {
  return 64 + (event === null ? withheldBytes : key.length + sizeOf(event));
}

/** Replaces a key's events by marks. */
export function withholdEvents(codec: Codec, { events, counters, items }: Rows, key: string): void {
  const tag = tagOf(key);
  for (let count = counters.eventCount - events.size + 1; count <= counters.eventCount; count++) {
    const [owner, event] = must(events.get(count), 'the kept events have no hole');
    if (owner !== key || event === null) continue;
    items.put(rowOf(count), pack(codec, [key, event]));
    events.replace(count, [tag, null, key.length + sizeOf(event)]);
  }
}

/** Applies `erase-events`. From then on, a new coordinator tells of a gap. */
export function eraseEvents({ events, counters, items }: Rows, counts: readonly number[]): void {
  for (const count of counts) {
    const mark = events.get(count);
    if (!mark) continue;
    const [tag, , withheldBytes = 0] = mark;
    counters.eventBytes -= withheldBytes;
    items.delete(rowOf(count));
    events.replace(count, [tag, null]);
  }
}

/** The counts of the withheld events. It needs no load, and a dry run finds none. */
export function withheldCounts({ events, counters }: Rows): number[] {
  const counts: number[] = [];
  for (let count = counters.eventCount - events.size + 1; count <= counters.eventCount; count++)
    if (isWithheld(events.get(count) as KeptEvent)) counts.push(count);
  return counts;
}

/** Returns the dry run for {@link keptEvents}: see `Rows.load`. */
export function dryRunOfEvents(rows: Rows): () => void {
  const counts = withheldCounts(rows);
  return () => counts.forEach((count) => rows.items.get(rowOf(count)));
}

/** The last events, with the withheld ones in their places. After a restore, those stay marks. */
export function keptEvents(codec: Codec, { events, items }: Rows): KeptEvent[] {
  return Array.from(events.range(), ([count, kept]) => {
    const contents = isWithheld(kept) ? items.get(rowOf(count)) : undefined;
    return contents === undefined ? kept : (unpack(codec, contents) as KeptEvent);
  });
}

function isWithheld([, , withheldBytes]: KeptEvent): boolean {
  return withheldBytes !== undefined;
}

function rowOf(count: number): string {
  return `${areas.withheld}v${count}`;
}
