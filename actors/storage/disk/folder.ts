/**
 * A node's folder in the data directory: its lock, its Paxos votes, and one write-ahead log for each durable group. For
 * what the records mean see lib/durable/records.ts. Every failure is a `DiskFailed` that names the file and the remedy.
 */
import { dirname, join } from 'node:path';
import { sealDirectory } from '../../legacy/sealing.js';
import { DiskFailed } from './disk-failed.js';
import { checkDirectory, nodeFolders, votesIn } from './directory.js';
import { discardLogs, type Discarding } from './discarding.js';
import { codeOf, failure, guarded, ifPossible, vanished } from './failures.js';
import type { FileSystem, FileLock } from './file-system.js';
import { checkDomain } from './format.js';
import { LogFile } from './log-file.js';
import { LogWriter, type Home } from './log-writer.js';
import {
  directoryLock,
  escapeName,
  folderLock,
  freePath,
  isShared,
  isVotes,
  logName,
  parseLogName,
  votesName,
} from './names.js';
import { SharedLog, type SharingNode } from './shared-log.js';
import { Successor, releaseFolder, removeDrafts } from './taking-over.js';
import { createVotes, readVotes, replaceVotes, secureVotes, type FoundVotes, type VotesFile } from './votes.js';

/** How long a node waits for its folder: for a killed process to end, and for another node to finish taking over. */
const patienceMillis = { ending: 1000, takingOver: 5000 };
const pollMillis = 50;
/** How often a node retries reading the votes of others. */
const looksMax = 8;

/** Whose folder to open. */
export interface FolderOptions {
  readonly directory: string;
  readonly domain: string;
  /** The node's name. */
  readonly name: string;
  /** Without it, each log syncs its own file. */
  readonly node?: SharingNode;
}

/** Opens and locks the node's folder, which it makes if need be. Rejects with `DiskFailed`. */
export async function openFolder(files: FileSystem, options: FolderOptions): Promise<Folder> {
  const directory = files.resolve(options.directory);
  guarded(directory, () => makeDirectories(files, directory));
  checkDirectory(files, directory, options.domain);
  await sealDirectory(files, directory);
  const path = join(directory, escapeName(options.name));
  const folder = new Folder(files, path, options.domain, await lockFolder(files, path), options.node);
  try {
    folder.prepare();
    // a node of another domain may have started at the same time
    checkDirectory(files, directory, options.domain);
  } catch (error) {
    await folder.close();
    throw failure(path, error);
  }
  return folder;
}

function makeDirectories(files: FileSystem, path: string): void {
  if (files.exists(path) || dirname(path) === path) return;
  makeDirectories(files, dirname(path));
  try {
    files.makeDirectory(path);
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
  }
}

/** fsyncs the folder and all its ancestors. The process that created them may have died before it did so. */
export function syncPath(files: FileSystem, folder: string): void {
  files.syncDirectoryNow(folder);
  try {
    files.syncDirectoryNow(dirname(folder));
  } catch (error) {
    // the target of a backup or a restore may lie in a directory that this user cannot list, or be a mounted volume
    if (!['EACCES', 'EPERM', 'EROFS', 'EINVAL'].includes(codeOf(error))) throw error;
  }
  for (let path = dirname(folder); dirname(path) !== path; path = dirname(path)) {
    // directories further up may be closed to this user, or read-only
    ifPossible(() => files.syncDirectoryNow(dirname(path)));
  }
}

async function lockFolder(files: FileSystem, path: string): Promise<FileLock> {
  for (let waited = 0; ; waited += pollMillis) {
    const isTakingOver = files.exists(join(dirname(path), directoryLock));
    const isLast = waited >= (isTakingOver ? patienceMillis.takingOver : patienceMillis.ending);
    try {
      makeDirectories(files, path);
      const lock = files.lock(join(path, folderLock));
      if (lock) return lock;
    } catch (error) {
      // another node may just have removed the empty folder
      if (isLast || codeOf(error) !== 'ENOENT') throw failure(path, error);
    }
    if (isLast)
      throw new DiskFailed(
        path,
        'the folder is in use by a running node; stop that node, or give this one another name',
      );
    await files.sleep(pollMillis);
  }
}

