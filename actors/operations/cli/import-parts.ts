/** Turns the lines of a file into parts that each fit one commit. It remembers the keys, and holds one line at a time. */
import { LineFault } from '../../../lib/user-text.js';
import type { ImportPart, ObjectRecord, RowRecord, Versioned } from '../../groups/admin/object-records.js';
import { NoValue } from '../json-reading.js';
import { jsonOf } from '../../groups/admin/json.js';
import { decodeShown, encodeShown } from '../../groups/admin/values.js';
import { shardOf } from '../../sharding/keys.js';
import { NotEncodable } from '../../groups/errors/errors.js';
import { excerpt } from './entry-lines.js';
import { recordIn } from './object-lines.js';

/** What a commit counts for a row beside its encoding. */
const rowBytes = 100;
/** One map takes only 16 million keys. */
const keyMaps = 64;

/** What becomes of existing objects, of the work that objects have pending, and of fields that their schema does not know. */
export interface PartFlags {
  readonly overwrite?: boolean;
  readonly keepUnknown?: boolean;
  readonly timers?: boolean;
  readonly sends?: 'deliver' | 'drop';
  readonly afresh?: boolean;
}

/** A part, with its line and about its size. */
export interface LinePart {
  readonly line: number;
  readonly bytes: number;
  readonly part: ImportPart;
}

/** The object whose lines are being read, and the rows that are in no part yet. */
interface Open {
  readonly head: ObjectRecord;
  readonly line: number;
  readonly rows: RowRecord[];
  bytes: number;
  parts: number;
}

/** For one file. Its methods throw {@link LineFault}. */
export class PartMaker {
  readonly #linesByKey = new Map<number, Map<string, number>>();
  #open: Open | undefined;

  /** `bytesMax` is that of a commit. A part takes a quarter, since an upgrade may let it grow. */
  constructor(
    private readonly file: string,
    private readonly bytesMax: number,
    private readonly flags: PartFlags,
  ) {}

  /** The parts that this line completes. */
  take(line: number, text: string): LinePart[] {
    return text.trim() === '' ? [] : this.#takeAt(line, () => recordIn(text));
  }

  /** The part for a row of a table, which has only a state. */
  takeState(line: number, key: string, state: Versioned | undefined): LinePart[] {
    const parts = this.#takeAt(line, () => ({ key, state, rows: [], timers: [], sends: [], hasMore: false }));
    if (!this.flags.overwrite) return parts;
    return parts.map((each) => ({ ...each, part: { ...each.part, overwritesState: true } }));
  }

  /** Call it behind the last line. */
  end(): void {
    if (this.#open) throw new LineFault(this.file, this.#open.line, 'its object has "more", but the file is cut off');
  }

  #takeAt(line: number, read: () => ObjectRecord): LinePart[] {
    try {
      const parts = [...this.#partsOf(read(), line)];
      return this.flags.keepUnknown
        ? parts.map((each) => ({ ...each, part: { ...each.part, keepsUnknown: true } }))
        : parts;
    } catch (error) {
      if (error instanceof NoValue || error instanceof NotEncodable)
        throw new LineFault(this.file, line, error.message);
      throw error;
    }
  }

  *#partsOf(record: ObjectRecord, line: number): Iterable<LinePart> {
    const open = this.#open ? checkSequel(this.#open, record) : this.#begin(record, line);
    this.#open = record.hasMore ? open : undefined;
    for (const row of record.rows) {
      yield* this.#makeRoom(open, line, rowBytes + encodeShown(row).length);
      open.rows.push(row);
    }
    const { head, rows } = open;
    if (record.hasMore || !hasHead(head)) return;
    yield* this.#makeRoom(open, line, encodeShown(head).length);
    yield { line: open.line, bytes: open.bytes, part: { ...head, rows, number: open.parts } };
  }

  *#makeRoom(open: Open, line: number, bytes: number): Iterable<LinePart> {
    if (bytes > this.bytesMax)
      throw new NoValue(
        `a row, or the state with its timers and sends, has ${bytes} bytes; a commit takes ${this.bytesMax}`,
      );
    if (open.rows.length > 0 && open.bytes + bytes > this.bytesMax / 4) {
      const part = {
        key: open.head.key,
        rows: open.rows.splice(0),
        timers: [],
        sends: [],
        hasMore: true,
        number: open.parts++,
      };
      yield { line, bytes: open.bytes, part };
      open.bytes = 0;
    }
    open.bytes += bytes;
  }

  #begin(record: ObjectRecord, line: number): Open {
    const { key, state, rows, hasMore } = record;
    const lines = this.#linesByKey.getOrInsertComputed(shardOf(key, keyMaps), () => new Map<string, number>());
    const earlier = lines.get(key);
    if (earlier !== undefined) throw new NoValue(`line ${earlier} has the key ${excerpt(key)} too: keep one`);
    lines.set(key, line);
    if (!hasHead(record) || (!state && (rows.length > 0 || hasMore)))
      throw new NoValue('it has no "state", and follows no line with its key and "more": add one of them');
    if (record.sends.length > 0 && !this.flags.sends)
      throw new NoValue(
        'it has waiting sends, which may have run since the export: give --sends deliver or --sends drop',
      );
    const timers = this.flags.timers === false ? [] : record.timers;
    const sends = this.flags.sends === 'deliver' ? record.sends : [];
    if (!this.flags.afresh) checkUnbegun(record, [...timers.map(({ call }) => call), ...sends]);
    return { head: { key, state, timers, sends, rows: [], hasMore: false }, line, rows: [], bytes: 0, parts: 0 };
  }
}

/** False for a record that has at most rows. */
function hasHead({ state, timers, sends }: ObjectRecord): boolean {
  return state !== undefined || timers.length + sends.length > 0;
}

/** Without its journal, a call that has run in part would repeat its inner calls and steps under new ids. */
function checkUnbegun({ unfinished = [] }: ObjectRecord, calls: readonly Uint8Array[]): void {
  if (unfinished.length === 0) return;
  const textOf = (call: Uint8Array): string => Buffer.from(call).toString('latin1');
  const begun = new Set(unfinished.map(textOf));
  const call = calls.find((each) => begun.has(textOf(each)));
  if (call === undefined) return;
  throw new NoValue(
    `its send or timer ${jsonOf(decodeShown(call)).slice(0, 60)} is "unfinished", and would repeat its inner calls and steps: ` +
      'give --afresh to allow that, delete it from "sends" or "timers", or restore a backup, which goes on with it',
  );
}

function checkSequel(open: Open, record: ObjectRecord): Open {
  if (record.key === open.head.key && !hasHead(record)) return open;
  const wanted = `the key ${excerpt(open.head.key)} and only "collections"`;
  throw new NoValue(`the line before has "more", so this one needs ${wanted}: keep an object's lines together`);
}
