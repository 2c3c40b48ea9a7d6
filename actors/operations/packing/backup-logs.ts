/** Reads the logs of a backup by their groups' names. */
import { must } from '../../../lib/assert.js';
import { type LogRecord, readRecord } from '../../../lib/durable/records.js';
import { type Entry, type Manifest, recordsOf } from '../backup/manifest.js';
import { type RecentPages, volumesInFiles } from '../backup/row-file.js';
import { Meter } from '../backup/writing.js';
import { Tablets } from '../../storage/store/tablets/tablets.js';

/** A replay reads few rows twice. */
const cacheBytes = 16 * 1024 * 1024;

/** One backup. */
export class BackupLogs {
  /** They read the backup's files of rows. */
  readonly tablets: Tablets;
  readonly #entries: ReadonlyMap<string, Entry & { readonly domain: string }>;
  /** For reads that do not count as progress. */
  readonly #silent: Meter;

  constructor(
    private readonly directory: string,
    { logs, domain }: Manifest,
    signal: AbortSignal | undefined,
  ) {
    this.#entries = new Map(logs.map((entry) => [entry.group, { ...entry, domain }]));
    this.#silent = new Meter('checking', [], { signal });
    const recent: RecentPages = new Map();
    const volumes = new Map(
      [...this.#entries.values()].flatMap((entry) => [...volumesInFiles(directory, entry, recent)]),
    );
    this.tablets = new Tablets({ bytesMax: cacheBytes, volumeOf: ({ volume }) => volumes.get(volume) });
  }

  has(group: string): boolean {
    return this.#entries.has(group);
  }

  /** Throws `DiskFailed`, at the latest at the end, unless the log is whole. */
  async *read(group: string, meter = this.#silent): AsyncIterable<LogRecord> {
    const entry = must(this.#entries.get(group), 'a log of the backup');
    for await (const batch of recordsOf(this.directory, entry, meter)) yield* batch.map(readRecord);
  }
}
