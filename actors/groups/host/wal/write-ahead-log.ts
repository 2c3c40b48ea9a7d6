/**
 * The WAL: the write-ahead log of a durable member during one *membership*, its unbroken time in its group.
 *
 * A log file holds a snapshot, and the views and messages after it. One file is the *current* log. Beside it there may
 * be a *draft*, which is *published* and replaces it once it holds a whole state. Views and messages go into both, so
 * the disk has a whole log at every moment. One fsync covers all records that wait (group commit).
 */
import { advance, Cursor } from '../../../../lib/durable/cursor.js';
import { fieldsOf, type LogRecord } from '../../../../lib/durable/records.js';
import type { FoundLog, NodeEvent } from '../../../../lib/events.js';
import type { DomainId, NodeId } from '../../../../lib/ids.js';
import type { SnapshotDecoder } from '../../../storage/codec/snapshot.js';
import type { Folder } from '../../../storage/disk/folder.js';
import type { LogFile } from '../../../storage/disk/log-file.js';
import type { LogWriter } from '../../../storage/disk/log-writer.js';
import type { Stores } from '../../../storage/store/keeping/stores.js';
import type { Borrowing } from '../../../storage/store/row-transfers.js';
import type { FileLock } from '../../../storage/disk/file-system.js';
import type { IncarnationState } from '../incarnation/incarnation-state.js';
import type { CheckpointState } from './checkpoint-state.js';
import type { DiskWatch } from './disk-watch.js';
import { versionAt } from './log-versions.js';

/** The open folder and WALs of a node with the option `directory`. */
export interface Disk {
  readonly folder: Folder;
  readonly stores: Stores;
  readonly watch: DiskWatch;
  /** For each node whose disk has stalled lately: how often, and when first and last. */
  readonly stalls: Map<NodeId, { count: number; readonly since: number; at: number }>;
  /** The votes (Paxos acceptor state) that the node wrote last. Its next incarnation inherits them. */
  votes: Uint8Array | undefined;
  /** The latest WAL of each group. The next one waits until it is closed. */
  readonly wals: Map<string, WriteAheadLog>;
  /** The running and waiting scans of the directory: see member/durable/scans.ts. */
  readonly scans: Scan[];
  /** The end of the last sweep for the logs of deleted groups. One runs at a time: see member/durable/dead-logs.ts. */
  lastSweep: Promise<unknown>;
  /** The directory's lock, while the node bootstraps a domain and has not written its votes yet. */
  directoryClaim?: FileLock | undefined;
}

/** A group's request to scan the directory for its logs. */
export interface Scan {
  readonly wal: WriteAheadLog;
  readonly domain: DomainId;
  readonly resolve: (files: readonly LogFile[] | undefined) => void;
  readonly reject: (error: unknown) => void;
}

/** A log that a member has found in its folder, and has read to its end or to the damage. */
export interface OldLog {
  readonly file: LogFile;
  readonly found: FoundLog;
  readonly cursor: Cursor;
  readonly damage?: Error;
  /** The version of its snapshot, and the versions to which its messages switch. */
  readonly versions: readonly number[];
  /** The hashes of the function's results, from its `progress` records: see member/durable/replay-check.ts. */
  readonly results: string[];
}

/** A log that is being written. */
export interface OpenLog extends Pick<OldLog, 'results'> {
  readonly writer: LogWriter;
  readonly cursor: Cursor;
  /** The version of its snapshot, once that has begun. */
  version: number | undefined;
}

/** What a member remembers about stalls of disks: see `member/durable/stalls.ts`. */
class Stall {
  /** When it last told the others that its disk stalls. */
  toldAt = -Infinity;
  /** When another member first reported during this stall that its own disk responds. */
  answeredAt = -Infinity;
  /** The view of the current log at that time. */
  answeredIn: number | undefined;
  /** True while it probes its own disk, to answer another member. */
  isTrying = false;
  /** How many memberships in a row have ended with a stall before the state was on disk. */
  joinsInVain = 0;
}

/** The callbacks of a WAL. */
export interface WalListener {
  now(): number;
  synced(progress: Pick<NodeEvent & { kind: 'synced' }, 'view' | 'position' | 'bytes'>): void;
  /** The last position that the actor's function has applied in this membership. */
  applied(): number;
  /** A draft has become the current log. */
  published(): void;
  /** The files are closed. It may be called again. */
  closed(): void;
  /** Called once. The WAL writes nothing more. */
  failed(error: unknown): void;
}

