/** An index as rows. Each mark names the row that it is for, so it comes and goes without a read. */
import type { TabletRows } from '../../../store/tablet-types.js';
import type { Slot } from '../../replica/records.js';
import type { Index, Mark } from '../rows.js';
import { nameAt, nameKey, numberAt, numberChars, numberKey, slotKey, spanOf } from './layout.js';

/** One index of one replica. */
export class StoredIndex implements Index {
  /** No mark is earlier, and it is exact if one is known to have this time. */
  readonly #floor = { at: -Infinity, isExact: false, isFetching: false };

  constructor(
    private readonly tablet: TabletRows,
    private readonly prefix: string,
    private readonly isEmpty: () => boolean,
  ) {}

  get firstAt(): number | undefined {
    const floor = this.#floor;
    if (this.isEmpty()) return Infinity;
    if (!floor.isExact && !floor.isFetching) this.#fetchFirst();
    return floor.isExact ? floor.at : undefined;
  }

  add(at: number, name: string, id?: Slot): void {
    this.tablet.put(this.#keyOf(at, name, id), '');
    if (at > this.#floor.at || this.tablet.isTrial) return;
    this.#floor.at = at;
    this.#floor.isExact = true;
  }

  remove(at: number, name: string, id?: Slot): void {
    this.tablet.delete(this.#keyOf(at, name, id));
    if (at === this.#floor.at) this.#floor.isExact = false;
  }

  upTo(at: number, from: Mark = { at: -Infinity, name: '' }, most = Infinity): Mark[] {
    const marks: Mark[] = [];
    if (from.at > at || this.isEmpty()) return marks;
    const { to } = spanOf(this.prefix + numberKey(at));
    for (const [key] of this.tablet.range({ from: this.#keyOf(from.at, from.name), to }))
      if (marks.push({ at: numberAt(key, 1), name: nameAt(key, 1 + numberChars) }) >= most) break;
    return marks;
  }

  #fetchFirst(): void {
    const floor = this.#floor;
    const read = (): number => this.upTo(Infinity, { at: floor.at, name: '' }, 1)[0]?.at ?? Infinity;
    floor.isFetching = true;
    void this.tablet.load(read, () => Object.assign(floor, { at: read(), isExact: true, isFetching: false }));
  }

  #keyOf(at: number, name: string, id?: Slot): string {
    return this.prefix + numberKey(at) + nameKey(name) + (id === undefined ? '' : slotKey(id));
  }
}
