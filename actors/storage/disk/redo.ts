/**
 * Finds the records that an attached log may lack, in the shared logs of its whole directory: the two files move from
 * folder to folder independently. Takes no lock and changes nothing. The log's next writer redoes these records.
 */
import { basename, dirname } from 'node:path';
import { plainCopy } from '../../legacy/files.js';
import { filesIn, unlessGone } from './directory.js';
import { damage, failure } from './failures.js';
import { withFile, type FileSystem } from './file-system.js';
import { decodeCopy, type FileHead, recordsOffset } from './format.js';
import { readLog, readStart, type LogIdentity, type SharedTail } from './log-reader.js';
import { isShared, sharedName } from './names.js';

/** What one shared log has of each log, by its key. */
export type Tails = ReadonlyMap<string, SharedTail>;

/** The owner that a shared log names. No node has this incarnation. */
export function sharedIdentity(domain: string): LogIdentity {
  return { domain, group: 'shared', incarnation: 0, tailOf: null };
}

async function readShared(files: FileSystem, path: string, { domain, format }: FileHead): Promise<Tails> {
  const tails = new Map<string, SharedTail>();
  for await (const batch of readLog(files, path, sharedIdentity(domain))) {
    for (const record of batch) {
      const copy = decodeCopy(plainCopy(record, format));
      if (!copy) throw damage(path, recordsOffset, 'it has a record that is no copy from a log');
      const { key, offset, records } = copy;
      const last = tails.get(key);
      // a gap means that the log has synced its own file, with all that came before
      const { from, parts } = last?.to === offset ? last : { from: offset, parts: [] as Uint8Array[] };
      parts.push(records);
      tails.set(key, { from, to: offset + records.length, parts });
    }
  }
  return tails;
}

/** Reads each shared log once for all of its logs. `later` says when to free that memory. */
export class SharedReader {
  readonly #known = new Map<string, Promise<Tails>>();

  constructor(
    private readonly files: FileSystem,
    private readonly domain: string,
    private readonly later?: (forget: () => void) => void,
  ) {}

  /** The tails in the shared log at this path. */
  async read(path: string): Promise<Tails> {
    const { files, domain } = this;
    const start = withFile(files, path, 'read', (file) => readStart(file, path, sharedIdentity(domain)));
    // a writer moves the synced offset before it confirms anything
    const version = `${start.salt} ${start.synced}`;
    const known = this.#known.get(version);
    if (known) return known;
    const [reading, forget] = [readShared(files, path, start), () => void this.#known.delete(version)];
    this.#known.set(version, reading);
    reading.then(() => this.later?.(forget), forget);
    return reading;
  }

  /** The shared log that has the most of a log. Rejects if there is none, and one has failed that may be whole. */
  async find(log: string, key: string): Promise<Tails | undefined> {
    const errors: Error[] = [];
    const attempt: typeof unlessGone = (path, run) => {
      try {
        return unlessGone(path, run);
      } catch (error) {
        return void errors.push(error as Error);
      }
    };
    const list = (): string[] => filesIn(this.files, dirname(dirname(log)), attempt, dirname(log)).filter(isShared);
    const isLive = (path: string): boolean => basename(path) === sharedName;
    const endIn = (tails: Tails | void): number => tails?.get(key)?.to ?? 0;
    const paths = list();
    let best: Tails | undefined;
    for (const path of paths.toSorted((a, b) => Number(isLive(a)) - Number(isLive(b)))) {
      // a file that still grows would be read anew for each log
      if (best && isLive(path)) break;
      const tails = await this.read(path).catch((error: unknown) => {
        if (failure(path, error).offset === undefined) errors.push(failure(path, error));
      });
      if (tails && endIn(tails) > endIn(best)) best = tails;
    }
    // another node may just have taken the file over
    if (!best && list().join() !== paths.join()) return this.find(log, key);
    if (!best && errors[0]) throw errors[0];
    return best;
  }
}
