/** Finds the part of a member's log that a joiner with an older log lacks (rule P5). */
import { skipOne } from '../multicasts/deliveries.js';
import type { LogPoint } from '../wire/durable-messages.js';
import { advance, Cursor, orderAfter } from './cursor.js';
import { deliveriesOf, messagesOf, viewInfoOf, type LogRecord } from './records.js';

/** A search for the records from a point up to the beginning of a view. */
export class Suffix {
  readonly cursor = new Cursor();
  /** `absent`: the log does not pass through the point. */
  phase: 'searching' | 'collecting' | 'found' | 'absent' = 'searching';
  readonly records: LogRecord[] = [];
  bytes = 0;

  constructor(
    readonly from: LogPoint,
    readonly until: Pick<LogPoint, 'domain' | 'view'>,
  ) {}
}

/** Takes in the log's next record. */
export function seekSuffix(suffix: Suffix, record: LogRecord): void {
  if (suffix.phase === 'searching') seek(suffix, record);
  else if (suffix.phase === 'collecting') collect(suffix, record);
}

function seek(suffix: Suffix, record: LogRecord): void {
  const { cursor, from } = suffix;
  const { view } = cursor;
  const skipped = from.position - cursor.position;
  const isInView = view?.domain === from.domain && view.id === from.view;
  if (skipped < 0) suffix.phase = 'absent';
  else if (isInView && skipped === 0) begin(suffix, cursor.order, record);
  else if (isInView && record.kind === 'messages' && skipped < record.count) {
    const rest = deliveriesOf(record, viewInfoOf('', view));
    for (let i = 0; i < skipped; i++) skipOne(rest);
    begin(suffix, orderAfter(cursor.order, record.rank, skipped), messagesOf(rest));
  } else advance(cursor, record);
}

function begin(suffix: Suffix, order: number, first: LogRecord): void {
  suffix.phase = order === suffix.from.order ? 'collecting' : 'absent';
  seekSuffix(suffix, first);
}

function collect(suffix: Suffix, record: LogRecord): void {
  const { until, records } = suffix;
  if (record.kind === 'messages') {
    records.push(record);
    suffix.bytes += record.body?.length ?? 0;
  } else if (record.kind === 'view') {
    if (record.view.domain === until.domain && record.view.id === until.view) suffix.phase = 'found';
    else records.push({ ...record, isOwn: false });
  }
}
