/**
 * Moves a family of logs and stores between folders as one (rule CP7). Its files go into a *parcel*, which is a directory
 * that one rename takes to the other folder. Whoever locks a folder with a parcel unpacks it there. So no crash parts
 * a log from its store. The caller holds the locks.
 */
import { join } from 'node:path';
import type { FileSystem } from './file-system.js';
import { asideEnd, familyOfLog, freePath, parcelName, parseStoreName } from './names.js';

/** The names of a family's stores among these. */
export function storesOf(family: string, names: readonly string[]): string[] {
  return names.filter((name) => parseStoreName(name)?.family === family);
}

/** Moves all logs and stores of a family, durably. A copy of a store that is there already stays behind. */
export function moveFamily(files: FileSystem, family: string, from: string, to: string): void {
  const names = files.list(from);
  const parcel = join(from, parcelName);
  const stores = storesOf(family, names).filter((name) => !files.exists(join(to, name)));
  files.makeDirectory(parcel);
  files.syncDirectoryNow(from);
  for (const name of [...stores, ...names.filter((each) => familyOfLog(each) === family)])
    files.rename(join(from, name), join(parcel, name));
  files.syncDirectoryNow(parcel);
  files.syncDirectoryNow(from);
  files.rename(parcel, join(to, parcelName));
  files.syncDirectoryNow(to);
  files.syncDirectoryNow(from);
  unpackParcel(files, to);
}

/** Empties and removes a folder's parcel, if it has one. */
export function unpackParcel(files: FileSystem, folder: string): void {
  const parcel = join(folder, parcelName);
  if (!files.exists(parcel)) return;
  // stores come last, since a sweep removes one whose logs it does not see
  const rankOf = (name: string): number => (parseStoreName(name) ? 1 : 0);
  for (const name of files.list(parcel).sort((a, b) => rankOf(a) - rankOf(b))) {
    const to = parseStoreName(name) ? join(folder, name) : freePath(files, folder, (n) => copyName(name, n));
    files.rename(join(parcel, name), to);
  }
  files.syncDirectoryNow(folder);
  files.syncDirectoryNow(parcel);
  files.removeDirectory(parcel);
  files.syncDirectoryNow(folder);
}

/** The n-th choice for the name of a log. */
function copyName(name: string, n: number): string {
  if (n === 1) return name;
  return asideEnd.test(name) ? name.replace(asideEnd, `.${n}.aside`) : name.replace(/(-\d+)?\.log$/, `-${n}.log`);
}
