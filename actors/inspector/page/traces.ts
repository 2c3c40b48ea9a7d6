/**
 * Reads and checks opened traces, here in the browser and with the code of `nact-groups check`. Nothing leaves the
 * browser.
 */
import { check, type Report } from '../../../lib/trace/check.js';
import type { Traced } from '../../../lib/trace/format.js';
import { PageHistory, take } from './history.js';

/** Traces with their check. */
export class OpenedTraces {
  /** It has a mark at each event that a violation names. */
  readonly history = new PageHistory();
  readonly report: Report;
  /** Number of deliveries before their sends. If there are any, the traces come from machines with different clocks. */
  readonly backward: number = 0;

  constructor(records: readonly Traced[]) {
    for (const record of records) take(this.history, record);
    this.report = check(records);
    for (const [number, { property, sentence, events }] of this.report.violations.entries()) {
      const text = `${property}: ${sentence}`;
      for (const record of events) this.history.marks.push({ record, kind: 'violation', text, number });
    }
    for (const { sent, delivered } of this.history.multicasts.values())
      for (const { t } of delivered.values()) if (t < sent && sent !== Infinity) this.backward += 1;
  }
}
