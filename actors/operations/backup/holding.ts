/** Begins the hold of a copy under another domain name: see member/composing/hold.ts. */
import { advance, Cursor } from '../../../lib/durable/cursor.js';
import { readRecord } from '../../../lib/durable/records.js';
import { internal, kindHold } from '../../storage/codec/internal.js';
import type { NewLog } from './layout.js';
import { recordBytes } from './rebasing.js';

/** The log with a last multicast that begins the hold. Of the tools, only queues begin work: entries of maps still expire. */
export function withHold(log: NewLog): NewLog {
  if (log.group.startsWith('tools.') && !log.group.startsWith('tools.jobs.')) return log;
  return { ...log, records: (meter) => held(log.records(meter)) };
}

async function* held(batches: AsyncIterable<readonly Uint8Array[]>): AsyncIterable<readonly Uint8Array[]> {
  const cursor = new Cursor();
  for await (const batch of batches) {
    for (const bytes of batch) advance(cursor, readRecord(bytes));
    yield batch;
  }
  const payload = internal(kindHold, Uint8Array.of(1));
  const place = { rank: 0, message: 0, position: cursor.position + 1, time: cursor.time };
  yield [
    recordBytes(
      { kind: 'messages', ...place, count: 1, order: 'total', request: null, firstBytes: payload.length },
      payload,
    ),
  ];
}
