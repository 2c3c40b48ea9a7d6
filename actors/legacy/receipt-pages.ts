/**
 * *Paged* receipts, as release 0.6.0 has stored those of callers' own keys. Only the replay of its logs adds any, and they end
 * when their time is up. Many share a row of the tablet. Memory keeps
 * only a *print* of each: the start of its id, which is a hash. So a new call learns without a read that it has no receipt.
 *
 * Invariant: each receipt of a page has its print in `prints`. A print may outlast its receipt.
 */
import { pack, unpack } from '../storage/codec/packed.js';
import { must } from '../objects/model/assert.js';
import type { Receipt } from '../objects/replica/records/receipts.js';
import type { PagedData, PagedReceipt, StoredShared } from '../objects/replica/stored/data.js';
import { type Backing, Shielded } from '../objects/replica/stored/dry-runs.js';
import { numberAt, numberKey, prefixes } from '../objects/replica/stored/layout.js';
import { PrintFilter, printOf } from './receipt-prints.js';

const pageReceiptsMax = 32;
/** What the heap has for a page beside its prints. */
const heapPerPage = 160;

/** A receipt with its holder and its id. */
export type HeldReceipt = readonly [holder: string, id: string, receipt: Receipt];

function receiptOf([, , digest, kind, data, lead]: PagedReceipt, until: number): Receipt {
  return { digest, answer: [kind, data], until, ...(lead !== undefined && { lead }) };
}

/** The tick at which the receipts of a page end. */
function untilOf(page: string): number {
  return numberAt(page, 0);
}

/** The paged receipts of one replica. */
export class ReceiptPages {
  /** A dry run changes a copy. It shares the prints until it changes those. */
  readonly #shard: Shielded<Pick<StoredShared, 'paged'>>;
  /** Of all pages, also the open one. The first lookup makes it, so most replicas never have one. */
  #filter: PrintFilter | undefined;
  /** The last dry run that has added a receipt, which the filter lacks. */
  #addingDryRun = -1;

  constructor(
    private readonly backing: Backing,
    private readonly shard: Pick<StoredShared, 'paged'>,
  ) {
    this.#shard = new Shielded(backing, shard, ({ paged }) => ({
      ...(paged && { paged: { ...paged, open: [...paged.open] } }),
    }));
  }

  get isEmpty(): boolean {
    return this.#shard.value.paged === undefined;
  }

  get heapBytes(): number {
    return heapPerPage * (this.#shard.value.paged?.prints.size ?? 0);
  }

  add(holder: string, id: string, { digest, answer, until, lead }: Receipt): void {
    const shard = this.#shard.value;
    shard.paged ??= { until, open: [], lastPage: 0, prints: new Map() };
    const { paged } = shard;
    if (paged.open.length >= (paged.until === until ? pageReceiptsMax : 1)) this.#close(paged);
    paged.until = until;
    paged.open.push([holder, id, digest, answer[0], answer[1], lead]);
    if (this.backing.tablet.isDryRun) this.#addingDryRun = this.backing.dryRuns;
    else if (this.#filter?.add(printOf(id)) === false) this.#filter = undefined;
  }

  get(holder: string, id: string): Receipt | undefined {
    const found = this.#find(holder, id);
    return found && receiptOf(found.receipts[found.at] as PagedReceipt, found.until);
  }

  /** False if it has no such receipt. */
  delete(holder: string, id: string): boolean {
    const found = this.#find(holder, id);
    found?.receipts.splice(found.at, 1);
    if (found?.page !== undefined) this.#write(found.page, found.receipts);
    return found !== undefined;
  }

  /** It reads all pages. */
  *all(): Iterable<HeldReceipt> {
    const { paged } = this.#shard.value;
    if (!paged) return;
    for (const page of paged.prints.keys()) yield* held(this.#read(page), untilOf(page));
    yield* held(paged.open, paged.until);
  }

  /** True if some receipts end by this tick. */
  isBehind(tick: number): boolean {
    const { paged } = this.#shard.value;
    return (
      paged !== undefined && (paged.until <= tick || [...paged.prints.keys()].some((page) => untilOf(page) <= tick))
    );
  }

  /** Removes and gives about so many of those. */
  take(tick: number, most: number): HeldReceipt[] {
    const shard = this.#shard.value;
    const { paged } = shard;
    const { tablet } = this.backing;
    if (!paged) return [];
    const taken = paged.until <= tick ? held(paged.open.splice(0), paged.until) : [];
    let pages = 0;
    for (const page of paged.prints.keys()) {
      if (untilOf(page) > tick) continue;
      if (pageReceiptsMax * pages++ >= most) break;
      taken.push(...held(this.#read(page), untilOf(page)));
      tablet.delete(prefixes.receiptPages + page);
      this.#ownPrints(paged).delete(page);
    }
    if (paged.open.length === 0) paged.until = Infinity;
    if (paged.open.length + paged.prints.size > 0) return taken;
    delete shard.paged;
    this.#filter = undefined;
    return taken;
  }

  #close(paged: PagedData): void {
    const page = numberKey(paged.until) + numberKey(++paged.lastPage);
    const receipts = paged.open.splice(0);
    this.#write(page, receipts);
    this.#ownPrints(paged).set(page, printsOf(receipts));
  }

  /** The prints, for a change. */
  #ownPrints(paged: PagedData): Map<string, string> {
    if (this.backing.tablet.isDryRun && paged.prints === this.shard.paged?.prints) paged.prints = new Map(paged.prints);
    return paged.prints;
  }

  /** The receipts of its page, and its place among those. The open page has no key. */
  #find(
    holder: string,
    id: string,
  ): { page?: string; receipts: PagedReceipt[]; at: number; until: number } | undefined {
    const { paged } = this.#shard.value;
    if (!paged || !this.#mayHave(id)) return undefined;
    const placeIn = (receipts: readonly PagedReceipt[]): number =>
      receipts.findIndex((each) => each[1] === id && each[0] === holder);
    const place = placeIn(paged.open);
    if (place >= 0) return { receipts: paged.open, at: place, until: paged.until };
    const print = printOf(id);
    for (const [page, prints] of paged.prints) {
      const receipts = prints.includes(print) ? this.#read(page) : [];
      const at = placeIn(receipts);
      if (at >= 0) return { page, receipts, at, until: untilOf(page) };
    }
    return undefined;
  }

  #mayHave(id: string): boolean {
    const { paged } = this.shard;
    const { tablet, dryRuns } = this.backing;
    if (!paged || (tablet.isDryRun && this.#addingDryRun === dryRuns)) return true;
    this.#filter ??= new PrintFilter([...paged.prints.values(), printsOf(paged.open)]);
    return this.#filter.mayHave(printOf(id));
  }

  #read(page: string): PagedReceipt[] {
    const { tablet, codec } = this.backing;
    const value = tablet.get(prefixes.receiptPages + page);
    // a dry run goes on, and so fetches all its pages at once
    if (value === undefined && tablet.isDryRun) return [];
    return unpack(codec, must(value, 'a page that has prints is there')) as PagedReceipt[];
  }

  #write(page: string, receipts: readonly PagedReceipt[]): void {
    const { tablet, codec } = this.backing;
    tablet.put(prefixes.receiptPages + page, pack(codec, receipts));
  }
}

function printsOf(receipts: readonly PagedReceipt[]): string {
  return receipts.map(([, id]) => printOf(id)).join('');
}

function held(receipts: readonly PagedReceipt[], until: number): HeldReceipt[] {
  return receipts.map((each) => [each[0], each[1], receiptOf(each, until)]);
}
