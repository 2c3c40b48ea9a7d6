/** The receipts of a shard, as the replicas keep them. */
import { sizeOf } from '../../common/packing.js';
import { type Answer, dataIn } from '../answer.js';
import { assert } from '../assert.js';
import type { Progress } from './serial.js';

/** A call with an idempotency key that has committed or was repeated. It is kept `until` a tick; a commit counts that from its own. */
export interface Receipt {
  readonly digest: string;
  readonly answer: Answer;
  readonly until: number;
}

/** The receipts of one user, the oldest first. `bytes` also counts that user's records of clients. */
interface Account {
  bytes: number;
  readonly calls: Map<string, Receipt>;
}

/** One user at one client. */
export interface ClientRecord {
  readonly client: string;
  readonly user: string;
  progress: Progress;
  /** It is kept until this tick. */
  until: number;
  /** By number, in the order of their commits: the ids of the calls' receipts. Null for one that stays for its whole time. */
  readonly held: Map<number, string | null>;
}

/** The records, and the user of each call that they hold. */
export interface Clients {
  readonly records: Map<string, ClientRecord>;
  readonly authors: Map<string, string>;
}

/** The accounts, and the sum of their bytes. */
export interface ReceiptTable {
  bytes: number;
  readonly byUser: Map<string, Account>;
  /** Absent until the domain has switched. */
  clients?: Clients;
}

/** The receipts of calls that have not committed are in an account of their own, whose name has this prefix. */
export const uncommittedPrefix = '\0';

/** A counted byte takes at most so many of the heap: a character may take two, and a map may be half empty. */
export const heapPerByte = 2;
const heapPerAccount = 400;

/** What a receipt counts. Snapshots hold sums of this, so it cannot change. */
export function bytesOf({ answer }: Receipt): number {
  return 200 + sizeOf(dataIn(answer));
}

/** The most that a table takes of the heap. */
export function heapBytesOf({ bytes, byUser }: ReceiptTable): number {
  return heapPerByte * bytes + heapPerAccount * byUser.size;
}

/** Counts more bytes for a user, or fewer. An account lasts while it has any. */
export function charge(table: ReceiptTable, user: string, bytes: number): Account {
  const account = table.byUser.get(user) ?? { bytes: 0, calls: new Map<string, Receipt>() };
  account.bytes += bytes;
  table.bytes += bytes;
  assert(account.bytes >= account.calls.size, 'an account counts each of its receipts');
  if (account.bytes === 0) table.byUser.delete(user);
  else table.byUser.set(user, account);
  return account;
}

/** A user's receipt, whether or not its call has committed. */
export function receiptIn({ byUser }: ReceiptTable, user: string, id: string): Receipt | undefined {
  return byUser.get(user)?.calls.get(id) ?? byUser.get(uncommittedPrefix + user)?.calls.get(id);
}

/** Keeps a receipt. It replaces one with the same id, as after an operator's retry. */
export function putReceipt(table: ReceiptTable, holder: string, id: string, receipt: Receipt): void {
  remove(table, holder, id);
  charge(table, holder, bytesOf(receipt)).calls.set(id, receipt);
}

/** Removes a user's receipt, if it is still there. */
export function dropReceipt(table: ReceiptTable, user: string, id: string): void {
  remove(table, user, id);
  remove(table, uncommittedPrefix + user, id);
}

/** Removes the receipts whose time is up. */
export function expireReceipts(table: ReceiptTable, tick: number): void {
  for (const [holder, { calls }] of table.byUser) {
    for (const [id, { until }] of calls) {
      if (until > tick) break;
      remove(table, holder, id);
    }
  }
}

function remove(table: ReceiptTable, holder: string, id: string): void {
  const calls = table.byUser.get(holder)?.calls;
  const receipt = calls?.get(id);
  if (!calls || !receipt) return;
  calls.delete(id);
  charge(table, holder, -bytesOf(receipt));
}
