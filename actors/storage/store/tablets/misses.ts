/** What dry runs have missed, and the one read of a volume that fetches it. */
import { Semaphore } from '../../semaphore.js';
import { type Change, type Packed, type Page, restOf, type Row, type VolumeReader } from '../volume.js';
import type { KnownRows, Span } from './known-rows.js';
import { detached } from './weights.js';

/** A tablet reads so many ranges at a time. Each holds memory in the engine, and its answer takes the event loop. */
const spansMax = 8;
/** So many rows cost less than the read of one more range. */
const rowsPerSpan = 4;

/** A range of which so many rows are wanted. */
interface MissedSpan extends Span {
  readonly reverse: boolean;
  readonly most: number;
}

/** The first rows of a span. They lack its start if that is `skipped`. */
interface SpanPage extends Page<Row> {
  readonly span: MissedSpan;
  readonly skipped: string | undefined;
}

async function pageOf(volume: VolumeReader, known: KnownRows, span: MissedSpan): Promise<SpanPage> {
  const { low, high, reverse, most } = span;
  const start = reverse ? high : low;
  // a page may have only one row, which must be news
  const skipped = start !== undefined && known.get(start) !== undefined ? start : undefined;
  const range = { from: low, to: high === undefined ? undefined : `${high}\0`, reverse };
  return { span, skipped, ...(await volume.rows(skipped === undefined ? range : restOf(range, skipped), most)) };
}

/** The least span that contains all of these. */
function hullOf(spans: readonly Span[]): Span {
  return spans.reduce((one, other) => ({
    low: one.low < other.low ? one.low : other.low,
    high: one.high !== undefined && (other.high === undefined || other.high > one.high) ? other.high : one.high,
  }));
}

/** Many spans often lie between few rows. So one page of their hull comes first, and then the spans beyond it. */
async function pagesOfMany(volume: VolumeReader, known: KnownRows, spans: readonly MissedSpan[]): Promise<SpanPage[]> {
  const first = await pageOf(volume, known, { ...hullOf(spans), reverse: false, most: rowsPerSpan * spans.length });
  if (first.isLast) return [first];
  const [last] = first.items.at(-1) as Row;
  const beyond = spans.filter(({ high }) => high === undefined || high > last);
  const permits = new Semaphore(spansMax);
  return [first, ...(await Promise.all(beyond.map((span) => permits.run(() => pageOf(volume, known, span)))))];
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
    const spans = [...this.#spans.values()];
    const reads =
      spans.length > spansMax
        ? pagesOfMany(volume, known, spans)
        : Promise.all(spans.map((span) => pageOf(volume, known, span)));
    const [values, pages] = await Promise.all([keys.length > 0 ? volume.get(keys) : [], reads]);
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
