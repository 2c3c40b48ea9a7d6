/**
 * Stored receipts. Each is paged, or has a row of its own. A mark for each row would double the writes of a call with an
 * idempotency key. So their keys are in *lists*, each for one tick. A list may still name a receipt that has gone or was replaced.
 */
import { pack, unpack } from '../../../storage/codec/packed.js';
import type { Receipt } from '../records/receipts.js';
import type { Expiry, OwnedTable } from '../rows/rows.js';
import type { ExpiryData } from './data.js';
import { indexPrefixes, nameAt, nameKey, numberKey, spanOf } from './layout.js';
import { type Backing, Shielded } from './dry-runs.js';
import type { ReceiptPages } from '../../../legacy/receipt-pages.js';
import type { Section } from './section.js';

const listKeysMax = 32;
/** One message ends about so many bytes of receipts, or else one list. */
const sweepBytes = 1024 * 1024;

/** The receipts of one replica. */
export class StoredReceipts implements OwnedTable<string, Receipt>, Expiry {
  readonly #expiry: Shielded<ExpiryData>;

  constructor(
    private readonly backing: Backing,
    private readonly section: Section<Receipt>,
    readonly paged: ReceiptPages,
    expiry: ExpiryData,
  ) {
    this.#expiry = new Shielded(backing, expiry, (real) => ({ ...real }));
  }

  get isEmpty(): boolean {
    const { keys, pages } = this.#expiry.value;
    return keys.length + pages === 0 && this.paged.isEmpty;
  }

  sizeOf(holder: string): number {
    return [...this.range(holder)].length;
  }

  get(holder: string, id: string): Receipt | undefined {
    return this.section.get(nameKey(holder) + id) ?? this.paged.get(holder, id);
  }

  put(holder: string, id: string, receipt: Receipt): void {
    const key = nameKey(holder) + id;
    const hasRow = this.section.get(key) !== undefined;
    if (!hasRow) this.paged.delete(holder, id);
    this.#write(key, hasRow, receipt);
  }

  add(holder: string, id: string, receipt: Receipt): void {
    this.#write(nameKey(holder) + id, false, receipt);
  }

  delete(holder: string, id: string): void {
    const key = nameKey(holder) + id;
    if (this.section.get(key)) this.section.write(key, true, undefined);
    else this.paged.delete(holder, id);
  }

  *range(holder: string): Iterable<readonly [string, Receipt]> {
    const start = nameKey(holder);
    for (const [key, receipt] of this.section.range(start)) yield [key.slice(start.length), receipt];
    for (const [each, id, receipt] of this.paged.all()) if (each === holder) yield [id, receipt];
  }

  owners(): Iterable<string> {
    const holders = Array.from(this.paged.all(), ([holder]) => holder);
    return new Set([...Array.from(this.section.range(), ([key]) => nameAt(key, 0)), ...holders]);
  }

  isBehind(tick: number): boolean {
    const [first] = this.#listsUpTo(tick);
    return first !== undefined || this.paged.isBehind(tick);
  }

  take(tick: number, most: number, bytesOfAll: number): (readonly [string, string])[] {
    const { tablet, codec } = this.backing;
    const expiry = this.#expiry.value;
    const fitting = (sweepBytes * listKeysMax * expiry.pages) / (bytesOfAll + 1);
    const keys = [...this.section.front()].flatMap(([key, { until }]) => (until <= tick ? key : []));
    if (expiry.until <= tick) {
      keys.push(...expiry.keys);
      expiry.keys = [];
    }
    for (const [list, value] of this.#listsUpTo(tick)) {
      tablet.delete(list);
      expiry.pages -= 1;
      if (keys.push(...(unpack(codec, value) as string[])) >= Math.min(most, fitting)) break;
    }
    return keys.map((key) => [nameAt(key, 0), key.slice(key.indexOf('\0') + 1)]);
  }

  #listsUpTo(tick: number): ReturnType<Backing['tablet']['range']> {
    const from = indexPrefixes.receipts;
    return this.#expiry.value.pages > 0 ? this.backing.tablet.range({ ...spanOf(from + numberKey(tick)), from }) : [];
  }

  #write(key: string, exists: boolean, receipt: Receipt): void {
    if (!this.section.write(key, exists, receipt)) return;
    const expiry = this.#expiry.value;
    if (expiry.keys.length >= (expiry.until === receipt.until ? listKeysMax : 1)) this.#closeList(expiry);
    expiry.until = receipt.until;
    expiry.keys = expiry.keys.concat(key);
  }

  #closeList(expiry: ExpiryData): void {
    const { tablet, codec } = this.backing;
    expiry.pages += 1;
    expiry.lastPage += 1;
    tablet.put(indexPrefixes.receipts + numberKey(expiry.until) + numberKey(expiry.lastPage), pack(codec, expiry.keys));
    expiry.keys = [];
  }
}
