/** Finds the records that a log of format 1 cannot hold: release 0.2.0 would skip them, and lose confirmed messages. */
import type { Cursor } from '../../lib/durable/cursor.js';
import type { LogRecord } from '../../lib/durable/records.js';
import { locate } from '../../lib/multicasts/record.js';
import { kindRelayed, kindSent } from '../codec/internal.js';
import { isPage } from '../codec/page-mark.js';
import { Marker } from '../codec/wire-format.js';

/** The format of a log with timers or sends. */
export const hiddenFormat = 3;

/** True if the record that follows the cursor has a page of a hidden state, or a multicast that changes such a state. */
export function needsHiddenFormat({ snapshotBytes }: Cursor, record: LogRecord): boolean {
  const { body } = record;
  if (body === undefined) return false;
  if (record.kind === 'chunk') return snapshotBytes === 0 && isPage(body);
  if (record.kind !== 'messages') return false;
  for (const place = { start: 0, end: record.firstBytes }; ; locate(body, place.end, place)) {
    if (body[place.start] === Marker.internal && place.end > place.start + 1) {
      const kind = body[place.start + 1] as number;
      if (kind >= kindSent && kind <= kindRelayed) return true;
    }
    if (place.end >= body.length) return false;
  }
}
