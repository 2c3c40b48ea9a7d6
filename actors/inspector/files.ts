/**
 * The files of the inspector's page: its own, the pure parts of the library that it runs, such as the checker of
 * traces, and uPlot. The server takes all of them from the installed package.
 */
import { readFileSync, existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { entryOf } from '../../lib/lists.js';

/** A file with its content type. */
export interface ServedFile {
  readonly type: string;
  readonly body: Buffer;
}

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** The folder `dist` of the package. */
const compiled = fileURLToPath(new URL('../..', import.meta.url));
/** Files that are not compiled lie beside the sources. */
const sources = path.join(compiled, '..', 'actors', 'inspector', 'page');

const { resolve } = createRequire(import.meta.url);
const cache = new Map<string, ServedFile>();

/** The file at a path of the server, or null if there is none. */
export function pageFile(address: string): ServedFile | null {
  const where = whereIs(address);
  if (where === null || !existsSync(where)) return null;
  // cache only files that exist: requests for others could fill the memory
  return entryOf(cache, where, () => ({ type: types[path.extname(where)] ?? 'text/plain', body: readFileSync(where) }));
}

function whereIs(address: string): string | null {
  if (address === '/') return path.join(sources, 'index.html');
  if (address === '/page.css' || address === '/icon.svg') return path.join(sources, address);
  if (address === '/uplot.js') return resolve('uplot/dist/uPlot.iife.min.js');
  if (address === '/uplot.css') return resolve('uplot/dist/uPlot.min.css');
  // modules; the pattern allows only names, so that no path leads out of these folders
  if (/^\/(actors\/inspector\/page|lib)(\/[a-z][a-z0-9-]*)+\.js$/.test(address)) return path.join(compiled, address);
  return null;
}
