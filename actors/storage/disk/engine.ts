/**
 * The embedded database under a store, as an interface. Keys are text below U+D800, and values are Latin-1 text.
 *
 * A database opens with all of its confirmed writes, or not at all. Damage may make a read wrong, but not in the same
 * way for two keys whose first characters differ. A failed call rejects with an error that has a `code`.
 */

/** The code of an error for files that are not as they were written. */
export const damagedCode = 'EBADMSG';
/** The code of an error for a snapshot that is gone. Its database still works. */
export const staleCode = 'ESNAPSHOT';
/** A scan ends with the entry that exceeds this. */
export const scanBytesMax = 1024 * 1024;

/** `create` needs an empty directory. `read` changes no file. */
export type OpenMode = 'create' | 'write' | 'read';

/** Keys and their values, in two lists since those are cheaper to send than pairs. */
export interface Entries<Value = string> {
  readonly keys: string[];
  readonly values: Value[];
}

/** Null deletes a key. */
export type Batch = Entries<string | null>;

/** The first `most` entries from `from` on and below `to`, or the last ones. */
export interface Scan {
  readonly from: string;
  readonly to: string;
  readonly reverse: boolean;
  readonly most: number;
  /** True if the values are short and in ASCII. Those are quicker to read. */
  readonly isAscii?: boolean;
}

/** The result of a scan. */
export interface Scanned extends Entries {
  readonly isLast: boolean;
}

/** Each call sees one moment. Values are cut to `lengthMax`. */
export interface DatabaseReader {
  get(keys: string[], lengthMax?: number): Promise<(string | undefined)[]>;
  scan(scans: readonly Scan[], lengthMax?: number): Promise<Scanned[]>;
  /** Never rejects. */
  close(): Promise<void>;
}

/** An open database. */
export interface Database extends DatabaseReader {
  /** Atomic, in the order of the calls, and on disk when it resolves. */
  write(batch: Batch): Promise<void>;
  /** Sees exactly the writes that were called before. */
  snapshot(): DatabaseReader;
  /**
   * One short step of a round that begins at ''. Gives the next cursor, or undefined at the end. Then the files have
   * nothing that was replaced before the round, unless a snapshot saw it.
   */
  compact(cursor: string): Promise<string | undefined>;
  /** The size of its files. */
  bytes(): Promise<number>;
  /** Rejects unless its files match their own checksums. */
  verify(): Promise<void>;
}

/** Opens databases, each in a directory of its own. */
export interface Engine {
  /** Loads the engine. Gives the reason if it cannot. */
  whyMissing(): Promise<string | undefined>;
  /** `warn` hears of trouble that the database gets over by itself. */
  open(path: string, mode: OpenMode, warn?: (text: string) => void): Promise<Database>;
}

/** An error with a code. */
export function engineError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

/** About the size of a batch. */
export function batchBytes({ keys, values }: Batch): number {
  return keys.reduce((sum, key, i) => sum + key.length + (values[i]?.length ?? 0), 0);
}
