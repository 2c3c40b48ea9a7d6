/**
 * Reads trace files that may still be growing, as they all were at one moment.
 *
 * A process writes a record to its trace before the event has any effect elsewhere. So if a record is older than the
 * moment when reading began, everything that led to it is in the files. Later records are left out: otherwise a
 * delivery could appear without its multicast. Only a growing file is cut at that moment. It is written on this
 * machine, so its times are of this machine's clock.
 */
import { constants } from 'node:buffer';
import { readFileSync, statSync } from 'node:fs';
import { formatParseError, parseTraces } from '../checker/parse.js';
import { readUserText } from '../../../lib/user-text.js';

/** Reads and parses the files, one after the other. Throws if one is not a readable trace. */
export function readTraces(files: readonly string[]) {
  const { texts, growing, later } = readTexts(files);
  const parsed = parseTraces(texts);
  if (!parsed.ok) throw new Error(formatParseError(parsed.error));
  return { records: parsed.records, growing, later };
}

/**
 * Reads the files as text. Throws if a file cannot be read. `growing` are the files that grew meanwhile, and `later` is
 * the number of records left out because they were written after reading began.
 */
export function readTexts(files: readonly string[]) {
  const before = files.map((file) => statSync(file));
  const folder = files.find((_, i) => before[i]?.isDirectory() === true);
  if (folder !== undefined) throw new Error(`'${folder}' is a folder: give the trace files in it`);
  // the same clock as in traces: see actors/groups/host/runtime/runtime.ts
  const moment = Number(process.hrtime.bigint());
  // parsing takes longer than reading: all files are read first, so that few records are left out
  const read = files.map((file) => readFileSync(file));
  const texts = new Map<string, string>();
  const growing: string[] = [];
  let later = 0;
  for (const [i, file] of files.entries()) {
    const bytes = read[i] as Buffer;
    if (bytes.length > constants.MAX_STRING_LENGTH) {
      throw new Error(
        `${file} has ${bytes.length} bytes, more than the ${constants.MAX_STRING_LENGTH} that can be read: record a shorter trace`,
      );
    }
    const text = readUserText(bytes, file);
    texts.set(file, text);
    // a pipe has no size
    if (before[i]?.isFile() !== true || bytes.length <= before[i].size) continue;
    const lines = text.split('\n');
    const early = lines.filter((line) => Number(/"t":(\d+)/.exec(line)?.[1] ?? 0) <= moment);
    texts.set(file, early.join('\n'));
    growing.push(file);
    later += lines.length - early.length;
  }
  return { texts: Array.from(texts, ([file, text]) => ({ file, text })), growing, later };
}
