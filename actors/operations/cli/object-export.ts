/** `nact-groups export`: writes a type's objects as JSON Lines or CSV. It holds one page at a time. */
import type { ObjectPage, ObjectRecord, PageQuery } from '../../groups/admin/object-records.js';
import { csvOf, type Separator, type TableRow } from './csv.js';
import { misleadingEnding } from './file-endings.js';
import { lineOfObject, versionedIn } from './object-lines.js';
import type { Source } from './object-sources.js';
import { counted, print, printEvent, warn } from './output.js';
import { printable } from './terminal.js';
import { writeWhole } from './whole-file.js';

/** The options of the command. */
export interface ExportFlags {
  readonly format?: 'jsonl' | 'csv';
  readonly prefix?: string;
  readonly collection?: string;
  readonly separator?: 'comma' | 'semicolon';
  readonly json?: boolean | undefined;
}

type Pages = AsyncIterable<readonly ObjectRecord[]>;

/** What an export has met. */
type Tally = Record<'objects' | 'rows' | 'timers' | 'sends' | 'unfinished' | 'failed', number>;

/** Writes to a file, or to the standard output. */
export async function exportObjects(source: Source, type: string, file: string, flags: ExportFlags): Promise<void> {
  const { format, prefix = '', collection } = flags;
  const separator = flags.separator === 'semicolon' ? ';' : ',';
  const tally = { objects: 0, rows: 0, timers: 0, sends: 0, unfinished: 0, failed: 0 };
  const hasOnlyStates = format === 'csv' && collection === undefined;
  const pages = pagesOf(source, { prefix, ...(hasOnlyStates && { only: 'states' }) }, tally, collection);
  const texts = format === 'csv' ? (hasOnlyStates ? tableOfStates : tableOfRows)(pages, separator) : linesOf(pages);
  if (file === '-') for await (const text of texts) await print(text);
  else {
    await writeWhole(file, texts);
    const text = `Exported ${contentsText(tally, flags)} of '${type}' to ${file}.`;
    const left = hasOnlyStates ? ' The table has no collections, timers or sends.' : '';
    printEvent(flags.json, printable(text + left), { event: 'exported', type, file, ...tally });
    const misleading = misleadingEnding(file, format ?? 'jsonl');
    if (misleading !== undefined) warn(misleading);
  }
  if (collection !== undefined && tally.rows === 0) warn(`no object has a row in a collection '${collection}'`);
  if (tally.unfinished > 0)
    warn(`${tally.unfinished} of the sends and timers may have run in part, and only a restore goes on from there`);
  if (tally.failed > 0)
    warn(
      `'${type}' has ${counted(tally.failed, 'failed message')}, which no export holds: see nact-groups failed list`,
    );
}

function contentsText({ objects, rows, timers, sends }: Tally, { collection }: ExportFlags): string {
  if (collection !== undefined) return counted(rows, 'row');
  const parts = Object.entries({ row: rows, timer: timers, 'waiting send': sends });
  const within = parts.flatMap(([noun, count]) => (count > 0 ? counted(count, noun) : [])).join(', ');
  return counted(objects, 'object') + (within && ` (${within})`);
}

/** With a collection, the records have only its rows. */
async function* pagesOf(source: Source, query: PageQuery, tally: Tally, collection?: string): Pages {
  const notice = changeNoticer();
  const narrowed = (record: ObjectRecord): ObjectRecord =>
    collection === undefined
      ? record
      : { ...record, rows: record.rows.filter(([name]) => name === collection), timers: [], sends: [], unfinished: [] };
  for await (const pageOf of source) {
    for (let next: ObjectPage['next'] = {}; next;) {
      const page: ObjectPage = await pageOf({ ...query, ...next });
      const records = page.objects.map(narrowed);
      page.objects.forEach(notice);
      for (const record of records) {
        if (!record.hasMore) tally.objects += 1;
        for (const list of ['rows', 'timers', 'sends', 'unfinished'] as const) tally[list] += record[list]?.length ?? 0;
      }
      next = page.next;
      if (!next) tally.failed += page.failed;
      yield records;
    }
  }
}

/** Give the result each record. It warns of an object whose records are not of one moment. */
function changeNoticer(): (record: ObjectPage['objects'][number]) => void {
  let first: string | undefined;
  return ({ key, revision, hasMore }) => {
    first ??= revision;
    if (hasMore) return;
    if (revision !== first)
      warn(`'${key}' changed while its rows were read, so they may not fit its state: export a backup for one moment`);
    first = undefined;
  };
}

/** The end of each page's last line waits for the next page. So even a killed export leaves a line that no parser takes. */
async function* linesOf(pages: Pages): AsyncIterable<string> {
  let end = '';
  for await (const records of pages) {
    if (records.length === 0) continue;
    yield end + records.map(lineOfObject).join('\n').slice(0, -1);
    end = '}\n';
  }
  yield end;
}

async function* tableRows(pages: Pages, rowsOf: (record: ObjectRecord) => TableRow[]): AsyncIterable<TableRow[]> {
  for await (const records of pages) yield records.flatMap(rowsOf);
}

function tableRow(keys: readonly unknown[], stored: Uint8Array): TableRow {
  const [version, value] = versionedIn(stored);
  return [[...keys, version], value];
}

function tableOfStates(pages: Pages, separator: Separator): AsyncIterable<string> {
  const all = tableRows(pages, ({ key, state }) => (state ? [tableRow([key], state)] : []));
  return csvOf(all, { fixed: ['key', 'version'], value: 'state' }, separator, warn);
}

function tableOfRows(pages: Pages, separator: Separator): AsyncIterable<string> {
  const all = tableRows(pages, ({ key, rows }) => rows.map(([, row, value]) => tableRow([key, row], value)));
  return csvOf(all, { fixed: ['key', 'row', 'version'], value: 'value' }, separator, warn);
}
