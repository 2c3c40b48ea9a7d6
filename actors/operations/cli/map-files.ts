/** `nact-groups map export` and `map import`. Neither holds the whole map in memory. */
import { createReadStream } from 'node:fs';
import { LineFault } from '../../../lib/user-text.js';
import { NoValue } from '../json-reading.js';
import { type EntryRow, RequestFailed, type AdminActions } from '../../groups/admin/requests.js';
import { decodeShown, encodeShown } from '../../groups/admin/values.js';
import { entryIn, lineOf } from './entry-lines.js';
import { type CommandContext, openGroup } from './operating.js';
import { counted, errorText, print } from './output.js';
import { Spool } from './spool.js';
import { linesOf } from './text-lines.js';
import { writeWhole } from './whole-file.js';

/** The most that one request of an import holds, unless a single entry is larger. */
const batchMax = { rows: 5000, bytes: 1024 * 1024 };

const entries = (count: number): string => counted(count, 'entry', 'entries');

/** Writes the entries as of one moment to a file, or to the standard output. */
export async function exportMap(context: CommandContext, map: string, file = '-'): Promise<void> {
  const group = openGroup(context, 'map', map);
  const { prefix = '' } = context.flags;
  let count = 0;
  async function* pages(cursor: string | null = null): AsyncIterable<string> {
    do {
      const page: AdminActions['map.export']['answer'] = await context.ask(group, 'map.export', { prefix, cursor });
      yield page.rows.map((row) => `${lineOf(row)}\n`).join('');
      count += page.rows.length;
      cursor = page.cursor;
    } while (cursor !== null);
  }
  if (file === '-') for await (const text of pages()) await print(text);
  else {
    await writeWhole(file, pages());
    const event = { event: 'exported', map, file, entries: count };
    await context.say(`Exported ${entries(count)} of map '${map}' to ${file}.`, event);
  }
}

/** Checks a whole file, and then writes its entries. */
export async function importMap(context: CommandContext, map: string, file: string): Promise<void> {
  const group = openGroup(context, 'map', map);
  const limits = await context.ask(group, 'map.describe', null);
  // only a map with shards does not know its bytes
  if (limits.bytes === null)
    throw new Error(`map '${map}' has shards, so the command line cannot import into it: use setMany in a program`);
  const spool = new Spool();
  try {
    const count = await check(file, limits, spool).catch((error: unknown) => {
      // a read that fails does not name its file
      throw new Error(`${errorText(Object.assign(error as Error, { path: file }))}; nothing was imported`);
    });
    const checked = { event: 'checked', map, entries: count };
    if (context.flags.dryRun) return await context.say(`The file is in order, and has ${entries(count)}.`, checked);
    const { written, expired } = await writeRows(context, group, spool, count);
    const left = expired === 0 ? '' : ` Left out ${expired} whose time is up.`;
    const imported = { event: 'imported', map, entries: written, expired };
    await context.say(`Imported ${entries(written)} into map '${map}'.${left}`, imported);
  } finally {
    await spool.close();
  }
}

/** Reads the file into batches. Returns the number of entries. */
async function check(
  file: string,
  { entryBytesMax, entriesMax }: AdminActions['map.describe']['answer'],
  spool: Spool,
): Promise<number> {
  const name = file === '-' ? 'standard input' : file;
  const lasting = new Set<string>();
  const batch: EntryRow[] = [];
  let [count, batchBytes] = [0, 0];
  for await (const [number, text] of linesOf(file === '-' ? process.stdin : createReadStream(file), name)) {
    if (text.trim() === '') continue;
    const fault = (why: string): LineFault => new LineFault(name, number, why);
    const row = entryAt(name, number, text);
    const [key, value, expiresAt] = row;
    const bytes = Buffer.byteLength(key) + value.length;
    if (bytes > entryBytesMax)
      throw fault(`the entry has ${bytes} bytes, and limits.messageBytesMax of the nodes allows ${entryBytesMax}`);
    if (entriesMax < Infinity && (expiresAt ?? Infinity) > Date.now() && lasting.add(key).size > entriesMax)
      throw fault(`the file has more keys than the map's maxEntries of ${entriesMax}`);
    if (batch.length >= batchMax.rows || (batch.length > 0 && batchBytes + bytes > batchMax.bytes)) {
      await spool.add(encodeShown(batch.splice(0)));
      batchBytes = 0;
    }
    batch.push(row);
    batchBytes += bytes;
    count += 1;
  }
  if (batch.length > 0) await spool.add(encodeShown(batch));
  return count;
}

function entryAt(file: string, number: number, text: string): EntryRow {
  try {
    return entryIn(text);
  } catch (error) {
    throw error instanceof NoValue ? new LineFault(file, number, error.message) : error;
  }
}

async function writeRows(context: CommandContext, group: string, spool: Spool, count: number) {
  let [written, expired] = [0, 0];
  try {
    for await (const batch of spool) {
      const answer = await context.ask(group, 'map.import', { rows: decodeShown(batch) as EntryRow[] });
      written += answer.written;
      expired += answer.expired;
      if (answer.refusal !== null) throw new RequestFailed('failed', `the map is full ${answer.refusal}`);
    }
  } catch (error) {
    if (!(error instanceof RequestFailed)) throw error;
    const done = `the import has stopped after ${written} of ${entries(count)}, and you can repeat it`;
    throw new RequestFailed(error.code, `${done}: ${error.message}`);
  }
  return { written, expired };
}