/** Appends a record to one log. */
export function append(log: OpenLog, record: LogRecord): void {
  const { writer, cursor } = log;
  log.version ??= versionAt(cursor, record);
  advance(cursor, record);
  writer.append(fieldsOf(record), record.body);
}

/** The log files of one membership. */
export class WriteAheadLog {
  /** The logs of earlier memberships, by path. */
  readonly old = new Map<string, OldLog>();
  /** The log that a restart would read; undefined until the first draft is published. */
  current: OpenLog | undefined;
  draft: OpenLog | undefined;
  /** Set during an incremental state transfer, in which a donor sends only the records that an old log lacks. */
  suffix: { readonly decoder: SnapshotDecoder; readonly values: unknown[] } | undefined;
  /**
   * Set during a state transfer in which the member pulls the stored rows separately. `chunks` counts the chunks since
   * the donor's offer.
   */
  borrowed: { readonly rows: Borrowing; chunks: number } | undefined;
  /** What this membership has to do with its first view: take the first snapshot, or publish a log that it continues. */
  atFirstView: 'snapshot' | 'publish' | undefined;
  /** The log takes no snapshot before it has this many messages, because the last snapshot has failed. */
  snapshotFrom = 0;
  /** Before this time, the number of messages triggers no snapshot, unless the user has set `snapshotEvery`. */
  snapshotAfter = 0;
  /** The log's size is next compared with that of the node's other logs when its messages have so many bytes. */
  weighFrom = 0;
  checkpoints: CheckpointState | undefined;
  /**
   * When the first search for old logs began, and the incarnations whose logs it has left for other processes to take
   * over (rule CP7).
   */
  surveyedAt = Infinity;
  readonly spared = new Set<number>();
  /** Ends when the last snapshot that was begun is published or has failed. Never rejects. */
  snapshotting: Promise<void> | undefined;
  /** The last position that all members have on disk. */
  durable = 0;
  /** Positions at which the function threw, and which are not written yet. */
  readonly thrown: number[] = [];
  /** The hashes of the function's results that are not written yet, a line each. */
  readonly results: string[] = [];
  readonly stall = new Stall();
  isSurveying = false;
  isOver = false;
  #isDraftWhole = false;
  #isDirty = false;
  #isSyncing = false;
  #hasFailed = false;
  #bytes = 0;
  /** Since when records wait for the next sync, and for the one that runs. */
  #dirtySince = Infinity;
  #syncingSince = Infinity;
  #afterNextSync: (() => void) | undefined;
  #jobs = 0;
  /** Everything that still uses the files. */
  #work: Promise<unknown>;
  /** Ends when all that was written or published so far is on disk, or has failed. Never rejects. */
  syncing: Promise<void> = Promise.resolve();

  constructor(
    readonly folder: Folder,
    readonly group: string,
    readonly incarnation: IncarnationState,
    private readonly listener: WalListener,
    earlier: WriteAheadLog | undefined,
  ) {
    this.#work = earlier?.close() ?? Promise.resolve();
    this.stall.joinsInVain = earlier?.stall.joinsInVain ?? 0;
  }

  /** Since when a record has waited for the running sync of the current log; Infinity if none waits. */
  get awaitedSince(): number {
    return this.current ? this.#syncingSince : Infinity;
  }

  /** True while the files are about to change without another record. */
  get isBusy(): boolean {
    return this.#isSyncing || this.#jobs > 0 || this.draft !== undefined;
  }

  /** True from `publish` until the draft is the current log. */
  get isPublishing(): boolean {
    return this.#isDraftWhole;
  }

