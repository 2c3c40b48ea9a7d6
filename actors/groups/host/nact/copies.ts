/**
 * Detects that a process has loaded two copies of nact, or of this library.
 *
 * This happens if the copies lie in two folders, or if one is part of a bundle. Each copy has actors of its own and does not know those of
 * the other. The errors that follow look like a mistake in the user's program, so this file names the real cause.
 *
 * All copies of this library share one table in the process. It says which copy each system belongs to.
 */
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { dispatch } from 'nact';
import { ifPossible } from '../../../storage/disk/failures.js';
import { outside, type NactSystem } from './nact-internals.js';

const remedy =
  'Keep only one, see docs/reference/platforms.md: `npm ls nact nact-groups` shows them; install a folder with `npm install --install-links FOLDER`, ' +
  'and keep both packages outside of bundles';

/**
 * Throws if another copy of nact has started this system than the one that the library uses. That copy could not find the system's actors.
 */
export function refuseForeignNact(system: NactSystem): void {
  if (isFound(system)) return;
  throw new Error(
    `there are two copies of nact: one has started system '${system.name}', and nact-groups uses another one, ${ownNact()}. ${remedy}`,
  );
}

/** True if the `dispatch` of this library's nact finds the system by its ref. */
function isFound(system: NactSystem): boolean {
  let isAsked = false;
  system.find = () => void (isAsked = true);
  dispatch(outside<undefined>(system.reference), undefined);
  // uncovers the `find` of the system's class again
  Reflect.deleteProperty(system, 'find');
  return isAsked;
}

function ownNact(): string {
  return ifPossible(() => `at ${createRequire(import.meta.url).resolve('nact')}`) ?? 'which is part of a bundle';
}

/** The location of the copy that each system belongs to, by the system's name. */
const table = Symbol.for('nact-groups.copies');
const shared = globalThis as { [table]?: Map<string, string> };
const copies = (shared[table] ??= new Map<string, string>());

/** Notes that a system belongs to this copy of the library. */
export function claimSystem(name: string): void {
  copies.set(name, import.meta.url);
}

/** An error text if the system belongs to another copy of the library; otherwise undefined. */
export function otherCopy(name: string): string | undefined {
  const other = copies.get(name);
  if (other === undefined || other === import.meta.url) return undefined;
  const here = folderOf(import.meta.url);
  return `there are two copies of nact-groups: system '${name}' belongs to the one at ${folderOf(other)}, and this call went to the one at ${here}. ${remedy}`;
}

/** The folder of the package, or the file of the bundle that contains it. */
function folderOf(url: string): string {
  return url.startsWith('file:') ? fileURLToPath(url).replace(/[/\\]dist[/\\]package[/\\]actors[/\\].*$/, '') : url;
}
