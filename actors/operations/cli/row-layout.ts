/** Tells from the beginning of a file how its rows are written. Its name plays no part, since a pipe has none. */
import { encodingOf } from '../../../lib/user-text.js';

/** The options of `import` for plain rows. */
export interface RowFlags {
  readonly keyColumn?: string | undefined;
  readonly skipColumn?: readonly string[] | undefined;
  readonly decimal?: 'point' | 'comma' | undefined;
  readonly null?: string | undefined;
}

/** How a file is written. `export` is the CSV of that command. */
export interface Layout {
  readonly format: 'json' | 'array' | 'csv' | 'export';
  readonly separator: string;
  /** True if a line such as `sep=;` stands before the header. */
  readonly hasSeparatorLine: boolean;
  /** True for an export that no spreadsheet has saved since. */
  readonly isUntouched: boolean;
  /** True if a space follows each separator. */
  readonly isSpaced: boolean;
}

/** {@link layoutOf} needs no more. */
export const headBytes = 64 * 1024;
/** A first line by which Excel learns the separator. */
const separatorLine = /^"?sep=([^\r\n"])"?[,;\t]*(?=[\r\n])/i;
const separators = [',', ';', '\t', '|'];

/** Throws `LineFault` for a file that is no text. */
export function layoutOf(head: Buffer, file: string, { keyColumn }: RowFlags): Layout {
  const marked = new TextDecoder(encodingOf(head, file), { ignoreBOM: true }).decode(head);
  const text = marked.trimStart();
  const plain = { separator: ',', hasSeparatorLine: false, isUntouched: false, isSpaced: false };
  if (/^(?:\{|$)/.test(text)) return { ...plain, format: 'json' };
  if (/^\[\s*(?:[{[\]"\d]|$)/.test(text)) return { ...plain, format: 'array' };
  const [hint = '', named] = separatorLine.exec(text) ?? [];
  const header = /^(?:"[^"]*"|[^"\r\n]+)*/.exec(text.slice(hint.length).replace(/^[\s,;]*[\r\n]/, ''))?.[0] ?? '';
  const separator = named ?? separatorOf(header, keyColumn ?? 'key');
  const heads = header.split(separator);
  const isUntouched = isAsExported(marked);
  const isExport = keyColumn === undefined ? /^"?key"?[,;\t]"?version"?(?:[,;\t]|$)/.test(header) : isUntouched;
  const isSpaced = heads.length > 1 && heads.slice(1).every((each) => /^ +\S/.test(each));
  return { format: isExport ? 'export' : 'csv', separator, hasSeparatorLine: hint !== '', isUntouched, isSpaced };
}

/** Other programs quote their heads too. But then they also quote the version, or it is no whole number. */
function isAsExported(marked: string): boolean {
  const [, row = ''] = marked.replace(/"[^"]*"?/g, '').split('\n', 2);
  if (/^\ufeff"key"([,;])"row"\1"version"(?:\1|[\r\n]|$)/.test(marked)) return true;
  return /^\ufeff"key"([,;])"version"(?:\1|[\r\n]|$)/.test(marked) && /^(?:$|[,;]\d+(?:[,;\r]|$))/.test(row);
}

/** The one that sets the key's column apart, or else the most frequent one. */
function separatorOf(header: string, keyColumn: string): string {
  const bare = header.replace(/"[^"]*"/g, '');
  const frequent = separators.toSorted((one, other) => bare.split(other).length - bare.split(one).length);
  const hasKey = (separator: string): boolean =>
    header.split(separator).some((head) => head.replaceAll('"', '').trim() === keyColumn);
  return frequent.find(hasKey) ?? (frequent[0] as string);
}
