/**
 * The interface of a node's storage: one folder with its Paxos votes, and a write-ahead log for each durable group. The
 * store knows files, locks and checksums. For what the records mean see lib/durable/records.ts.
 *
 * Every failure is a `DiskFailed` that names the file and the remedy.
 */

/** The folder of one node in the directory of its domain. The node holds the folder's lock until `close`. */
export interface Folder {
  readonly path: string;
  /** Moves the votes of all dead nodes of the directory into this folder, fsyncs, and returns them (rule P6). */
  inheritVotes(): InheritedVotes;
  /**
   * Replaces this node's votes and removes the inherited ones, which the new bytes include. Both are durable when the
   * call returns. A crash leaves the old votes or the new ones. `format` is the oldest that has these bytes; default 1.
   */
  keepVotes(bytes: Uint8Array, format?: number): void;
  /**
   * Moves the groups' logs of all dead nodes into this folder, durably. Returns for each group all its logs that are here.
   * `along` names other groups that are about to ask. Their logs move too, since each visit to a folder takes long.
   */
  inheritLogs(groups: readonly string[], along?: () => readonly string[]): (readonly LogFile[])[];
  /** Removes logs here and in the folders of dead nodes. Resolves with the paths of those that it has set aside instead. */
  discardLogs(discarding: Discarding): Promise<readonly string[]>;
  /** Begins a log for one incarnation of this node. It does not count before `publish`. */
  createLog(group: string, incarnation: number): LogWriter;
  /** Waits for the writers that are closing, closes the others, and gives up the lock. Never rejects. */
  close(): Promise<void>;
}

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

/** The votes that a scan of the directory has found. */
export interface InheritedVotes {
  /** The votes that no earlier call has returned. The first call also returns those that were in this folder. */
  readonly taken: readonly Uint8Array[];
  /** The votes in the folders of living nodes, as far as they can be read. */
  readonly others: readonly Uint8Array[];
  /** An error for each file of votes that cannot be read. Such a file stays as it is. */
  readonly damaged: readonly Error[];
}

/** The log that one incarnation of a node has kept of one group. */
export interface LogFile {
  readonly path: string;
  /** The incarnation that the log belongs to, from the file's name. */
  readonly incarnation: number;
  /**
   * Reads all records in order, a batch at a time. The caller may keep and change their bytes. A torn tail ends the
   * records. Damage to anything that was synced throws, with its offset. Changes nothing.
   */
  read(): AsyncIterable<readonly Uint8Array[]>;
  /**
   * Appends behind the last record that a complete `read` has found. `publish` makes it the log of this incarnation.
   */
  continueAs(incarnation: number): LogWriter;
  remove(): Promise<void>;
  /** Moves the file to where no node reads or removes it, and returns its new path. */
  setAside(): Promise<string>;
}

/** What a log had on disk at one moment. It stays readable until `close`, whatever becomes of the file. */
export interface PinnedLog extends Readonly<Record<'format' | 'salt' | 'bytes', number>> {
  /** Some whole records with their frames, from the offset of a record on. */
  read(offset: number): Promise<Uint8Array>;
  /** Call it once. */
  close(): void;
}

/** Appends records to a log. After its first failure it writes nothing more, and `sync` and `publish` reject. */
export interface LogWriter {
  readonly path: string;
  /** Bytes that were appended and are not synced yet. */
  readonly pendingBytes: number;
  /** The format that the head says before any further record reaches the file. */
  readonly format: number;
  /** Makes the head say at least this format. That is on disk before any later record is written. Never throws. */
  raiseFormat(format: number): void;
  /** Appends one record that consists of both parts. Copies the bytes, and never throws. */
  append(head: Uint8Array, body?: Uint8Array): void;
  /** Resolves when all records so far are durable. Group commit: one fsync serves all calls made during the last. */
  sync(): Promise<void>;
  /**
   * Syncs, and then atomically renames this log over its incarnation's log. A crash leaves the old log or this one, and on
   * Windows perhaps both. Appending may go on.
   */
  publish(): Promise<void>;
  /**
   * As {@link LogFile.read}, for at least the records that were on disk when the reading began. Once begun, it goes on
   * even if the file is renamed, replaced or closed.
   */
  read(): AsyncIterable<readonly Uint8Array[]>;
  /** Hands the appended records to the operating system, without a sync. */
  writeSoon(): void;
  /** Pins what is synced now. */
  pin(): PinnedLog;
  /** Syncs, copies the log to where no node reads or removes it, and returns the path of the copy. */
  copyAside(): Promise<string>;
  /** Syncs what it can and closes the file. Removes a new log that was never published. Never rejects. */
  close(): Promise<void>;
}