/** The votes that a scan of the directory has found. */
export interface InheritedVotes {
  /** The votes that no earlier call has returned. The first call also returns those that were in this folder. */
  readonly taken: readonly Uint8Array[];
  /** The votes in the folders of living nodes, as far as they can be read. */
  readonly others: readonly Uint8Array[];
  /** An error for each file of votes that cannot be read. Such a file stays as it is. */
  readonly damaged: readonly Error[];
}

/** The node holds the folder's lock until `close`. */
export class Folder implements Home {
  readonly writers = new Set<LogWriter>();
  readonly shared: SharedLog;
  readonly successor: Successor;
  onRemoval: Home['onRemoval'];
  /** The file to which this node writes its votes. */
  #own: VotesFile | undefined;
  /** The paths of the votes in this folder that the node knows. */
  readonly #known = new Set<string>();
  #votesFailure: DiskFailed | undefined;
  #closing: Promise<void> | undefined;

  constructor(
    readonly files: FileSystem,
    readonly path: string,
    readonly domain: string,
    private readonly lock: FileLock,
    node: SharingNode | undefined,
  ) {
    this.shared = new SharedLog({ files, path, writers: new Set(), checkHeld: () => this.checkHeld() }, domain, node);
    this.successor = new Successor(files, path, (left) => this.shared.adopt(left));
  }

  /** Removes the last process's temporary files, and preallocates the file of votes. */
  prepare(): void {
    removeDrafts(this.files, this.path);
    for (const name of this.files.list(this.path).filter(isShared)) this.shared.adopt(join(this.path, name));
    syncPath(this.files, this.path);
    if (this.#votesHere().length === 0) this.#own = this.#createVotes();
  }

  checkHeld(): void {
    if (this.lock.isInPlace()) return;
    throw this.#closing
      ? new DiskFailed(this.path, 'the node has closed it; start the node again')
      : vanished(this.path);
  }

  #votesHere(): string[] {
    return votesIn([{ path: this.path, names: this.files.list(this.path) }]);
  }

