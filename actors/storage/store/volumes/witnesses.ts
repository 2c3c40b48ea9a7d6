/**
 * Rows that damage cannot change unnoticed. A checksum alone misses a row that is hidden, or an older one that shows
 * again. So each row has a *witness*: a copy of its mark under a distant key, which is written and read with it.
 *
 * Rows lie in *spaces*. A space's name ends with its only colon.
 */
import { damagedCode, engineError, type Batch, type DatabaseReader } from '../../disk/engine.js';
import type { KeyRange, Packed, Page, Row } from '../volume.js';
import { decodeKey, decodeValue, encodeKey, encodeValue, markLength, sizeIn } from './encoding.js';

/** The engine gets and gives at most so many rows at once, which take a few milliseconds of the event loop. */
export const rowsMax = 2000;

/** Runs a call on the engine, and deals with its failure. */
export type Guard = <T>(call: () => Promise<T>) => Promise<T>;

/** Rows that are written atomically. */
export class RowBatch {
  readonly entries: Batch = { keys: [], values: [] };
  /** About the size of the rows that it replaces. */
  garbageBytes = 0;

  /** Returns the row's mark. Null deletes the row. */
  set(space: string, key: string, value: Packed | null): string | undefined {
    const encoded = value === null ? undefined : encodeValue(key, value);
    addKeys(this.entries.keys, space, key);
    this.entries.values.push(encoded ? encoded.mark + encoded.body : null, encoded?.mark ?? null);
    return encoded?.mark;
  }

  /** A *plain* row has a number of at most eight digits. It needs no mark, since its witness is a whole copy. */
  setPlain(space: string, key: string, value: number | null): void {
    const text = value === null ? null : String(value);
    addKeys(this.entries.keys, space, key);
    this.entries.values.push(text, text);
  }
}

function addKeys(list: string[], space: string, key: string): void {
  const stored = space + encodeKey(key);
  list.push(`r${stored}`, `w${stored}`);
}

function checkWitness(agrees: boolean): void {
  if (!agrees) throw engineError(damagedCode, 'a row differs from its witness');
}

function witnessed<T extends string | undefined>(row: T, witness: string | undefined): T {
  checkWitness(row?.slice(0, markLength) === witness);
  return row;
}

function valueOf(key: string, stored: string): Packed {
  const value = decodeValue(key, stored);
  if (value === undefined) throw engineError(damagedCode, 'a row does not match its checksum');
  return value;
}

/** Reads and checks the rows of a database or of a snapshot. */
export class RowReader {
  /** The gets of this turn, which go to the engine together. */
  #gathered: { readonly keys: string[]; readonly values: Promise<(string | undefined)[]> } | undefined;

  constructor(
    private readonly source: Pick<DatabaseReader, 'get' | 'scan'>,
    private readonly guard: Guard,
  ) {}

  #gather(): { readonly keys: string[]; readonly values: Promise<(string | undefined)[]> } {
    if (this.#gathered && this.#gathered.keys.length < 2 * rowsMax) return this.#gathered;
    const keys: string[] = [];
    const values = Promise.resolve().then(() => {
      this.#gathered = undefined;
      return this.source.get(keys);
    });
    this.#gathered = { keys, values };
    return this.#gathered;
  }

  /** All keys lie in one space, or each in its own. */
  get(spaces: string | readonly string[], keys: readonly string[]): Promise<(Packed | undefined)[]> {
    return this.guard(async () => {
      const gathered = this.#gather();
      const start = gathered.keys.length;
      keys.forEach((key, i) => addKeys(gathered.keys, typeof spaces === 'string' ? spaces : spaces[i]!, key));
      const values = await gathered.values;
      return keys.map((key, i) => {
        const stored = witnessed(values[start + 2 * i], values[start + 2 * i + 1]);
        return stored === undefined ? undefined : valueOf(key, stored);
      });
    });
  }

  marks(space: string, keys: readonly string[]): Promise<(string | undefined)[]> {
    return this.guard(async () => {
      const stored: string[] = [];
      for (const key of keys) addKeys(stored, space, key);
      const marks = await this.source.get(stored, markLength);
      return keys.map((_, i) => witnessed(marks[2 * i], marks[2 * i + 1]));
    });
  }

  /** By the witnesses alone, so nothing checks them. */
  sizes(space: string, keys: readonly string[]): Promise<number[]> {
    return this.guard(async () => {
      const marks = await this.source.get(keys.map((key) => `w${space}${encodeKey(key)}`));
      return marks.map((mark) => (mark === undefined ? 0 : sizeIn(mark)));
    });
  }

  rows(space: string, range: KeyRange, most: number): Promise<Page<Row>> {
    return this.guard(() => this.#page(space, range, most, (key, stored): Row => [key, valueOf(key, stored)]));
  }

  keys(space: string, range: KeyRange, most: number): Promise<Page<string>> {
    return this.guard(() => this.#page(space, range, most, (key) => key, { lengthMax: markLength }));
  }

  /** See {@link RowBatch.setPlain}. */
  plainRows(space: string, range: KeyRange, most: number): Promise<Page<Row>> {
    return this.guard(() => this.#page(space, range, most, (key, text): Row => [key, Number(text)], { isAscii: true }));
  }

  async #page<Item>(
    space: string,
    range: KeyRange,
    most: number,
    itemOf: (key: string, stored: string) => Item,
    { lengthMax, isAscii = false }: { readonly lengthMax?: number; readonly isAscii?: boolean } = {},
  ): Promise<Page<Item>> {
    const from = space + encodeKey(range.from);
    const to = range.to === undefined ? space.replace(':', ';') : space + encodeKey(range.to);
    const limits = { reverse: range.reverse ?? false, most: Math.max(1, Math.min(most, rowsMax)), isAscii };
    const scans = ['r', 'w'].map((side) => ({ from: side + from, to: side + to, ...limits }));
    const sides = await this.source.scan(scans, lengthMax);
    const rows = sides[0]!;
    const witnesses = sides[1]!;
    // witnesses are smaller, so their page is never the shorter one
    checkWitness(rows.isLast === (witnesses.isLast && witnesses.keys.length === rows.keys.length));
    const items = rows.keys.map((key, i) => {
      checkWitness(key.slice(1) === witnesses.keys[i]?.slice(1));
      return itemOf(decodeKey(key.slice(1 + space.length)), witnessed(rows.values[i]!, witnesses.values[i]));
    });
    return { items, isLast: rows.isLast };
  }
}
