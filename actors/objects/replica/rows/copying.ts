/** Copies the rows of a shard from one implementation into another. */
import type { OwnedTable, Rows, Table } from './rows.js';

const owning = [
  'sessions',
  'stragglers',
  'failed',
  'memos',
  'journals',
  'accounts',
  'clients',
  'authors',
  'locks',
  'decisions',
] as const;
const owned = ['answers', 'inboxes', 'timers', 'named', 'entries', 'receipts', 'held'] as const;

/** Copies all but the states into empty rows, and yields after each row. Neither side may need a load. */
export function* copyRows(from: Rows, to: Rows): Generator<void> {
  const { tick, lastLetter, eventCount, eventBytes, receiptBytes, lasting } = from.counters;
  for (const [count, event] of from.events.range()) {
    to.counters.eventCount = count;
    to.events.put(count, event);
  }
  Object.assign(to.counters, { tick, lastLetter, eventCount, eventBytes }, receiptBytes > 0 && { receiptBytes });
  if (lasting) to.counters.lasting = lasting;
  for (const name of owning) {
    const table: Table<unknown, unknown> = to[name];
    for (const [id, row] of from[name].range()) yield table.put(id, withoutOwned(row));
  }
  for (const name of owned) {
    const table: OwnedTable<unknown, unknown> = to[name];
    for (const owner of from[name].owners())
      for (const [id, row] of from[name].range(owner)) yield table.add(owner, id, row);
  }
  for (const [key, value] of from.items.range({ from: '', to: '~' })) yield to.items.put(key, value);
}

/** In memory, the row of an owner holds the map of the rows that it owns. */
function withoutOwned(row: object | string): unknown {
  if (typeof row === 'string') return row;
  return Object.fromEntries(Object.entries(row).filter(([, field]) => !(field instanceof Map)));
}