  #createVotes(): VotesFile {
    return createVotes(this.files, freePath(this.files, this.path, votesName), this.domain);
  }

  #read(path: string): FoundVotes | DiskFailed {
    try {
      const votes = readVotes(this.files, path);
      checkDomain(path, votes.head, this.domain);
      return votes;
    } catch (error) {
      return failure(path, error);
    }
  }

  /** After one failure nobody knows which votes are on disk, so all later changes fail too. */
  #changeVotes<T>(change: () => T): T {
    if (this.#votesFailure) throw this.#votesFailure;
    try {
      this.checkHeld();
      return change();
    } catch (error) {
      this.#votesFailure = failure(this.path, error);
      throw this.#votesFailure;
    }
  }

  /** Moves the votes of all dead nodes of the directory into this folder, fsyncs, and returns them (rule P6). */
  inheritVotes(): InheritedVotes {
    return this.#changeVotes(() => {
      this.successor.take({
        wants: (folder, name) => isVotes(name) && isWhole(this.#read(join(folder, name))),
        rename: (_, n) => votesName(n),
      });
      const [here, elsewhere] = [this.#learnVotes(), this.#votesOfOthers()];
      const damaged = [...here, ...elsewhere].filter((found) => found instanceof DiskFailed);
      return { taken: bytesOf(here), others: bytesOf(elsewhere), damaged };
    });
  }

  /** Reads the votes in this folder that the node does not know yet, and rewrites them durably. */
  #learnVotes(): (FoundVotes | DiskFailed)[] {
    const paths = this.#votesHere().filter((path) => !this.#known.has(path) && path !== this.#own?.path);
    const found = paths.map((path) => this.#read(path));
    for (const votes of found.filter(isWhole)) {
      if (votes.serial === 0 && this.#own) {
        this.files.remove(votes.path);
        continue;
      }
      const secured = secureVotes(this.files, votes);
      this.#own ??= secured;
      this.#known.add(votes.path);
    }
    return found;
  }

  /** Running nodes move and rewrite their votes meanwhile. So this retries if the listing changed during the read. */
  #votesOfOthers(): (FoundVotes | DiskFailed)[] {
    const list = (): string[] =>
      votesIn(nodeFolders(this.files, dirname(this.path)).filter(({ path }) => path !== this.path));
    for (let looks = 1; ; looks += 1) {
      const paths = list();
      const found = paths.map((path) => this.#read(path));
      if (found.every(isWhole) && list().join() === paths.join()) return found;
      if (looks === looksMax) return found.filter((votes) => isWhole(votes) || codeOf(votes.cause) !== 'ENOENT');
    }
  }

  /**
   * Replaces this node's votes and removes the inherited ones, which the new bytes include. Both are durable when the
   * call returns. A crash leaves the old votes or the new ones.
   */
  keepVotes(bytes: Uint8Array): void {
    this.#changeVotes(() => {
      if (!this.#own) this.#learnVotes();
      this.#own = replaceVotes(this.files, this.#own ?? this.#createVotes(), bytes);
      this.#known.delete(this.#own.path);
      if (this.#known.size === 0) return;
      for (const path of this.#known) this.files.remove(path);
      this.#known.clear();
      this.files.syncDirectoryNow(this.path);
    });
  }

  /**
   * Moves the groups' logs of all dead nodes into this folder, durably. Returns for each group all its logs that are here.
   * `along` names other groups that are about to ask. Their logs move too, since each visit to a folder takes long.
   * `wantsMore` decides about a log that would bring a second copy of stored rows, which another process could use.
   */
  inheritLogs(
    groups: readonly string[],
    along: readonly string[] = [],
    wantsMore = (_group: string, _incarnation: number) => true,
  ): (readonly LogFile[])[] {
    const incarnationOf = (name: string): number => parseLogName(name)?.incarnation ?? 0;
    this.checkHeld();
    const wanted = new Map<string | undefined, string>([...groups, ...along].map((each) => [escapeName(each), each]));
    const groupOf = (name: string): string | undefined => wanted.get(parseLogName(name)?.escaped);
    this.successor.take({
      wants: (_, name) => groupOf(name) !== undefined,
      wantsMore: (name) => wantsMore(groupOf(name) as string, incarnationOf(name)),
      rename: (name, n) => logName(groupOf(name) as string, incarnationOf(name), n),
    });
    const found = new Map<string | undefined, LogFile[]>(groups.map((group) => [group, []]));
    for (const name of guarded(this.path, () => this.files.list(this.path))) {
      const identity = { domain: this.domain, group: groupOf(name) as string, incarnation: incarnationOf(name) };
      found.get(identity.group)?.push(new LogFile(this, join(this.path, name), identity));
    }
    return groups.map((group) => found.get(group) ?? []);
  }

  /** Removes logs here and in the folders of dead nodes. Resolves with the paths of those that it has set aside instead. */
  discardLogs(discarding: Discarding): Promise<readonly string[]> {
    return discardLogs(this, discarding);
  }

  /** Begins a log for one incarnation of this node. It does not count before `publish`. */
  createLog(group: string, incarnation: number): LogWriter {
    return new LogWriter(this, { domain: this.domain, group, incarnation });
  }

  /** Waits for the writers that are closing, closes the others, and gives up the lock. Never rejects. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    do {
      await Promise.all([...this.writers].map((writer) => writer.close()));
      await this.shared.close();
    } while (this.writers.size > 0);
    const own = this.#own;
    if (own?.serial === 0) ifPossible(() => this.#changeVotes(() => this.files.remove(own.path)));
    releaseFolder(this.files, this.path, this.lock);
  }
}

function isWhole(found: FoundVotes | DiskFailed): found is FoundVotes {
  return !(found instanceof DiskFailed);
}

function bytesOf(found: readonly (FoundVotes | DiskFailed)[]): Uint8Array[] {
  return found.filter(isWhole).flatMap(({ serial, bytes }) => (serial > 0 ? [bytes] : []));
}
