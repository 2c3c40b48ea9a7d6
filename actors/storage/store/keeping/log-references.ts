/** Tells which volumes the logs of a folder name. A log never changes that, so each is read once, as far as its snapshot. */
import { join } from 'node:path';
import { readRecord } from '../../../../lib/durable/records.js';
import { headOf } from '../../disk/directory.js';
import { failure } from '../../disk/failures.js';
import type { Folder } from '../../disk/folder.js';
import { keyOf } from '../../disk/format.js';
import { type LogIdentity, readLog } from '../../disk/log-reader.js';
import { familyOfLog, logNameOf } from '../../disk/names.js';
import type { VolumeName } from '../volume.js';

/** One log, also one that was set aside. `volumes` is undefined if damage hides them. */
export interface Reference {
  readonly path: string;
  readonly volumes: readonly VolumeName[] | undefined;
}

/** The references of one family. */
export class LogReferences {
  /** By the log's key. */
  readonly #known = new Map<string, Reference['volumes']>();

  constructor(
    private readonly folder: Folder,
    private readonly family: string,
  ) {}

  /** Those of the logs that are there, and of those that a power cut could bring back. */
  async lasting(): Promise<Reference[]> {
    const before = await this.#present();
    await this.folder.files.syncDirectory(this.folder.path);
    return [...before, ...(await this.#present())];
  }

  /** The result is that of one moment: a listing counts only if it needs no reading. */
  async #present(): Promise<Reference[]> {
    for (;;) {
      const logs = this.#list();
      const unread = logs.filter(({ key }) => key !== undefined && !this.#known.has(key));
      for (const { path } of unread) await this.#learn(path);
      if (unread.length > 0) continue;
      const keys = new Set(logs.map(({ key }) => key));
      for (const key of this.#known.keys()) if (!keys.has(key)) this.#known.delete(key);
      return logs.map(({ path, key }) => ({ path, volumes: key === undefined ? undefined : this.#known.get(key) }));
    }
  }

  #list(): { path: string; key: string | undefined }[] {
    const { files, path: folder, writers } = this.folder;
    const names = files.list(folder).filter((name) => familyOfLog(name) === this.family);
    // this saves a read of each head. Of two writers with one path, the later has replaced the other's file
    const written = new Map([...writers].filter(({ isOpen }) => isOpen).map(({ path, key }) => [path, key]));
    return names.map((name) => {
      const path = join(folder, name);
      const key = written.get(path);
      return { path, key: key !== undefined && this.#known.has(key) ? key : this.#identify(path)?.key };
    });
  }

  #identify(path: string): (LogIdentity & { key: string }) | undefined {
    const head = headOf(this.folder.files, path);
    const incarnation = logNameOf(path)?.incarnation ?? 0;
    return head && { ...head, incarnation, key: keyOf({ ...head, incarnation }) };
  }

  async #learn(path: string): Promise<void> {
    const log = this.#identify(path);
    if (!log) return;
    try {
      this.#known.set(log.key, await this.#read(path, log));
    } catch (error) {
      if (failure(path, error).offset === undefined) throw error;
      this.#known.set(log.key, undefined);
    }
  }

  async #read(path: string, log: LogIdentity): Promise<readonly VolumeName[]> {
    // a log's own file has its whole snapshot
    for await (const batch of readLog(this.folder.files, path, { ...log, tailOf: null })) {
      for (const bytes of batch) {
        const record = readRecord(bytes);
        if (record.kind === 'volumes') return record.volumes;
        if (record.kind === 'chunk') return [];
      }
    }
    return [];
  }
}
