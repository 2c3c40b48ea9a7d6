/** An index as rows. Each mark names the row that it is for, so it comes and goes without a read. */
import type { TabletRows } from '../../../storage/store/tablet-types.js';
import type { Slot } from '../records/shard.js';
import type { Mark, TimeIndex } from '../rows/rows.js';
import { nameAt, nameKey, numberAt, numberChars, numberKey, slotKey, spanOf } from './layout.js';

/** The rows of one page of marks have about so many bytes, if they are weighed. Logs are replayed by this number. */
const pageBytes = 1024 * 1024;
/** What a row counts that a dry run has missed, so that it fetches only a few large ones too many. */
const missedBytes = 32 * 1024;

/** What an index asks of its shard. */
interface MarkSource {
  readonly isEmpty: () => boolean;
  readonly hasVolume: () => boolean;
  /** The size of a mark's row, or 0 if it is not at hand. */
  readonly weigh?: ((name: string) => number) | undefined;
}

/** One index of one replica. */
export class StoredIndex implements TimeIndex {
  /** No mark is earlier, and it is exact if one is known to have this time. */
  readonly #floor = { at: -Infinity, isExact: false, isFetching: false };
  /** The search for the floor, and the earliest mark that has come since it began. */
  #search: Promise<void> | undefined;
  #earliestAdded = Infinity;

  constructor(
    private readonly tablet: TabletRows,
    private readonly prefix: string,
    private readonly source: MarkSource,
  ) {}

  get firstAt(): number | undefined {
    const floor = this.#floor;
    if (this.source.isEmpty()) return Infinity;
    if (!floor.isExact && !floor.isFetching) void this.#fetchFirst();
    return floor.isExact ? floor.at : undefined;
  }

  async findFloor(): Promise<number> {
    this.#search ??= this.#raiseFloor();
    await this.#search;
    this.#search = undefined;
    return this.#floor.at;
  }

  add(at: number, name: string, id?: Slot): void {
    this.tablet.put(this.#keyOf(at, name, id), '');
    if (this.tablet.isDryRun) return;
    this.#earliestAdded = Math.min(this.#earliestAdded, at);
    if (at > this.#floor.at) return;
    this.#floor.at = at;
    this.#floor.isExact = true;
  }

  remove(at: number, name: string, id?: Slot): void {
    this.tablet.delete(this.#keyOf(at, name, id));
    if (at === this.#floor.at) this.#floor.isExact = false;
  }

  upTo(at: number, from: Mark = { at: -Infinity, name: '' }, most = Infinity): Mark[] {
    const marks: Mark[] = [];
    if (from.at > at || this.source.isEmpty()) return marks;
    const { to } = spanOf(this.prefix + numberKey(at));
    let bytes = 0;
    for (const [key] of this.tablet.range({ from: this.#keyOf(from.at, from.name), to })) {
      const name = nameAt(key, 1 + numberChars);
      if (marks.push({ at: numberAt(key, 1), name }) >= most) break;
      if (this.source.weigh && most < Infinity) bytes += this.source.weigh(name) || missedBytes;
      if (bytes > pageBytes) break;
    }
    return marks;
  }

  async #raiseFloor(): Promise<void> {
    const floor = this.#floor;
    const span = { ...spanOf(this.prefix), from: this.#keyOf(floor.at, '') };
    this.#earliestAdded = Infinity;
    // the tablet reports its own failure
    const page = this.source.isEmpty() ? { items: [] } : await this.tablet.keys(span, 1).catch(() => undefined);
    if (!page || floor.isExact) return;
    const [first] = page.items;
    floor.at = Math.min(first === undefined ? Infinity : numberAt(first, 1), this.#earliestAdded);
  }

  async #fetchFirst(): Promise<void> {
    const floor = this.#floor;
    const read = (): number => this.upTo(Infinity, { at: floor.at, name: '' }, 1)[0]?.at ?? Infinity;
    floor.isFetching = true;
    if (floor.at === -Infinity && this.source.hasVolume()) await this.findFloor();
    await this.tablet.load(read, () => Object.assign(floor, { at: read(), isExact: true, isFetching: false }));
  }

  #keyOf(at: number, name: string, id?: Slot): string {
    return this.prefix + numberKey(at) + nameKey(name) + (id === undefined ? '' : slotKey(id));
  }
}
