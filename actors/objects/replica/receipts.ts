/** The receipts of a shard, as the replicas keep them. */
import { sizeOf } from '../../storage/codec/packed.js';
import { dataIn } from '../model/answer.js';
import { assert } from '../model/assert.js';
import type { Receipt } from './records/receipts.js';
import { areas } from './rows/areas.js';
import { moveBackReference } from './rows/back-references.js';
import type { Rows } from './rows/rows.js';
import { wholeReceipt, withholdReceipt } from './withheld.js';

/** The receipts of calls that have not committed are in an account of their own, whose name has this prefix. */
export const uncommittedPrefix = '\0';

/** A counted byte takes at most so many of the heap: a character may take two, and a map may be half empty. */
export const heapPerByte = 2;
const heapPerAccount = 400;
/** A print takes up to ten bytes with its share of the filter, and its receipt counts at least 200. */
const printHeapPerByte = 1 / 20;

/** What a receipt counts. Snapshots hold sums of this, so it cannot change. */
export function bytesOf({ answer, withheld }: Receipt): number {
  return 200 + (withheld?.bytes ?? sizeOf(dataIn(answer)));
}

/** The most that a shard's receipts take of the heap. Stored ones take only their prints, and a share of the cache. */
export function heapBytesOf({ counters, accounts, expiry }: Rows): number {
  const ofPages = expiry?.paged?.heapBytes ?? 0;
  const perStoredByte = ofPages > 0 ? printHeapPerByte : 0;
  return ofPages + (expiry ? perStoredByte : heapPerByte) * counters.receiptBytes + heapPerAccount * accounts.size;
}

/** Counts more bytes for a user, or fewer. An account lasts while it has any. */
export function charge({ counters, accounts }: Rows, user: string, more: number): void {
  const bytes = (accounts.get(user)?.bytes ?? 0) + more;
  assert(bytes >= 0, 'an account counts each of its receipts');
  counters.receiptBytes += more;
  if (bytes === 0) accounts.delete(user);
  else accounts.put(user, { bytes });
}

/** A user's receipt, whether or not its call has committed. */
export function receiptIn(rows: Rows, user: string, id: string): Receipt | undefined {
  const receipt = heldBy(rows, user, id) ?? heldBy(rows, uncommittedPrefix + user, id);
  return receipt && wholeReceipt(rows, receipt);
}

/** The account may save a read. */
function heldBy({ accounts, receipts }: Rows, holder: string, id: string): Receipt | undefined {
  return accounts.get(holder) && receipts.get(holder, id);
}

/** Keeps a receipt. It replaces one with the same id, as after an operator's retry. */
export function putReceipt(rows: Rows, holder: string, id: string, receipt: Receipt): void {
  remove(rows, holder, id);
  addReceipt(rows, holder, id, receipt);
}

/** Keeps a receipt with a new id. It needs no load. */
export function addReceipt(rows: Rows, holder: string, id: string, receipt: Receipt, isPaged = false): void {
  charge(rows, holder, bytesOf(receipt));
  if (receipt.lead === areas.withheld) return rows.receipts.add(holder, id, withholdReceipt(rows, holder, id, receipt));
  ((isPaged && rows.expiry?.paged) || rows.receipts).add(holder, id, receipt);
  moveBackReference(rows, undefined, receipt.lead, holder);
}

/** Removes a user's receipt, if it is still there. */
export function dropReceipt(rows: Rows, user: string, id: string): void {
  remove(rows, user, id);
  remove(rows, uncommittedPrefix + user, id);
}

/** Removes the receipts whose time is up. In memory, none goes before an older one of its account. */
export function expireReceipts(rows: Rows, tick: number): void {
  for (const [holder, id] of rows.expiry?.take(tick, rows.sweepMax ?? Infinity, rows.counters.receiptBytes) ?? [])
    if ((heldBy(rows, holder, id)?.until ?? Infinity) <= tick) remove(rows, holder, id);
  for (const [holder, , receipt] of rows.expiry?.paged?.take(tick, rows.sweepMax ?? Infinity) ?? [])
    discharge(rows, holder, receipt);
  for (const { name: holder } of rows.derived.indexes.receipts.upTo(tick)) {
    for (const [id, { until }] of rows.receipts.range(holder)) {
      if (until > tick) break;
      remove(rows, holder, id);
    }
  }
}

function remove(rows: Rows, holder: string, id: string): void {
  const receipt = heldBy(rows, holder, id);
  if (!receipt) return;
  rows.receipts.delete(holder, id);
  discharge(rows, holder, receipt);
}

/** Call it for a receipt that has left its table. */
function discharge(rows: Rows, holder: string, receipt: Receipt): void {
  moveBackReference(rows, receipt.lead);
  charge(rows, holder, -bytesOf(receipt));
}
