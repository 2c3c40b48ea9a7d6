/** Copies one pinned log into a backup, and then the rows of its volumes. */
import { createHash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { must } from '../../../lib/assert.js';
import { frameBytes, recordsOffset } from '../../storage/disk/format.js';
import { wholeRecords } from '../../storage/disk/log-reader.js';
import { writeLog } from '../../storage/disk/log-writer.js';
import { logName } from '../../storage/disk/names.js';
import type { Row } from '../../storage/store/volume.js';
import { emptySummary, isSameSummary, summaryOf } from '../../storage/store/volumes/summary.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import type { Cut, Pin } from './cutting.js';
import { livePages } from './live-rows.js';
import { type Entry, rowFileName, type VolumeEntry } from './manifest.js';
import { Rebasing } from './rebasing.js';
import { pagesOf } from '../../groups/admin/backup/row-pages.js';
import { homeAt, type Meter } from './writing.js';

/** Where a backup's files go. */
export type Place = Readonly<Record<'folder' | 'domain', string>>;

/** The copy of one pin. */
export class PinCopy {
  readonly #paths: string[] = [];
  #counted = 0;

  constructor(
    private readonly cut: Cut,
    private readonly pin: Pin,
    private readonly place: Place,
    private readonly meter: Meter,
  ) {}

  /** After a {@link RequestFailed}, another pin of the group may work. */
  async make(): Promise<Entry> {
    const { group, node } = this.pin;
    const { incarnation } = node;
    const rebasing = new Rebasing(group, this.cut.id, this.cut.children);
    const log = await this.#write(logName(group, incarnation), rebasing.rewrite(this.#records()));
    const volumes: VolumeEntry[] = [];
    for (const [i, { store, volume, version }] of rebasing.volumes.entries()) {
      const pages = livePages(this.#rows(i), must(rebasing.tablets[i], 'the tablet of a volume'));
      volumes.push({ store, volume, version, ...(await this.#write(rowFileName(group, volume), pages)) });
    }
    for (const { bytes } of this.pin.volumes?.slice(volumes.length) ?? []) this.#count(bytes);
    return { group, incarnation, ...log, ...(volumes.length > 0 && { volumes }) };
  }

  /** Takes back its files and its progress. */
  async undo(): Promise<void> {
    this.meter.bytes -= this.#counted;
    for (const path of this.#paths) await rm(path);
  }

  async *#records(): AsyncIterable<readonly Uint8Array[]> {
    const { group, bytes, salt, node } = this.pin;
    for (let offset = recordsOffset; offset < bytes;) {
      const batch = wholeRecords(Buffer.from(await this.cut.read(this.pin, offset)), salt, offset);
      if (batch.records.length === 0) throw new RequestFailed('failed', `${node.id} sends a damaged log of '${group}'`);
      offset += batch.bytes.length;
      this.#count(batch.bytes.length);
      yield batch.records;
    }
  }

  async *#rows(volume: number): AsyncIterable<readonly Row[]> {
    const { group, node, volumes } = this.pin;
    let summary = emptySummary;
    for await (const rows of pagesOf({ rows: ({ from }) => this.cut.readRows(this.pin, volume, from) })) {
      const before = summary.bytes;
      summary = summaryOf(rows, summary);
      this.#count(summary.bytes - before);
      yield rows;
    }
    if (!isSameSummary(summary, must(volumes?.[volume], 'the summary of a pinned volume')))
      throw new RequestFailed('failed', `${node.id} sends damaged rows of '${group}'; check it with nact-groups disk`);
  }

  #count(bytes: number): void {
    this.#counted += bytes;
    this.meter.add(bytes);
  }

  async #write(name: string, batches: AsyncIterable<readonly Uint8Array[]>): Promise<Pick<Entry, 'bytes' | 'sha256'>> {
    const { folder, domain } = this.place;
    const { group, node } = this.pin;
    const path = join(folder, name);
    const hash = createHash('sha256');
    let bytes = recordsOffset;
    async function* measured(): AsyncIterable<readonly Uint8Array[]> {
      for await (const records of batches) {
        for (const record of records) {
          hash.update(record);
          bytes += frameBytes + record.length;
        }
        yield records;
      }
    }
    await writeLog(homeAt(folder), { domain, group, incarnation: node.incarnation }, measured(), path);
    this.#paths.push(path);
    return { bytes, sha256: hash.digest('hex') };
  }
}
