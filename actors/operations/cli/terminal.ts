/**
 * Text for a terminal: colours, columns and wrapping. There are no colours if NO_COLOR is set (https://no-color.org).
 */
import { styleText } from 'node:util';
import stringWidth from 'string-width';
import { spellMarks } from '../../../lib/direction-marks.js';

/** Colours by their meaning. */
const styles = { good: 'green', warn: 'yellow', bad: 'red', soft: 'gray', strong: 'bold' } as const;

/** The meaning of a colour. */
export type Tone = keyof typeof styles;

/** Colours a text, or returns it unchanged. */
export type Paint = (tone: Tone, text: string) => string;

/** Returns texts unchanged. */
export const plain: Paint = (_tone, text) => text;

/** A painter for this stream. It colours only if the stream shows colours. */
export function paintFor(stream: NodeJS.WritableStream): Paint {
  return (tone, text) => styleText(styles[tone], text, { stream });
}

/**
 * Shows control characters and direction marks as escapes. Users and other machines choose keys and names, and a
 * terminal would obey such characters in them.
 */
export function printable(text: string): string {
  return spellMarks(text).replace(
    /[\u0000-\u001f\u007f-\u009f]/g,
    (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
}

/**
 * A column with its head. A `figure` is aligned to the right. If the table is too wide, the widest `text` or `name`
 * shrinks first. A name is cut in the middle: many differ only at their end.
 */
export type Column<Row> = readonly [head: string, kind: CellKind, cellOf: (row: Row) => string | number];
type CellKind = 'fixed' | 'figure' | 'text' | 'name';

/** No column shrinks below this width. */
const cellMin = 8;
const segmenter = new Intl.Segmenter();

/** The lines of a table, its head first. `width` is the greatest width of a line. */
export function tableLines<Row>(rows: readonly Row[], columns: readonly Column<Row>[], width = Infinity): string[] {
  const all = columns.map(([head, kind, cellOf]) => {
    const cells = [head, ...rows.map(cellOf)].map((cell) => printable(String(cell)));
    return { kind, cells, size: cells.reduce((most, cell) => Math.max(most, stringWidth(cell)), 0) };
  });
  const elastic = all.filter(({ kind }) => kind === 'text' || kind === 'name');
  for (let over = all.reduce((sum, { size }) => sum + size + 2, -2) - width; over > 0; over--) {
    const [widest] = elastic.toSorted((one, other) => other.size - one.size);
    if (widest && widest.size > cellMin) widest.size -= 1;
  }
  return Array.from({ length: rows.length + 1 }, (_, line) => {
    const texts = all.map(({ kind, cells, size }) => {
      const text = (kind === 'name' ? cutName : cutTo)(cells[line] ?? '', size);
      const pad = ' '.repeat(size - stringWidth(text));
      return kind === 'figure' ? pad + text : text + pad;
    });
    return texts.join('  ').trimEnd();
  });
}

/** Cuts a text to so many columns of a terminal; an ellipsis marks the cut. */
export function cutTo(text: string, width: number): string {
  return stringWidth(text) > width ? `${fitting(graphemesOf(text), width - 1).join('')}…` : text;
}

/** Cuts a name in the middle, and a list of names at the end. */
function cutName(name: string, width: number): string {
  if (name.includes(' ') || stringWidth(name) <= width) return cutTo(name, width);
  const all = [...graphemesOf(name)];
  const tailWidth = width >> 1;
  const head = fitting(all, width - 1 - tailWidth);
  const tail = fitting(all.toReversed(), tailWidth).toReversed();
  return [...head, '…', ...tail].join('');
}

/** What a reader takes for the characters of a text. */
function graphemesOf(text: string): Iterable<string> {
  return Iterator.from(segmenter.segment(text)).map(({ segment }) => segment);
}

/** The first characters, as many as fit into so many columns. */
function fitting(graphemes: Iterable<string>, width: number): string[] {
  const taken: string[] = [];
  let room = width;
  for (const grapheme of graphemes) {
    room -= stringWidth(grapheme);
    if (room < 0) break;
    taken.push(grapheme);
  }
  return taken;
}

/** Breaks a text into lines, between words if possible. */
export function wrapped(text: string, width: number): string[] {
  // some terminals report zero columns
  const room = Math.max(1, width);
  return text.match(new RegExp(`\\S.{0,${room - 1}}(?= |$)|\\S{1,${room}}`, 'gu')) ?? [];
}

/** A number of bytes for people. */
export function sizeText(bytes: number): string {
  const power = Math.min(3, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return power === 0 ? `${bytes} B` : `${(bytes / 1000 ** power).toFixed(1)} ${' kMG'.charAt(power)}B`;
}
