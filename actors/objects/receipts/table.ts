/** The receipts of a shard, as the replicas keep them. */
import { sizeOf } from '../../common/packing.js';
import { type Answer, dataIn } from '../answer.js';

/** A call with an idempotency key that has committed or was repeated. It is kept `until` a tick; a commit counts that from its own. */
export interface Receipt {
  readonly digest: string;
  readonly answer: Answer;
  readonly until: number;
}

/** The receipts of each user, the oldest first, and their sizes. */
export interface ReceiptTable {
  bytes: number;
  readonly byUser: Map<string, { bytes: number; readonly calls: Map<string, Receipt> }>;
}

function bytesOf({ answer }: Receipt): number {
  return 200 + sizeOf(dataIn(answer));
}

/** Keeps a receipt. */
export function putReceipt(table: ReceiptTable, user: string, id: string, receipt: Receipt): void {
  const own = table.byUser.get(user) ?? { bytes: 0, calls: new Map<string, Receipt>() };
  own.calls.set(id, receipt);
  own.bytes += bytesOf(receipt);
  table.bytes += bytesOf(receipt);
  table.byUser.set(user, own);
}

/** Removes the receipts whose time is up. */
export function expireReceipts(table: ReceiptTable, tick: number): void {
  for (const [user, own] of table.byUser) {
    for (const [id, receipt] of own.calls) {
      if (receipt.until > tick) break;
      own.calls.delete(id);
      own.bytes -= bytesOf(receipt);
      table.bytes -= bytesOf(receipt);
    }
    if (own.calls.size === 0) table.byUser.delete(user);
  }
}
