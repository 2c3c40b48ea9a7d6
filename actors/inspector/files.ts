/**
 * The files of the inspector's page: its own, the pure parts of the library that it runs, such as the checker of
 * traces, and uPlot. The server takes all of them from the installed package.
 */
import { readFileSync, existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { entryOf } from '../../lib/lists.js';
import { Refusal } from './asking.js';

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** The folder that has the built `actors` and `lib`. */
const compiled = fileURLToPath(new URL('../..', import.meta.url));

const { resolve } = createRequire(import.meta.url);
/** A file of the page that is not compiled. It lies beside the sources. */
const source = (name: string): string =>
  path.join(resolve('nact-groups/package.json'), '../actors/inspector/page', name);
/** The files that were read, so that no request holds up the node with the disk again. */
const contents = new Map<string, Buffer>();

/** The content type and the body at an address of the server. Throws a {@link Refusal} if there is nothing. */
export function fileAt(url: URL, traces: ReadonlyMap<string, () => string>): [type: string, body: string | Buffer] {
  if (url.pathname === '/files') return ['application/json', JSON.stringify([...traces.keys()])];
  if (url.pathname === '/file') {
    const trace = traces.get(url.searchParams.get('name') ?? '');
    if (!trace) throw new Refusal(404, 'There is no trace of this name.');
    return ['text/plain; charset=utf-8', trace()];
  }
  const where = whereIs(url.pathname);
  if (where === null || !existsSync(where)) throw new Refusal(404, 'This page does not exist.');
  return [types[path.extname(where)] ?? 'text/plain', entryOf(contents, where, () => readFileSync(where))];
}

function whereIs(address: string): string | null {
  if (address === '/') return source('index.html');
  if (address === '/page.css' || address === '/icon.svg') return source(address);
  if (address === '/uplot.js') return resolve('uplot/dist/uPlot.iife.min.js');
  if (address === '/uplot.css') return resolve('uplot/dist/uPlot.min.css');
  // modules; the pattern allows only names, so that no path leads out of these folders
  if (/^\/(actors\/inspector\/page|lib)(\/[a-z][a-z0-9-]*)+\.js$/.test(address)) return path.join(compiled, address);
  return null;
}
