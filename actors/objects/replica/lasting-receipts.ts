/**
 * The receipts of lasting keys (see model/lasting.ts), as the replicas keep them. There may be many millions, so all of them
 * are rows of `Rows.items`, and only their totals stay in memory. Each has a row by its id, and a *mark* by the tick at which
 * it ends. Each user has an *account* of the bytes that they count.
 *
 * Invariants: a receipt and its mark come and go together. An account is in the totals or in a row, never in both.
 */
import type { Codec } from '../../groups/api/index.js';
import { pack, unpack } from '../../storage/codec/packed.js';
import { bytesOf } from './receipts.js';
import type { LastingTotals, Receipt } from './records/receipts.js';
import type { Effect } from './records/shard.js';
import { areas, under } from './rows/areas.js';
import { moveBackReference, tagOf } from './rows/back-references.js';
import type { Rows } from './rows/rows.js';
import { wholeReceipt, withholdReceipt } from './withheld.js';

/** Effects and back references name the holder of a receipt. That of a lasting one has this prefix. */
const holderPrefix = '\0\x01';
/** What a receipt's mark and keys take beyond what any receipt counts. */
const extraBytes = 150;
/** A user whose account is not among so many largest had at most a 17th of the shard's bytes at the user's last call. */
const residentAccountsMax = 16;
/** Receipts end in so many steps of their time, a quarter of an hour for a day. So a quiet shard seldom has to sweep. */
const steps = 96;
/** One message ends about so many bytes of stored receipts. */
const sweepBytes = 1024 * 1024;
const tickDigits = 9;

type Row = readonly [holder: string, receipt: Receipt];

/** The holder of a user's lasting receipts. It does not show the user's id. */
export function lastingHolderOf(user: string): string {
  return holderPrefix + tagOf(user);
}

/** True for such a holder. */
export function isLastingHolder(holder: unknown): boolean {
  return typeof holder === 'string' && holder.startsWith(holderPrefix);
}

/** What a lasting receipt counts, which is about what it takes on disk. Snapshots hold sums of this, so it cannot change. */
export function lastingBytesOf(receipt: Receipt): number {
  return extraBytes + bytesOf(receipt) + (receipt.reserved ?? 0);
}

/**
 * The effect that counts the journal of a failed call for so many ticks. A *reservation* is a receipt that answers no call.
 * It replaces the one of the same journal's last failure.
 */
export function reservationFor(user: string, journal: string, bytes: number, ticks: number): Effect {
  const receipt = { digest: '', answer: ['result', 0], until: ticks, reserved: bytes } as const;
  return { kind: 'receipt', user: lastingHolderOf(user), id: `${journal} journal`, receipt };
}

/** The bytes of a holder, if its account is one of the shard's largest; otherwise 0. It needs no load. */
export function residentBytesOf({ counters }: Rows, holder: string): number {
  return counters.lasting?.largest.find(([each]) => each === holder)?.[1] ?? 0;
}

/** No receipt ends before this tick. Infinity without any. It needs no load. */
export function firstLastingEnd({ counters }: Rows): number {
  return counters.lasting ? tickIn(counters.lasting.firstMark) : Infinity;
}

/** The receipt with this id, which stands for a user, an object and a key. */
export function lastingReceiptIn(codec: Codec, rows: Rows, id: string): Receipt | undefined {
  const row = rowOf(codec, rows, id);
  return row && wholeReceipt(rows, row[1]);
}

/** Keeps a receipt whose id has none, at least until its tick. */
export function addLastingReceipt(codec: Codec, rows: Rows, holder: string, id: string, given: Receipt): void {
  const { counters, items } = rows;
  const step = Math.ceil((given.until - counters.tick) / steps);
  const receipt = { ...given, until: step * Math.ceil(given.until / step) };
  const mark = markOf(receipt.until, id);
  const isWithheld = receipt.lead === areas.withheld;
  putRow(codec, rows, id, [holder, isWithheld ? withholdReceipt(rows, holder, id, receipt) : receipt]);
  if (!isWithheld) moveBackReference(rows, undefined, receipt.lead, holder);
  items.put(mark, lastingBytesOf(receipt));
  const totals = counters.lasting ?? { bytes: 0, largest: [], firstMark: mark };
  counters.lasting = mark < totals.firstMark ? { ...totals, firstMark: mark } : totals;
  charge(rows, holder, lastingBytesOf(receipt));
}

