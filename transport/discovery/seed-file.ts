/** Peer discovery by a file with one 'host:port' a line. '#' begins a comment. */
import { readFile, stat } from 'node:fs/promises';
import { getSystemErrorMessage } from 'node:util';
import { endpointsMax } from '../../lib/limits.js';
import { LineFault, readAsciiText } from '../../lib/user-text.js';
import type { Reporter } from '../reporter.js';
import { endpointsOf } from './names.js';
import { type AddressSource, LastAnswer } from './source.js';

/** How often the file is read, in milliseconds. */
const fileMillis = 500;

/** Twice the size of a full list of the longest names with their ports. A larger file is no list of addresses. */
const fileBytesMax = 2 * endpointsMax * 264;

/**
 * Polls a file. Reading it each time costs less than reliably detecting a change. An unchanged text is not parsed
 * again. Names in it are looked up every `refreshMillis`. A name that cannot be looked up just now keeps its last
 * addresses.
 */
export function fileSource(file: string, refreshMillis: number, reporter: Reporter): AddressSource {
  let known: string | undefined;
  let lines: { readonly number: number; readonly address: string }[] = [];
  let names = new Map<string, LastAnswer>();
  return {
    what: `file ${file}`,
    millis: fileMillis,
    async read() {
      const text = await readList(file).catch((error: unknown) => {
        throw withoutPath(error);
      });
      if (text !== known) {
        lines = text.split('\n').flatMap((line, i) => {
          const address = line.replace(/#.*/s, '').trim();
          return address === '' ? [] : { number: i + 1, address };
        });
        if (lines.splice(endpointsMax).length > 0) {
          const many = `${file}: it has more than ${endpointsMax} addresses, the most that are tried`;
          reporter.report('finding-many', `${many}; those after line ${lines.at(-1)?.number ?? 0} are left out`);
        }
        if (lines.length === 0)
          reporter.report('finding', `file ${file}: it has no address; write a 'host:port' a line`);
        known = text;
        names = new Map(lines.map(({ address }) => [address, names.get(address) ?? new LastAnswer()]));
      }
      for (const { number, address } of lines) {
        const answer = names.get(address) as LastAnswer;
        if (performance.now() - answer.at >= answer.lasts(refreshMillis))
          await answer.renew(() => endpointsOf(address, 1));
        answer.report(reporter, `${file}:${number}`);
      }
      return lines.flatMap(({ address }) => names.get(address)?.endpoints ?? []);
    },
  };
}

/** The text of a list of addresses. Looks at the size first: a file is read into memory as a whole. */
async function readList(file: string): Promise<string> {
  const { size, isFile } = await stat(file).then((found) => ({ size: found.size, isFile: found.isFile() }));
  if (!isFile) throw new Error("it is no file: name one with a 'host:port' a line");
  if (size > fileBytesMax) {
    throw new Error(
      `it has ${size} bytes, more than the ${fileBytesMax} of a list of addresses: name a file with a 'host:port' a line, ` +
        `of which the first ${endpointsMax} count`,
    );
  }
  return readAsciiText(await readFile(file), file);
}

/** The same fault without the name of the file, since the log begins its line with that. */
function withoutPath(error: unknown): unknown {
  if (error instanceof LineFault) return new Error(error.why);
  const { code = '', errno } = error as NodeJS.ErrnoException;
  return errno === undefined ? error : new Error(`${code}: ${getSystemErrorMessage(errno)}`);
}
