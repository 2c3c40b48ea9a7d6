/** What trials have missed, and the one read of a volume that fetches it. */
import type { Change, Packed, VolumeReader } from '../volume.js';
import type { KnownRows, Span } from './known-rows.js';
import { restOf } from './pages.js';
import { detached } from './weights.js';

/** A range of which so many rows are wanted. */
interface MissedSpan extends Span {
  readonly reverse: boolean;
  readonly most: number;
}

/** The misses of one tablet since its last read began. */
export class Misses {
  readonly keys = new Set<string>();
  readonly #spans = new Map<string, MissedSpan>();

  addSpan(span: MissedSpan): void {
    this.#spans.set(JSON.stringify(span), span);
  }

  /** Makes them known. No key may leave `changes` meanwhile: the volume may give an older value for it. */
  async read(volume: VolumeReader, known: KnownRows, changes: ReadonlyMap<string, Change>): Promise<number> {
    const keys = [...this.keys];
    const reads = Array.from(this.#spans.values(), async (span) => {
      const { low, high, reverse, most } = span;
      const start = reverse ? high : low;
      // a page may have only one row, which must be news
      const skipped = start !== undefined && known.get(start) !== undefined ? start : undefined;
      const range = { from: low, to: high === undefined ? undefined : `${high}\0`, reverse };
      return { span, skipped, ...(await volume.rows(skipped === undefined ? range : restOf(range, skipped), most)) };
    });
    const [values, pages] = await Promise.all([keys.length > 0 ? volume.get(keys) : [], Promise.all(reads)]);
    const before = known.bytes;
    const learn = (key: string, value: Packed | null): void => {
      const change = changes.get(key);
      known.set(key, change ? change[0] : detached(value));
    };
    keys.forEach((key, i) => learn(key, values[i] ?? null));
    for (const { span, skipped, items, isLast } of pages) {
      if (skipped !== undefined && known.get(skipped) === undefined) continue;
      for (const [key, value] of items) learn(key, value);
      known.cover(isLast ? span : { ...span, [span.reverse ? 'low' : 'high']: items.at(-1)?.[0] });
    }
    return known.bytes - before;
  }
}
