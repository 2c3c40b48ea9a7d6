/** Reads plain rows from JSON: objects in an array, or one after another. It holds one row at a time, however it is laid out. */
import { breaksIn, LineFault } from '../../../lib/user-text.js';
import type { PlainField } from '../../groups/admin/object-records.js';
import { depthMax, NoValue, plainJsonIn } from '../json-reading.js';
import { excerpt } from './entry-lines.js';
import { isPlain } from './object-lines.js';
import type { RowFlags } from './row-layout.js';
import { faultAt, keyIn, listed, type Place, readAt, type Row, rowLengthMax } from './rows.js';

const fieldsOfExport = ['key', 'version', 'state', 'collections', 'timers', 'sends', 'unfinished', 'more'];

/** For each place between rows, what may come there, and the place behind it. */
const grammar = {
  outside: { '{': 'outside', '[': 'first' },
  first: { '{': 'behind', ']': 'outside' },
  behind: { ',': 'next', ']': 'outside' },
  next: { '{': 'behind' },
} as const;
type Between = keyof typeof grammar;

/** For one file. It only finds where rows end, and leaves the rest to `JSON.parse`. */
export class JsonRows {
  #between: Between = 'outside';
  /** The part of the open row that earlier texts had. */
  #held = '';
  #depth = 0;
  #isInString = false;
  #isEscaped = false;
  #line = 1;
  #rows = 0;
  #place: Place = { line: 0 };

  constructor(
    private readonly file: string,
    private readonly flags: RowFlags,
  ) {}

  /** The rows in these pieces of text. Throws {@link LineFault}. */
  async *read(pieces: AsyncIterable<string>): AsyncIterable<Row> {
    for await (const piece of pieces) yield* this.#take(piece);
    if (this.#depth > 0)
      throw faultAt(this.file, this.#place, 'the row is cut off, or lacks a closing bracket: complete it');
    if (this.#between !== 'outside')
      throw new LineFault(this.file, this.#line, 'the array has no closing ], so the file may be cut off: complete it');
  }

  *#take(text: string): Iterable<Row> {
    let from = 0;
    for (let at = 0; at < text.length; at++) {
      const char = text[at] as string;
      if (this.#depth === 0) {
        from = at;
        this.#passBetween(char, text, at);
      } else if (this.#endsRow(char)) {
        yield this.#rowIn(this.#held + text.slice(from, at + 1));
        this.#held = '';
      }
      if (char === '\n' || (char === '\r' && text[at + 1] !== '\n')) this.#line += 1;
    }
    if (this.#depth > 0) this.#held += text.slice(from);
    if (this.#held.length > rowLengthMax)
      throw faultAt(this.file, this.#place, `the row has no end within ${rowLengthMax} characters: close its brackets`);
  }

  #passBetween(char: string, text: string, at: number): void {
    if (/\s/.test(char)) return;
    const allowed: Partial<Record<string, Between>> = grammar[this.#between];
    const next = allowed[char];
    if (next === undefined) {
      const found = excerpt(text.slice(at, at + 20).split(/[\r\n]/)[0]);
      const why = `it has ${found} in place of ${Object.keys(allowed).join(' or ')}`;
      const form = 'write objects such as {"id":1}, one a line or in an array with commas between them';
      throw new LineFault(this.file, this.#line, `${why}: ${form}`);
    }
    this.#between = next;
    if (char !== '{') return;
    this.#depth = 1;
    this.#rows += 1;
    this.#place = { line: this.#line, item: this.#place.line === this.#line ? this.#rows : undefined };
  }

  #endsRow(char: string): boolean {
    if (this.#isInString) {
      if (char === '\n' || char === '\r')
        throw new LineFault(this.file, this.#line, 'the line ends within a string: close it, or write \\n for a break');
      this.#isInString = this.#isEscaped || char !== '"';
      this.#isEscaped = !this.#isEscaped && char === '\\';
    } else if (char === '"') this.#isInString = true;
    else if (char === '}' || char === ']') this.#depth -= 1;
    else if ((char === '{' || char === '[') && ++this.#depth > depthMax)
      throw faultAt(this.file, this.#place, 'the row has more levels than a message can hold: close its brackets');
    return this.#depth === 0;
  }

  #rowIn(text: string): Row {
    const { file, flags } = this;
    const [place, keyColumn = ''] = [this.#place, flags.keyColumn];
    const json = readAt(file, place, undefined, () => this.#parse(text));
    const names = Object.keys(json);
    if (!Object.hasOwn(json, keyColumn)) {
      const list = names.find((name) => Array.isArray(json[name]) && isPlain(json[name][0]));
      const remedy = list === undefined ? '' : `, or take the rows out with jq '.[${excerpt(list)}]'`;
      const why = `the row has no ${excerpt(keyColumn)}, but ${listed(names)}: give one of them to --key-column`;
      throw faultAt(file, place, why + remedy);
    }
    if (keyColumn === 'key' && isPlain(json.state) && names.every((name) => fieldsOfExport.includes(name)))
      throw faultAt(file, place, 'it has a key and a state, as export writes them: leave out --key-column');
    const key = readAt(file, place, keyColumn, () => keyIn(json[keyColumn]));
    const fields = names
      .filter((name) => !flags.skipColumn?.includes(name))
      .map((name): PlainField => ({ name, readings: readingsOf(json[name]), isKey: name === keyColumn }));
    return { ...place, key, origin: 'json', fields };
  }

  /** A name that begins with `$` has no meaning here. */
  #parse(text: string): Record<string, unknown> {
    try {
      return plainJsonIn(text) as Record<string, unknown>;
    } catch (error) {
      const cause = error instanceof NoValue ? error.cause : error;
      if (!(cause instanceof SyntaxError)) throw error;
      const [, what = cause.message, position] = /^(.*?)(?: in JSON)? at position (\d+)/s.exec(cause.message) ?? [];
      const line = this.#place.line + breaksIn(text.slice(0, Number(position ?? 0)));
      const near = position === undefined ? '' : ` at ${excerpt(text.slice(+position, +position + 20))}`;
      throw faultAt(this.file, { ...this.#place, line }, `it is not JSON: ${what.replace(/\s+/g, ' ')}${near}`);
    }
  }
}

/** A large integer may also be a number that JavaScript has written. */
function readingsOf(value: unknown): unknown[] {
  return typeof value === 'bigint' && String(Number(value)) === String(value) ? [value, Number(value)] : [value];
}
