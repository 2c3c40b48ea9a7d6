/**
 * The files of the inspector's page: its own, the pure parts of the library that it runs, such as the checker of
 * traces, and uPlot. The package has all of them in one folder, which the build fills.
 */
import { readFileSync, existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Refusal } from './asking.js';

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** The folder that has the built `actors` and `lib`. */
const compiled = fileURLToPath(new URL('../../..', import.meta.url));

/** Tools that trace a server's files follow this form, and ship the whole folder. */
const page = fileURLToPath(new URL('./page', import.meta.url));

/** The files that are not compiled, by their address: the name in that folder, and the package and folder of the original. */
const plainFiles: ReadonlyMap<string, readonly [name: string, owner: string, folder: string]> = new Map([
  ['/', ['index.html', 'nact-groups', 'actors/operations/inspector/page']],
  ['/page.css', ['page.css', 'nact-groups', 'actors/operations/inspector/page']],
  ['/icon.svg', ['icon.svg', 'nact-groups', 'actors/operations/inspector/page']],
  ['/uplot.js', ['uPlot.iife.min.js', 'uplot', 'dist']],
  ['/uplot.css', ['uPlot.min.css', 'uplot', 'dist']],
]);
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
  return [types[path.extname(where)] ?? 'text/plain', contents.getOrInsertComputed(where, () => readFileSync(where))];
}

function whereIs(address: string): string | null {
  const plain = plainFiles.get(address);
  if (plain) return copyOrOriginal(...plain);
  // modules; the pattern allows only names, so that no path leads out of these folders
  const modules = /^\/(actors\/operations\/(inspector\/page|checker)|lib)(\/[a-z][a-z0-9-]*)+\.js$/;
  if (modules.test(address)) return path.join(compiled, address);
  return null;
}

/** The compiler's output has no copies. */
function copyOrOriginal(name: string, owner: string, folder: string): string {
  const copy = path.join(page, name);
  if (existsSync(copy)) return copy;
  return path.join(createRequire(import.meta.url).resolve(`${owner}/package.json`), '..', folder, name);
}
