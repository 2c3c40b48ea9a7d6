/**
 * What the replicas of a shard keep of each client that numbers its calls. One small record stands in for the receipts
 * of all its closed calls. Each user of a client has a record, so none can close the calls of another.
 *
 * Invariant: a record outlasts the time of each receipt that it has dropped, and never opens a call again.
 */
import { assert } from '../model/assert.js';
import { type ClosedCalls, isClosed, merged, type Serial } from '../model/serial.js';
import { charge, dropReceipt } from './receipts.js';
import type { ClientRecord, SerialEffect } from './records/receipts.js';
import type { Rows } from './rows/rows.js';

/** What a record and each call in it count, beside their user's id. */
const weights = { record: 500, held: 150 };

/** Names a call whatever its user. */
export function callName({ client }: Pick<Serial, 'client'>, number: number): string {
  return `${client}:${number}`;
}

/** The id of the record of a call's user and client. */
export function recordId(user: string, { client }: Serial): string {
  return client + user;
}

/** The held calls of a record that this progress closes. One that was overtaken may have to wait for the next. */
export function closedBy({ held }: Rows, id: string, progress: ClosedCalls): number[] {
  const closed: number[] = [];
  for (const [number] of held.range(id)) {
    if (number >= progress.openFrom) break;
    if (isClosed(progress, number)) closed.push(number);
  }
  return closed;
}

/** Applies the effect. */
export function noteSerial(rows: Rows, { user, serial, kept }: SerialEffect): void {
  const { client, number } = serial;
  const { tick } = rows.counters;
  const id = recordId(user, serial);
  const known = rows.clients.get(id);
  if (!known) charge(rows, user, weights.record + 2 * user.length);
  const record = known ?? { client, user, progress: serial, until: tick };
  const progress = merged(record.progress, serial);
  const until = kept ? Math.max(record.until, tick + kept.ticks) : record.until;
  rows.clients.put(id, { ...record, progress, until });
  for (const closed of closedBy(rows, id, progress)) {
    const receipt = rows.held.get(id, closed);
    if (receipt) dropReceipt(rows, user, receipt);
    release(rows, id, record, closed);
  }
  if (!kept || rows.held.get(id, number) !== undefined) return;
  rows.held.put(id, number, kept.id);
  rows.authors.put(callName(serial, number), record.user);
  charge(rows, user, weights.held);
}

/** Removes the records whose time is up. */
export function expireClients(rows: Rows, tick: number): void {
  for (const { name: id } of rows.derived.indexes.clients.upTo(tick, undefined, rows.sweepMax)) {
    const record = rows.clients.get(id);
    // a dry run goes on, so that all records are fetched together
    if (!record) continue;
    for (const [number] of rows.held.range(id)) release(rows, id, record, number);
    rows.clients.delete(id);
    charge(rows, record.user, -(weights.record + 2 * record.user.length));
  }
}

function release(rows: Rows, id: string, record: ClientRecord, number: number): void {
  assert(rows.held.get(id, number) !== undefined, 'a held call is released once');
  rows.held.delete(id, number);
  const name = callName(record, number);
  if (rows.authors.get(name) === record.user) rows.authors.delete(name);
  charge(rows, record.user, -weights.held);
}
