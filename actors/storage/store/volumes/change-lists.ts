/** The keys that each batch of a volume has changed. With them, a replica that was away fetches only what it missed. */
import { must } from '../../../../lib/assert.js';
import { listSpace, type Head, type ListSpan } from './head.js';
import type { RowBatch, RowReader } from './witnesses.js';

/** Longer than a restart takes. */
const keepMillis = 15 * 60_000;
/** A volume's lists take at most a quarter of its size, within these bounds. */
const room = { bytesMin: 256 * 1024, bytesMax: 32 * 1024 * 1024 };

type Written = readonly (readonly [key: string, version: number])[];

interface List {
  readonly time: number;
  readonly written: Written;
}

async function readList(reader: RowReader, head: Head, number: number): Promise<List & { readonly bytes: number }> {
  const [stored] = await reader.get(listSpace(head), [String(number)]);
  const text = must(stored, 'a list that its head names') as string;
  return { ...(JSON.parse(text) as List), bytes: text.length };
}

/** Adds a list to a batch. */
export function addList(batch: RowBatch, head: Head, written: Written, time: number): ListSpan {
  const { lists } = head;
  if (written.length === 0) return lists;
  const text = JSON.stringify({ time, written } satisfies List);
  batch.set(listSpace(head), String(lists.next), text);
  return { ...lists, next: lists.next + 1, bytes: lists.bytes + text.length };
}

/** True if the lists take too much room. */
export function hasTooManyLists({ lists, summary }: Head): boolean {
  return lists.bytes > Math.min(Math.max(summary.bytes / 4, room.bytesMin), room.bytesMax);
}

/** Lets a batch delete the lists that are too old or too many, below the number `kept`. */
export async function dropLists(
  batch: RowBatch,
  reader: RowReader,
  head: Head,
  now: number,
  kept: number,
): Promise<ListSpan> {
  let { lists } = head;
  while (lists.first < Math.min(lists.next, kept)) {
    const { time, written, bytes } = await readList(reader, head, lists.first);
    if (Math.abs(now - time) < keepMillis && !hasTooManyLists({ ...head, lists })) break;
    batch.set(listSpace(head), String(lists.first), null);
    batch.garbageBytes += bytes;
    const since = written.reduce((most, [, version]) => Math.max(most, version), lists.since);
    lists = { first: lists.first + 1, next: lists.next, bytes: lists.bytes - bytes, since };
  }
  return lists;
}

/** Pages of the keys that were written after a version, oldest first. The reader must be a snapshot with this head. */
export async function* listedSince(
  reader: RowReader,
  head: Head,
  version: number,
): AsyncGenerator<Map<string, number>> {
  for (let number = head.lists.first; number < head.lists.next; number++) {
    const { written } = await readList(reader, head, number);
    const page = new Map(written.filter(([, each]) => each > version));
    if (page.size > 0) yield page;
  }
}
