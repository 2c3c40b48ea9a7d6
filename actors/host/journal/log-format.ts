/** Finds the records that need a newer format of the log: an older release would skip them, or misread what follows. */
import type { Cursor } from '../../../lib/durable/cursor.js';
import type { LogRecord } from '../../../lib/durable/records.js';
import { none } from '../../../lib/lists.js';
import { locate } from '../../../lib/multicasts/record.js';
import { kindRelayed, kindSent, kindSwitch } from '../../codec/internal.js';
import { isPage } from '../../codec/page-mark.js';
import { versionIn } from '../../codec/version-marks.js';
import { Marker } from '../../codec/wire-format.js';
import { storedFormat } from '../../disk/format.js';

/** The format of a log with timers or sends. */
export const systemStateFormat = 3;
/** The format of a log with a version above 0, or with a call that release 0.3.0 would replay as refused. */
export const versionedFormat = 4;

/** The version of a snapshot, if the record that follows the cursor is its first chunk. */
export function versionAt({ snapshotBytes }: Cursor, { kind, body }: LogRecord): number | undefined {
  return kind === 'chunk' && body && snapshotBytes === 0 ? versionIn(body) : undefined;
}

/** The format that a log needs for the record that follows the cursor; `format` is the one that it has. */
export function formatFor(cursor: Cursor, record: LogRecord, format: number): number {
  if (record.kind === 'volumes') return storedFormat;
  const version = versionAt(cursor, record);
  if (version !== undefined)
    return version > 0 ? versionedFormat : record.body && isPage(record.body) ? systemStateFormat : format;
  const newer = format < versionedFormat ? internalsIn(record, format) : none;
  return newer.reduce((most, [, payload]) => Math.max(most, formatOf(payload[1] as number)), format);
}

/** The first format that has this kind of internal multicast. */
function formatOf(kind: number): number {
  return kind === kindSwitch ? versionedFormat : kind >= kindSent && kind <= kindRelayed ? systemStateFormat : 1;
}

type Placed = readonly [position: number, payload: Uint8Array];

/** The internal multicasts of a record that this format lacks; by default the switches. */
export function internalsIn(record: LogRecord, format = systemStateFormat): readonly Placed[] {
  if (record.kind !== 'messages' || !record.body) return none;
  const { body } = record;
  const found: Placed[] = [];
  const place = { start: 0, end: record.firstBytes };
  for (let { position } = record; ; position++, locate(body, place.end, place)) {
    const { start, end } = place;
    if (body[start] === Marker.internal && end > start + 1 && formatOf(body[start + 1] as number) > format)
      found.push([position, body.subarray(start, end)]);
    if (end >= body.length) return found;
  }
}