/** Removes a receipt, if it is there. A dry run goes on without its row. */
export function dropLastingReceipt(codec: Codec, rows: Rows, id: string): void {
  const row = rowOf(codec, rows, id);
  if (!row) return;
  const [holder, receipt] = row;
  rows.items.delete(areas.lasting + id);
  rows.items.delete(markOf(receipt.until, id));
  moveBackReference(rows, receipt.lead);
  charge(rows, holder, -lastingBytesOf(receipt));
}

/** Withholds the answer of a removed object's receipt, and returns about its size. */
export function eraseLastingReceipt(codec: Codec, rows: Rows, id: string): number {
  const row = rowOf(codec, rows, id);
  if (!row) return 0;
  const [holder, receipt] = row;
  putRow(codec, rows, id, [holder, withholdReceipt(rows, holder, id, receipt)]);
  return bytesOf(receipt);
}

/** Removes the receipts whose time is up, or the first of them if the rows are stored. */
export function expireLastingReceipts(codec: Codec, rows: Rows, tick: number): void {
  const { counters, items, sweepMax } = rows;
  if (!counters.lasting || firstLastingEnd(rows) > tick) return;
  const ids: string[] = [];
  let bytes = 0;
  // a store is slow to skip deleted rows, so the search begins behind them
  for (const [mark, size] of items.range({ ...under(areas.lastingEnd), from: counters.lasting.firstMark })) {
    counters.lasting = { ...counters.lasting, firstMark: mark };
    const isEnough = sweepMax !== undefined && (ids.length >= sweepMax || bytes >= sweepBytes);
    if (isEnough || tickIn(mark) > tick) break;
    ids.push(mark.slice(1 + tickDigits));
    bytes += size as number;
  }
  for (const id of ids) dropLastingReceipt(codec, rows, id);
}

function markOf(tick: number, id: string): string {
  return areas.lastingEnd + tick.toString(36).padStart(tickDigits, '0') + id;
}

function tickIn(mark: string): number {
  return Number.parseInt(mark.slice(1, 1 + tickDigits), 36);
}

function rowOf(codec: Codec, { counters, items }: Rows, id: string): Row | undefined {
  const value = counters.lasting && items.get(areas.lasting + id);
  return value === undefined ? undefined : (unpack(codec, value) as Row);
}

function putRow(codec: Codec, { items }: Rows, id: string, row: Row): void {
  items.put(areas.lasting + id, pack(codec, row));
}

/** Counts more bytes for a holder, or fewer. The totals are replaced, never changed, since dry runs and snapshots share them. */
function charge(rows: Rows, holder: string, more: number): void {
  const { counters, items } = rows;
  const totals = counters.lasting as LastingTotals;
  const key = areas.lastingAccount + holder.slice(holderPrefix.length);
  const resident = residentBytesOf(rows, holder);
  const hasRows = totals.largest.reduce((sum, [, bytes]) => sum + bytes, 0) < totals.bytes;
  const stored = resident === 0 && hasRows ? (items.get(key) as number | undefined) : undefined;
  const bytes = resident + (stored ?? 0) + more;
  const largest = totals.largest.filter(([each]) => each !== holder);
  if (stored !== undefined) items.delete(key);
  if (bytes > 0) largest.push([holder, bytes]);
  if (largest.length > residentAccountsMax) {
    const [smallest, count] = largest.sort((a, b) => b[1] - a[1]).pop() as LastingTotals['largest'][number];
    items.put(areas.lastingAccount + smallest.slice(holderPrefix.length), count);
  }
  counters.lasting = totals.bytes + more > 0 ? { ...totals, bytes: totals.bytes + more, largest } : undefined;
}
