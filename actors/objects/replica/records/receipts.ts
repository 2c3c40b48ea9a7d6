/** Receipts and the records of clients, as logs and snapshots hold them. */
import type { Answer } from '../../model/answer.js';
import type { ClosedCalls, Serial } from '../../model/serial.js';

/** A call with an idempotency key that has committed or was repeated. It is kept `until` a tick; a commit counts that from its own. */
export interface Receipt {
  readonly digest: string;
  readonly answer: Answer;
  readonly until: number;
  /** See replica/rows/back-references.ts. */
  readonly lead?: string;
  /** Describes the answer in the row `lead`: see replica/withheld.ts. */
  readonly withheld?: { readonly isError: boolean; readonly bytes: number };
  /** The bytes of a failed call's journal, if it stands for one: see replica/lasting-receipts.ts. */
  readonly reserved?: number;
}

/** What stays in memory of a shard's lasting receipts: see replica/lasting-receipts.ts. */
export interface LastingTotals {
  readonly bytes: number;
  /** The largest accounts. The others are rows. */
  readonly largest: readonly (readonly [holder: string, bytes: number])[];
  /** No mark has a lower key. */
  readonly firstMark: string;
}

/** One user at one client. */
export interface ClientRecord {
  readonly client: string;
  readonly user: string;
  readonly progress: ClosedCalls;
  /** It is kept until this tick. */
  readonly until: number;
}

/** Notes a client's progress. With `kept`, the same commit has this call's receipt. */
export interface SerialEffect {
  readonly kind: 'serial';
  readonly user: string;
  readonly serial: Serial;
  readonly kept?: { readonly id: string | null; readonly ticks: number };
}

/** The tables `clients`, `held` and `authors` in a snapshot. */
export interface Clients {
  readonly records: Map<string, ClientRecord & { readonly held: Map<number, string | null> }>;
  readonly authors: Map<string, string>;
}

/** The tables `accounts` and `receipts` in a snapshot, and the sum of their bytes. */
export interface ReceiptTable {
  bytes: number;
  readonly byUser: Map<string, { readonly bytes: number; readonly calls: Map<string, Receipt> }>;
  /** Absent until a call has had a serial. */
  clients?: Clients;
}
