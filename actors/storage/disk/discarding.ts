/**
 * Removes the logs of deleted groups from this node's folder and from the folders of dead nodes. It moves no other log.
 */
import { basename, dirname, join } from 'node:path';
import { filesIn, nodeFolders } from './directory.js';
import { ifPossible } from './failures.js';
import { LogFile } from './log-file.js';
import type { Home } from './log-writer.js';
import { asideEnd, escapeName, familyOf, folderLock, logNameOf, parseLogName } from './names.js';
import { storesOf } from './parcels.js';
import type { Successor } from './taking-over.js';

/** What becomes of a log of a deleted group. */
export type Fate = 'keep' | 'remove' | 'aside';

/** Which logs to discard. */
export interface Discarding {
  readonly groups: readonly string[];
  /** True to remove the groups' files that were set aside too. */
  readonly withAside: boolean;
  /** Decides a log's fate. It may only read the file. */
  fateOf(group: string, file: LogFile): Promise<Fate>;
}

type OwnFolder = Home & { readonly domain: string; readonly successor: Successor };

/** See `Folder.discardLogs`. */
export async function discardLogs(home: OwnFolder, discarding: Discarding): Promise<string[]> {
  const { files, domain } = home;
  const groups = new Map<string | undefined, string>(discarding.groups.map((group) => [escapeName(group), group]));
  const isFree = (path: string): boolean => path === home.path || !files.seemsLocked(join(path, folderLock));
  const setAside: string[] = [];
  // no node uses a file that was set aside, so this needs no lock
  for (const path of discarding.withAside ? filesIn(files, dirname(home.path)) : [])
    if (asideEnd.test(path) && groups.has(logNameOf(path)?.escaped)) ifPossible(() => files.remove(path));
  for (const { path: folder, names } of nodeFolders(files, dirname(home.path), isFree)) {
    for (const name of names) {
      const { escaped, incarnation = 0 } = parseLogName(name) ?? {};
      const group = groups.get(escaped);
      if (group === undefined) continue;
      const at = (path: string): LogFile => new LogFile(home, path, { domain, group, incarnation });
      const fate = await discarding.fateOf(group, at(join(folder, name)));
      // it stays with its store, for whoever takes over its family
      if (fate === 'aside' && folder !== home.path && storesOf(familyOf(group), names).length > 0) continue;
      const path = fate === 'keep' ? undefined : bringHome(home, folder, name);
      if (path === undefined) continue;
      if (fate === 'remove') await at(path).remove();
      else setAside.push(await at(path).setAside());
    }
  }
  return setAside;
}

/**
 * Moves a log into this node's folder, under the lock of the folder that has it. Undefined if another node has taken it
 * meanwhile.
 */
function bringHome(home: OwnFolder, folder: string, name: string): string | undefined {
  let path = folder === home.path ? join(folder, name) : undefined;
  if (path !== undefined) return path;
  home.checkHeld();
  home.successor.take({
    wants: (from, each) => from === folder && each === name,
    rename: (_, n) => basename((path = join(home.path, name.replace(/(-\d+)?\.log$/, `-${n + 1}.log`)))),
  });
  return path;
}
