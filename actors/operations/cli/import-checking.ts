/** The first pass of an import: reads a file of either kind, and lets a node check it batch by batch. */
import { LineFault } from '../../../lib/user-text.js';
import type { ImportCheck, ImportRemark, PlainRow } from '../../groups/admin/object-records.js';
import { NoValue } from '../json-reading.js';
import { encodeShown } from '../../groups/admin/values.js';
import { NotEncodable } from '../../groups/errors/errors.js';
import { type LinePart, PartMaker, type PartFlags } from './import-parts.js';
import { recordIn } from './object-lines.js';
import type { CommandContext } from './operating.js';
import { headBytes, type Layout, layoutOf, type RowFlags } from './row-layout.js';
import { faultAt, type Place, type Row } from './rows.js';
import { linesOf } from './text-lines.js';

/** A request has at most so many parts. */
const partsMax = 500;
/** The same for plain rows. A node may run the schema several times on each, and does nothing else meanwhile. */
const rowsMax = 200;

type Bytes = AsyncIterable<Uint8Array>;

/** A row as a node gets it. */
interface EncodedRow extends Place {
  readonly row: PlainRow;
  readonly bytes: number;
}

/** For one file. */
export class FileCheck {
  /** The first warning of each kind, and how many objects it concerns. */
  readonly #warnings = new Map<string, { text: string; count: number }>();
  /** True if the file has empty text in quotes. So a cell without them may stand for NULL. */
  #quotesBlanks = false;

  /** `file` is its name in errors. */
  constructor(
    private readonly context: Pick<CommandContext, 'ask'> & { readonly flags: PartFlags & RowFlags },
    private readonly type: string,
    private readonly file: string,
  ) {}

  /** What the user should know, once all batches are read. */
  get warnings(): string[] {
    return [...this.#warnings]
      .filter(([kind]) => (kind === 'blank' ? this.#quotesBlanks : kind !== 'comma' && kind !== 'guessed'))
      .map(([, { text, count }]) => (count > 1 ? `${text} (${count} objects in all)` : text));
  }

  /** Parts that the type can take. Throws {@link LineFault}. */
  async *batches(open: () => Bytes): AsyncIterable<LinePart[]> {
    const { context, type, file } = this;
    const { bytesMax } = await context.ask(type, 'objects.check', { parts: [] });
    const maker = new PartMaker(file, bytesMax, context.flags);
    const chunks = open()[Symbol.asyncIterator]();
    try {
      const head = await headOf(chunks);
      const layout = layoutOf(head, file, context.flags);
      if (layout.format === 'json' && context.flags.keyColumn === undefined)
        yield* this.#checkLines(joined(head, chunks), maker, bytesMax);
      else yield* this.#checkRows(this.#rowsIn(joined(head, chunks), layout, bytesMax), maker, bytesMax);
    } finally {
      await chunks.return?.();
    }
  }

  async *#checkLines(bytes: Bytes, maker: PartMaker, bytesMax: number): AsyncIterable<LinePart[]> {
    for await (const batch of inBatches(this.#partsIn(bytes, maker), partsMax, bytesMax)) {
      this.#note(await this.context.ask(this.type, 'objects.check', { parts: batch.map(({ part }) => part) }), batch);
      yield batch;
    }
  }

  async *#partsIn(bytes: Bytes, maker: PartMaker): AsyncIterable<LinePart> {
    let isFirst = true;
    for await (const [line, text] of linesOf(bytes, this.file)) {
      if (text.trim() === '') continue;
      if (isFirst) this.#checkFirst(line, text);
      isFirst = false;
      yield* maker.take(line, text);
    }
    maker.end();
  }

  #checkFirst(line: number, text: string): void {
    try {
      if (this.context.flags.skipColumn || (this.context.flags.decimal ?? this.context.flags.null) !== undefined)
        throw new NoValue('--skip-column, --decimal and --null are not for the lines of an export');
      recordIn(text);
    } catch (error) {
      if (!(error instanceof NoValue)) throw error;
      const remedy = 'if these are plain rows, name the field that has the keys with --key-column NAME';
      throw new LineFault(this.file, line, `${error.message}; ${remedy}`);
    }
  }

  /** The node makes states of the rows. Those are then written like an export's. */
  async *#checkRows(rows: AsyncIterable<EncodedRow>, maker: PartMaker, bytesMax: number): AsyncIterable<LinePart[]> {
    const { context, type } = this;
    for await (const batch of inBatches(rows, rowsMax, bytesMax)) {
      const answer = await context.ask(type, 'objects.check', { parts: [], rows: batch.map(({ row }) => row) });
      this.#note(answer, batch);
      yield batch.flatMap(({ line, row }, at) => maker.takeState(line, row.key, answer.states[at]));
    }
  }

  async *#rowsIn(bytes: Bytes, layout: Layout, bytesMax: number): AsyncIterable<EncodedRow> {
    const { rowsOf } = await import('./row-reader.js');
    const rows = rowsOf(bytes, this.file, layout, this.context.flags, this.#count.bind(this));
    for await (const row of rows) yield this.#encode(row, bytesMax);
  }

  #encode({ line, item, fields, ...row }: Row, bytesMax: number): EncodedRow {
    this.#quotesBlanks ||= fields.some(({ isEmpty, readings }) => isEmpty && readings[0] === '');
    const encoded = fields.map((field) => {
      try {
        return encodeShown(field);
      } catch (error) {
        if (!(error instanceof NotEncodable)) throw error;
        const why = error.message.replace(/^message(?:\.readings\[\d+\])?/, 'value');
        throw faultAt(this.file, { line, item }, why, field.name);
      }
    });
    const bytes = encoded.reduce((sum, { length }) => sum + length, row.key.length);
    if (bytes > bytesMax)
      throw faultAt(this.file, { line, item }, `the row has ${bytes} bytes; a commit takes ${bytesMax}: shorten it`);
    return { line, item, bytes, row: { ...row, fields: encoded } };
  }

  #count(kind: string, { message }: LineFault): void {
    const first = this.#warnings.get(kind) ?? { text: message, count: 0 };
    this.#warnings.set(kind, { ...first, count: first.count + 1 });
  }

  #note({ fault, warnings }: ImportCheck, places: readonly Place[]): void {
    const placed = ({ at, why, column }: ImportRemark): LineFault =>
      faultAt(this.file, places[at] as Place, why, column);
    if (fault) throw placed(fault);
    for (const warning of warnings) this.#count(warning.kind, placed(warning));
    const guessed = this.#warnings.get('guessed');
    if (guessed && this.#warnings.has('comma')) throw new Error(guessed.text);
  }
}

async function headOf(chunks: AsyncIterator<Uint8Array>): Promise<Buffer> {
  const head: Uint8Array[] = [];
  for (let length = 0; length < headBytes;) {
    const next = await chunks.next();
    if (next.done) break;
    head.push(next.value);
    length += next.value.length;
  }
  return Buffer.concat(head);
}

async function* joined(head: Buffer, rest: AsyncIterator<Uint8Array>): Bytes {
  yield head;
  yield* { [Symbol.asyncIterator]: () => rest };
}

async function* inBatches<T extends { readonly bytes: number }>(
  items: AsyncIterable<T>,
  countMax: number,
  bytesMax: number,
): AsyncIterable<T[]> {
  const batch: T[] = [];
  let bytes = 0;
  for await (const item of items) {
    bytes += item.bytes;
    if (batch.push(item) < countMax && bytes < bytesMax / 8) continue;
    yield batch.splice(0);
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}
