/** Puts the records of a log into the order of a replay: first the snapshot, then the views and messages after it. */
import { must } from '../assert.js';
import type { Deliveries, ViewInfo } from '../events.js';
import type { Rules } from '../legacy/rules.js';
import { deliveriesOf, viewInfoOf, type LoggedView, type LogRecord } from './records.js';

/** What a replay does next. `start` is the view within which the snapshot was taken. */
export type Step =
  | { kind: 'chunk'; chunk: Uint8Array; first: boolean; last: boolean }
  | { kind: 'view' | 'start'; view: LoggedView; info: ViewInfo; position: number; rules: Rules }
  | Deliveries;

/** Returns a function that takes one log's records in turn, and gives the steps that are then due. */
export function replayOf(group: string): (record: LogRecord) => Step[] {
  /** The records that stand before the snapshot's last chunk; undefined after it. */
  let early: LogRecord[] | undefined = [];
  let info: ViewInfo | undefined;
  let chunks = 0;
  return function take(record): Step[] {
    const { kind } = record;
    if (kind === 'chunk') {
      const { last, body } = record;
      const due = (last && early) || [];
      if (last) early = undefined;
      return [{ kind, chunk: must(body, 'a chunk'), first: chunks++ === 0, last }, ...due.flatMap(take)];
    }
    early?.push(record);
    if (early || kind === 'blank' || kind === 'progress' || kind === 'volumes') return [];
    if (kind === 'messages') return [deliveriesOf(record, must(info, 'the view of logged messages'))];
    const at = kind === 'view' ? { view: record.view, position: record.view.position } : record.within;
    return at ? [{ ...at, kind, info: (info = viewInfoOf(group, at.view)), rules: record.rules }] : [];
  };
}
