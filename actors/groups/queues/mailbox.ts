/**
 * Items that the core has delivered and that a member's actor has not taken yet, in order. Multicasts that were
 * delivered together are one entry, and are taken one at a time.
 */
import { eachOf, takeOne } from '../../../lib/multicasts/deliveries.js';
import type { Deliveries, Delivery, GroupItem } from '../../../lib/events.js';
import { Queue } from '../../../lib/queue.js';
import type { Earlier } from '../types/props.js';

/**
 * An item of a member's mailbox. After `restarted` the items belong to a new incarnation of the node. `over` is the
 * last item: the node has left its domain.
 */
export type Item =
  | GroupItem
  /** Work that has to happen at this point of the order. */
  | { readonly kind: 'task'; readonly run: () => Promise<void> | undefined }
  | ({ readonly kind: 'restarted' } & Undelivered)
  | { readonly kind: 'over'; readonly status: 'left' | 'excluded'; readonly why: Error };

/** The multicasts of an ended incarnation that may be lost, for a member with a `restore` function. */
export interface Undelivered extends Pick<Earlier<unknown, unknown>, 'unsent' | 'uncertain'> {
  /** True if an operator ended that incarnation with `forceOn`: then its state is the one to continue with. */
  readonly forced: boolean;
  /**
   * True if that incarnation had confirmed writes that are discarded, because the domain goes on with another history.
   */
  readonly isDisplaced: boolean;
  /** Those of `unsent` without a receipt: nothing else reports their failure. */
  readonly dispatched: readonly unknown[];
}

/** An item as an actor takes it: one multicast at a time. */
export type Taken = Exclude<Item, Deliveries> | Delivery;

export class Mailbox {
  readonly #items = new Queue<Item>();
  /** Number of entries ever added, and of those that were taken completely. */
  enqueued = 0;
  applied = 0;

  get isEmpty(): boolean {
    return this.#items.length === 0;
  }

  /** Number of waiting items; each multicast counts. */
  get length(): number {
    return [...this.#items].reduce((sum, item) => sum + (item.kind === 'deliveries' ? item.count : 1), 0);
  }

  put(item: Item): void {
    this.#items.push(item);
    this.enqueued += 1;
  }

  /** Takes the first item; the mailbox must not be empty. */
  take(): Taken {
    const item = this.first;
    if (item.kind === 'deliveries') return this.takeAmong(item);
    this.#shift();
    return item;
  }

  /** The first entry; the mailbox must not be empty. */
  get first(): Item {
    return this.#items.first as Item;
  }

  /** As {@link take}, for a caller who knows that these multicasts are the first entry. */
  takeAmong(first: Deliveries): Delivery {
    const one = takeOne(first);
    if (first.count === 0) this.#shift();
    return one;
  }

  /** The waiting entries, in their order. */
  get entries(): Iterable<Item> {
    return this.#items;
  }

  /** The waiting multicasts. */
  deliveries(): Delivery[] {
    return [...this.#items].flatMap((item) => (item.kind === 'deliveries' ? eachOf(item) : []));
  }

  /** Removes and returns all items of some kinds, wherever they are. */
  takeKinds<K extends Item['kind']>(kinds: readonly K[]): Extract<Item, { kind: K }>[] {
    const all = [...this.#items];
    const wanted: Item[] = [];
    this.clear();
    for (const item of all) (kinds.includes(item.kind as K) ? wanted : this.#items).push(item);
    this.applied += wanted.length;
    return wanted as Extract<Item, { kind: K }>[];
  }

  clear(): void {
    this.#items.clear();
  }

  #shift(): void {
    this.#items.shift();
    this.applied += 1;
  }
}
