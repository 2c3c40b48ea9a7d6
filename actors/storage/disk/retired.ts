/**
 * The shared logs of a folder that take no more records: the node's own after a rotation, and those of dead nodes.
 *
 * Invariant: a shared log stays while a log anywhere in the directory may need it. A detached head is no proof against
 * that, as it may be only in the page cache. The log must be gone or renamed, or this node must have synced it.
 */
import { dirname } from 'node:path';
import { dataIn, filesIn, headOf, unlessGone } from './directory.js';
import { failure } from './failures.js';
import { keyOf, type FileHead } from './format.js';
import { LogFile } from './log-file.js';
import type { Home } from './log-writer.js';
import { asideEnd, asidePath, logNameOf, sharedName } from './names.js';
import type { SharedReader } from './redo.js';

/** Removes such files. One call runs at a time. */
export class Retired {
  /** For each path, the keys of the logs that may need that file; undefined until it is read. */
  readonly keys = new Map<string, Set<string> | undefined>();

  constructor(
    private readonly home: Home,
    private readonly reader: SharedReader,
    private readonly warn: (text: string) => void,
  ) {}

  /** Removes the files that no log needs. One that fails stays for a later try. Never rejects. */
  async sweep(paths = [...this.keys.keys()]): Promise<void> {
    for (const path of paths) {
      const report = (error: unknown): void => this.warn(`this node cannot remove '${path}' yet: ${String(error)}`);
      if (this.keys.has(path)) await this.#removeIfUnused(path).catch(report);
    }
  }

  /** Redoes the logs in this folder that may need a shared log. None may have a writer. */
  async redoAll(): Promise<void> {
    const { files, path: folder } = this.home;
    for (const path of dataIn([{ path: folder, names: files.list(folder) }])) {
      const log = this.#logAt(path);
      if (log && (log.isAttached || [...this.keys.values()].some((keys) => keys?.has(keyOf(log)))))
        await new LogFile(this.home, path, log).redo();
    }
  }

  /** Undefined for other files, and for a log that was set aside whole. */
  #logAt(path: string): (FileHead & { readonly incarnation: number }) | undefined {
    const name = logNameOf(path);
    const head = name && headOf(this.home.files, path);
    return head && (head.isAttached || !asideEnd.test(path)) ? { ...head, ...name } : undefined;
  }

  async #removeIfUnused(path: string): Promise<void> {
    const { files, path: folder } = this.home;
    const keys = this.keys.get(path) ?? (await this.#keysIn(path));
    this.keys.set(path, keys);
    const list = (): string[] => (keys.size > 0 ? filesIn(files, dirname(folder)) : []);
    const needs = (file: string): boolean => {
      const log = this.#logAt(file);
      return log ? keys.has(keyOf(log)) : logNameOf(file) !== undefined && !files.exists(file);
    };
    const paths = list();
    if (paths.some(needs)) return;
    // a power loss must not bring back an attached log that was replaced or removed
    for (const each of new Set([folder, ...paths.map(dirname)])) await files.syncDirectory(each);
    // the first listing may have missed a log on its way to another folder
    if (list().some(needs)) return;
    this.home.checkHeld();
    unlessGone(path, () => files.remove(path));
    this.keys.delete(path);
  }

  /** Sets a damaged file aside. Its logs stay attached, and so count as damaged. */
  async #keysIn(path: string): Promise<Set<string>> {
    const { files, path: folder } = this.home;
    try {
      return new Set((await this.reader.read(path)).keys());
    } catch (error) {
      if (failure(path, error).offset === undefined) throw error;
      this.home.checkHeld();
      files.rename(path, asidePath(files, folder, sharedName));
      this.keys.delete(path);
      throw error;
    }
  }
}
