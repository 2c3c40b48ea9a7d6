/** What an export warns of because of its file's name. */
import { extname } from 'node:path';

const spreadsheets = /^(?:xls[xmb]?|ods|numbers)$/;
const archives = /^(?:gz|zip|zst|bz2|xz|tar|tgz|7z)$/;
const others = /^(?:csv|tsv|json|jsonl|ndjson|xml|ya?ml|html?|pdf|docx?|sql|db|sqlite3?|parquet|avro)$/;

/** Undefined unless the ending promises another format than the file has. */
export function misleadingEnding(file: string, format: 'jsonl' | 'csv'): string | undefined {
  const ending = extname(file).slice(1).toLowerCase();
  if (ending === format || (ending === 'ndjson' && format === 'jsonl')) return undefined;
  const has = `${file} has ${format === 'csv' ? 'CSV' : 'JSON Lines'}, although its name ends with .${ending}`;
  if (spreadsheets.test(ending)) return `${has}: for a spreadsheet, export to a file *.csv`;
  if (archives.test(ending)) return `${has}: to compress it, export to the standard output and add a pipe`;
  return others.test(ending) ? `${has}: name it *.${format}` : undefined;
}
