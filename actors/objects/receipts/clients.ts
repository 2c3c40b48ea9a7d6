/**
 * What the replicas of a shard keep of each client that numbers its calls. One small record stands in for the receipts
 * of all its closed calls. Each user of a client has a record, so none can close the calls of another.
 *
 * Invariant: a record outlasts the time of each receipt that it has dropped, and never opens a call again.
 */
import { assert } from '../assert.js';
import { isClosed, merged, type Progress, type Serial } from './serial.js';
import { charge, type ClientRecord, dropReceipt, type ReceiptTable } from './table.js';

/** Notes a client's progress. With `kept`, the same commit has this call's receipt. */
export interface SerialEffect {
  readonly kind: 'serial';
  readonly user: string;
  readonly serial: Serial;
  readonly kept?: { readonly id: string | null; readonly ticks: number };
}

/** What a record and each call in it count, beside their user's id. */
const weights = { record: 500, held: 150 };

/** Names a call whatever its user. */
export function callName({ client }: Pick<Serial, 'client'>, number: number): string {
  return `${client}:${number}`;
}

/** The record of a call's user and client. */
export function recordOf(table: ReceiptTable | undefined, user: string, { client }: Serial): ClientRecord | undefined {
  return table?.clients?.records.get(client + user);
}

/** The held calls that this progress closes. One that was overtaken may have to wait for the next. */
export function closedBy({ held }: ClientRecord, progress: Progress): number[] {
  const closed: number[] = [];
  for (const number of held.keys()) {
    if (number >= progress.openFrom) break;
    if (isClosed(progress, number)) closed.push(number);
  }
  return closed;
}

/** Applies the effect. */
export function noteSerial(table: ReceiptTable, { user, serial, kept }: SerialEffect, tick: number): void {
  const { client, number } = serial;
  table.clients ??= { records: new Map(), authors: new Map() };
  let record = recordOf(table, user, serial);
  if (!record) {
    record = { client, user, progress: serial, until: tick, held: new Map() };
    table.clients.records.set(client + user, record);
    charge(table, user, weights.record + 2 * user.length);
  }
  record.progress = merged(record.progress, serial);
  for (const closed of closedBy(record, record.progress)) {
    const id = record.held.get(closed);
    if (id) dropReceipt(table, user, id);
    release(table, record, closed);
  }
  if (!kept) return;
  record.until = Math.max(record.until, tick + kept.ticks);
  if (record.held.has(number)) return;
  record.held.set(number, kept.id);
  table.clients.authors.set(callName(serial, number), record.user);
  charge(table, user, weights.held);
}

/** Removes the records whose time is up. */
export function expireClients(table: ReceiptTable, tick: number): void {
  for (const [name, record] of table.clients?.records ?? []) {
    if (record.until > tick) continue;
    for (const number of record.held.keys()) release(table, record, number);
    table.clients?.records.delete(name);
    charge(table, record.user, -(weights.record + 2 * record.user.length));
  }
}

function release(table: ReceiptTable, record: ClientRecord, number: number): void {
  assert(record.held.has(number), 'a held call is released once');
  record.held.delete(number);
  const name = callName(record, number);
  if (table.clients?.authors.get(name) === record.user) table.clients.authors.delete(name);
  charge(table, record.user, -weights.held);
}
