/**
 * The rows of one object: those of its replica, under the writes that its coordinator has staged.
 *
 * Invariant: a write stays here until it is confirmed. So it does not matter which of them the replica has applied.
 */
import type { Packed } from '../../../storage/codec/packed.js';
import type { EffectOf, Write } from '../records/shard.js';
import { headOf, type RowsHome } from './areas.js';
import { type Item, overlaid } from './queries.js';
import type { Rows, Span } from './rows.js';
import { SortedPages } from './sorted-pages.js';

/** Read it inside `Rows.load`. */
export class ObjectItems {
  #staged = new SortedPages<Write>();
  #revision: string | undefined;
  /** The unconfirmed removals. While there is one, the replica's rows do not count. */
  #removals = 0;

  constructor(
    private readonly rows: Rows,
    private readonly key: string,
  ) {}

  get #head(): RowsHome | undefined {
    return this.#removals > 0 ? undefined : headOf(this.rows.items, this.key);
  }

  /** Changes with each commit that writes rows. */
  get revision(): string {
    return this.#revision ?? this.#head?.revision ?? '';
  }

  get(key: string): Packed | undefined {
    const write = this.#staged.get(key);
    if (write) return write[1] ?? undefined;
    const head = this.#head;
    return head && this.rows.items.get(head.home + key);
  }

  range(span: Span): Iterable<Item> {
    return overlaid(this.#applied(span), this.#staged.range(span), span);
  }

  /** A copy for writes that may never commit. It holds only while nothing further is staged here. */
  fork(): ObjectItems {
    const copy = new ObjectItems(this.rows, this.key);
    for (const [key, write] of this.#staged.range({ from: '', to: '\uffff' })) copy.#staged.put(key, write);
    copy.#revision = this.#revision;
    copy.#removals = this.#removals;
    return copy;
  }

  /** Takes an effect into account. Call the result when that is confirmed. */
  stage(effect: EffectOf<'items' | 'remove'>): () => void {
    if (effect.kind === 'remove') {
      this.#staged = new SortedPages();
      this.#revision = '';
      this.#removals += 1;
      return () => {
        this.#removals -= 1;
      };
    }
    this.#revision = effect.revision;
    for (const write of effect.writes) this.#staged.put(write[0], write);
    return () => {
      for (const write of effect.writes) if (this.#staged.get(write[0]) === write) this.#staged.delete(write[0]);
    };
  }

  *#applied({ from, to, reverse }: Span): Generator<Item, void> {
    const home = this.#head?.home;
    if (home === undefined) return;
    for (const [key, value] of this.rows.items.range({ from: home + from, to: home + to, reverse }))
      yield [key.slice(home.length), value];
  }
}
