/**
 * LEASE: a node that relies on its lease has not been left behind.
 *
 * - When it judged its lease, nobody had installed a configuration without it, or a later view without its member.
 * - A read under the lease sees each multicast that was confirmed before: delivered as uniform, or stable at its sender.
 *   The traces show that for the multicasts with a position that the reader delivers at some time.
 *
 * Both compare the times of different processes, so they are judged only where all traces have one clock.
 */
import { violate, type Finding } from '../finding.js';
import type { Traced } from '../../../../lib/trace/format.js';
import { domainGroup, type Of } from '../history.js';
import { keyOf } from '../copies.js';

/** The records of one member. */
interface Reader {
  readonly reads: Of<'leased'>[];
  readonly deliveries: Of<'deliver'>[];
  /** The views, at any process, that the member has left. */
  readonly departures: Of<'view'>[];
}

type Confirmation = Of<'deliver'> | Of<'stable'>;

/** LEASE, see the head of this file. */
export function lease(found: Finding, records: readonly Traced[]): void {
  const readers = new Map<string, Reader>();
  const create = (): Reader => ({ reads: [], deliveries: [], departures: [] });
  for (const record of records) {
    if (record.e === 'leased') readers.getOrInsertComputed(keyOf(record.g, record.p), create).reads.push(record);
  }
  if (readers.size === 0) return;
  const confirmed = new Map<string, Confirmation>();
  for (const record of records) {
    if (record.e === 'view') for (const [id] of record.left) readers.get(keyOf(record.g, id))?.departures.push(record);
    if (record.e === 'deliver' && record.pos) readers.get(keyOf(record.g, record.p))?.deliveries.push(record);
    if (record.e !== 'stable' && !(record.e === 'deliver' && record.u)) continue;
    const key = keyOf(record.g, record.id);
    if (record.t < (confirmed.get(key)?.t ?? Infinity)) confirmed.set(key, record);
  }
  for (const reader of readers.values()) {
    found.held += reader.reads.length;
    checkDepartures(found, reader);
    checkReads(found, reader, confirmed);
  }
}

function checkDepartures(found: Finding, { reads, departures }: Reader): void {
  for (const read of reads) {
    const view = departures.find(({ t, k }) => t < read.since && k > Number(read.v));
    const what = read.g === domainGroup ? 'configuration' : `'${read.g}' in view`;
    if (view) violate(found, `${read.p} relies on a lease, and ${view.p} has ${what} ${view.v} without it`, view, read);
  }
}

/** Orders the places in a group's history. */
function compare(one: Of<'leased' | 'deliver'>, other: Of<'leased' | 'deliver'>): number {
  return Number(one.v) - Number(other.v) || (one.pos ?? 0) - (other.pos ?? 0);
}

/** Goes backwards, and keeps the earliest confirmation of all that lies behind a read's place. */
function checkReads(found: Finding, reader: Reader, confirmed: ReadonlyMap<string, Confirmation>): void {
  const deliveries = reader.deliveries.toSorted(compare);
  let earliest: Confirmation | undefined;
  for (const read of reader.reads.toSorted(compare).reverse()) {
    for (let last = deliveries.at(-1); last && compare(last, read) > 0; last = deliveries.at(-1)) {
      const confirmation = confirmed.get(keyOf(last.g, last.id));
      if (confirmation && confirmation.t < (earliest?.t ?? Infinity)) earliest = confirmation;
      deliveries.pop();
    }
    if (earliest === undefined || earliest.t >= read.since) continue;
    const sentence = `${read.p} reads '${read.g}' under a lease without ${earliest.id}, which ${earliest.p} had confirmed`;
    violate(found, sentence, earliest, read);
  }
}
