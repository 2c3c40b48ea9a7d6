/** Finds the records of a log that tell the version of its actor's function. */
import type { Cursor } from '../../../../lib/durable/cursor.js';
import type { LogRecord } from '../../../../lib/durable/records.js';
import { none } from '../../../../lib/lists.js';
import { locate } from '../../../../lib/multicasts/record.js';
import { kindSwitch } from '../../../storage/codec/internal.js';
import { versionIn } from '../../../storage/codec/version-marks.js';
import { FirstByte } from '../../../storage/codec/wire-format.js';

/** The version of a snapshot, if the record that follows the cursor is its first chunk. */
export function versionAt({ snapshotBytes }: Cursor, { kind, body }: LogRecord): number | undefined {
  return kind === 'chunk' && body && snapshotBytes === 0 ? versionIn(body) : undefined;
}

type Placed = readonly [position: number, payload: Uint8Array];

/** The multicasts of a record that switch to another version. */
export function switchesIn(record: LogRecord): readonly Placed[] {
  if (record.kind !== 'messages' || !record.body) return none;
  const { body } = record;
  const found: Placed[] = [];
  const place = { start: 0, end: record.firstBytes };
  for (let { position } = record; ; position++, locate(body, place.end, place)) {
    const { start, end } = place;
    if (body[start] === FirstByte.internal && end > start + 1 && body[start + 1] === kindSwitch)
      found.push([position, body.subarray(start, end)]);
    if (end >= body.length) return found;
  }
}
