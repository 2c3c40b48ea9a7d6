/** Peer discovery by a file with one 'host:port' a line. '#' begins a comment. */
import { readFile, stat } from 'node:fs/promises';
import { isIP } from 'node:net';
import { endpointsMax } from '../../lib/limits.js';
import { readAsciiText } from '../../lib/user-text.js';
import { parseAddress, parseHostPort, type HostPort } from '../addresses.js';
import { messageOf } from '../errors.js';
import type { Reporter } from '../reporter.js';
import { endpointsOf } from './names.js';
import { soonMillis, type AddressSource } from './source.js';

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
  let lines: SeedLine[] = [];
  let names = new Map<string, Named>();
  return {
    what: `file ${file}`,
    millis: fileMillis,
    async read() {
      const text = await readList(file);
      if (text !== known) {
        lines = linesOf(text);
        if (lines.splice(endpointsMax).length > 0) {
          const many = `it has more than ${endpointsMax} addresses, the most that are tried`;
          reporter.report(
            'finding-many',
            `${file}: ${many}; those after line ${lines.at(-1)?.number ?? 0} are left out`,
          );
        }
      }
      const found: HostPort[] = [];
      const seen = new Map<string, Named>();
      for (const { number, address } of lines) {
        let named = seen.get(address) ?? names.get(address);
        if (named === undefined || isDue(named, refreshMillis)) {
          const former = named;
          named = await lookUp(address, former);
          if (named.fault !== '' && named.fault !== former?.fault) {
            const what = named.endpoints.length > 0 ? 'what was known before holds' : 'left out';
            reporter.report('finding', `${file}:${number}: ${named.fault}; ${what}`);
          }
        }
        seen.set(address, named);
        found.push(...named.endpoints);
      }
      known = text;
      names = seen;
      return found;
    },
  };
}

interface SeedLine {
  readonly number: number;
  readonly address: string;
}

/** The lines that hold an address, up to one more than the limit. */
function linesOf(text: string): SeedLine[] {
  const lines: SeedLine[] = [];
  for (const [i, line] of text.split('\n').entries()) {
    const address = line.replace(/#.*/s, '').trim();
    if (address !== '' && lines.push({ number: i + 1, address }) > endpointsMax) break;
  }
  return lines;
}

/** What a line of a file leads to. */
interface Named {
  readonly endpoints: readonly HostPort[];
  /** Why it could not be looked up last, or empty. */
  readonly fault: string;
  /** When it was looked up; Infinity: it is numeric, and need not be looked up again. */
  readonly at: number;
}

function isDue({ fault, at }: Named, refreshMillis: number): boolean {
  // sooner if it failed, as with every source that found nobody
  return performance.now() - at >= (fault === '' ? refreshMillis : Math.min(soonMillis, refreshMillis));
}

async function lookUp(address: string, former: Named | undefined): Promise<Named> {
  let isName = false;
  try {
    const { host } = parseHostPort(address);
    isName = isIP(host) === 0;
    const endpoints = isName ? await endpointsOf(address) : [parseAddress(address)];
    return { endpoints, fault: '', at: isName ? performance.now() : Infinity };
  } catch (error) {
    return { endpoints: former?.endpoints ?? [], fault: messageOf(error), at: isName ? performance.now() : Infinity };
  }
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
  const read = readAsciiText(await readFile(file), TextDecoder);
  if (!read.ok) throw new Error(`line ${read.fault.line}: ${read.fault.why}`);
  return read.text;
}