  /** Runs work on the files after all earlier work. The WAL fails if the work does. */
  later(work: () => Promise<void>): void {
    this.#jobs += 1;
    this.#work = this.#work
      .then(work)
      .catch((error: unknown) => this.fail(error))
      .finally(() => (this.#jobs -= 1));
  }

  /** Begins a draft, in a new file or at the end of an old log. Drops an earlier draft. */
  begin(old?: OldLog): OpenLog {
    this.dropDraft();
    const { number: incarnation } = this.incarnation;
    if (old) this.old.delete(old.file.path);
    const writer = old ? old.file.continueAs(incarnation) : this.folder.createLog(this.group, incarnation);
    const { cursor = new Cursor(), versions = [], results = [] } = old ?? {};
    return (this.draft = { writer, cursor, version: versions[0], results });
  }

  dropDraft(): void {
    this.#retire(this.draft);
    this.draft = undefined;
    this.#isDraftWhole = false;
  }

  /**
   * Call it when the draft holds a whole state and a view of this membership. The next sync makes it the current log.
   */
  publish(draft: OpenLog | undefined): void {
    if (this.isOver || draft !== this.draft) return;
    this.#isDraftWhole = true;
    this.#syncSoon();
  }

  /** Appends a view or messages. The core counts `bytes` as not synced until `synced` of the listener reports them. */
  write(record: LogRecord, bytes = 0): void {
    if (this.current) append(this.current, record);
    if (this.draft) append(this.draft, record);
    this.#bytes += bytes;
    this.#syncSoon();
  }

  /** Writes the pending {@link results}. Even without an fsync, they then survive a kill of the process. */
  writeResults(isToSync: boolean): void {
    const { current, results } = this;
    if (this.isOver) return;
    if (isToSync && (results.length > 0 || current?.writer.pendingBytes)) this.#syncSoon();
    if (this.#isSyncing || results.length === 0 || !current) return;
    this.#appendProgress();
    current.writer.writeSoon();
  }

  #appendProgress(): void {
    const [applied, thrown] = [this.listener.applied(), this.thrown.splice(0)];
    const body = Buffer.from(this.results.splice(0).join('\n'));
    const record: LogRecord = { kind: 'progress', applied, thrown, durable: this.durable, body };
    for (const log of [this.current, this.draft]) if (log) append(log, record);
  }

  /** Syncs even if nothing waits, and calls `run` if that succeeds. Replaces an earlier `run` whose sync has not begun. */
  afterNextSync(run: () => void): void {
    this.#afterNextSync = run;
    this.#syncSoon();
  }

  fail(error: unknown): void {
    const { isOver } = this;
    this.abandon();
    if (!isOver) this.listener.failed(error);
  }

  /** Begins no more syncs, and closes the files when their calls have ended. */
  abandon(): void {
    this.#hasFailed = true;
    void this.close();
  }

  /** Syncs what was written and closes the files. Never rejects. */
  async close(): Promise<void> {
    this.isOver = true;
    await this.syncing;
    this.dropDraft();
    this.#retire(this.current);
    this.current = undefined;
    await this.#work;
    this.listener.closed();
  }

  #retire(log: OpenLog | undefined): void {
    if (!log) return;
    const closed = log.writer.close();
    this.later(() => closed);
  }

  #syncSoon(): void {
    if (this.#dirtySince === Infinity && this.current) this.#dirtySince = this.listener.now();
    this.#isDirty = true;
    if (this.#isSyncing) return;
    this.#isSyncing = true;
    // begins after this turn, so that one sync covers all its deliveries
    this.syncing = Promise.resolve()
      .then(() => this.#sync())
      .catch((error: unknown) => this.fail(error));
  }

  async #sync(): Promise<void> {
    while (this.#isDirty && !this.#hasFailed) {
      const log = this.#isDraftWhole ? this.draft : this.current;
      if (!log?.cursor.view) break;
      this.#appendProgress();
      // a sync is running, so this only notes the time from which the new record waits
      this.#syncSoon();
      const progress = { view: log.cursor.view.id, position: log.cursor.position, bytes: this.#bytes };
      this.#bytes = 0;
      this.#isDirty = false;
      const after = this.#afterNextSync;
      this.#afterNextSync = undefined;
      this.#syncingSince = this.#dirtySince;
      this.#dirtySince = Infinity;
      if (log === this.current) await log.writer.sync();
      else await this.#replaceBy(log);
      this.#syncingSince = Infinity;
      if (!this.isOver) this.listener.synced(progress);
      after?.();
    }
    this.#isSyncing = false;
    this.writeResults(false);
  }

  async #replaceBy(draft: OpenLog): Promise<void> {
    await draft.writer.publish();
    this.#retire(this.current);
    this.current = draft;
    this.draft = undefined;
    this.#isDraftWhole = false;
    this.snapshotFrom = 0;
    this.weighFrom = 0;
    this.listener.published();
  }
}
