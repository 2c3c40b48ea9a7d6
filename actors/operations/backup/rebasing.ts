/**
 * Rewrites the snapshot of a stored log for a backup. A tablet with a volume gets a new one that has all of its rows, and
 * so no changes. Any other keeps its living rows. So not even the key of a deleted row stays.
 *
 * Invariant: each tablet keeps its version, and all other records stay as they are.
 */
import { createHash } from 'node:crypto';
import { fieldsOf, type LoggedVolume, type LogRecord, readRecord } from '../../../lib/durable/records.js';
import { isPage } from '../../storage/codec/page-mark.js';
import { SnapshotDecoder, stateEncoder } from '../../storage/codec/snapshot.js';
import { familyOf } from '../../storage/disk/names.js';
import { behind, firstBlock } from '../../groups/member/transfer/head.js';
import { keptValue, livingKeys } from '../../storage/store/keeping/leftovers.js';
import { copyWith, tabletsIn } from '../../storage/store/keeping/stored-state.js';
import type { TabletData } from '../../storage/store/tablet-types.js';
import { shownRefs } from '../offline.js';
import { type Children, trim } from '../../groups/admin/backup/trimming.js';

/** The bytes of a record. */
export function recordBytes(record: LogRecord, body: Uint8Array = new Uint8Array()): Uint8Array {
  return Buffer.concat([fieldsOf(record), body]);
}

/** That of one log. */
export class Rebasing {
  /** The new volumes, and the tablets whose rows they need. Both have the order of the node's volumes. */
  volumes: readonly LoggedVolume[] = [];
  tablets: readonly TabletData[] = [];
  #decoder: SnapshotDecoder | undefined;
  #head: Uint8Array | undefined;
  #state: unknown;
  /** True once the snapshot is rewritten, or has turned out to need no volumes. */
  #isDone = false;
  /** The records since the list of volumes. They wait until the snapshot shows which volumes stay. */
  readonly #waiting: Uint8Array[] = [];

  /** `seed` tells the stores of this backup from all others. */
  constructor(
    private readonly group: string,
    private readonly seed: string,
    private readonly children: Children,
  ) {}

  async *rewrite(batches: AsyncIterable<readonly Uint8Array[]>): AsyncIterable<readonly Uint8Array[]> {
    for await (const batch of batches) {
      let taken = 0;
      while (!this.#isDone && taken < batch.length) yield* this.#take(batch[taken++] as Uint8Array);
      if (taken < batch.length) yield batch.slice(taken);
    }
  }

  async *#take(bytes: Uint8Array): AsyncIterable<readonly Uint8Array[]> {
    const record = readRecord(bytes);
    if (record.kind === 'volumes') return this.#rename(record.volumes);
    if (!this.#decoder) {
      this.#isDone = record.kind === 'chunk';
      return void (yield [bytes]);
    }
    const { body = new Uint8Array() } = record;
    if (record.kind !== 'chunk' || (!this.#head && isPage(body))) return void this.#waiting.push(bytes);
    const rest = this.#head ? body : firstBlock(body)[1];
    this.#head ??= body.slice(0, body.length - rest.length);
    this.#state = this.#decoder.push(rest)[0] ?? this.#state;
    if (!record.last) return;
    this.#decoder.finish();
    this.#isDone = true;
    yield* this.#chunks(this.#head);
  }

  /** A parting and its child may name one volume at two versions, so the old ids cannot stay. */
  #rename(volumes: readonly LoggedVolume[]): void {
    const idOf = (text: string): string =>
      createHash('sha256').update(`${this.seed} ${text}`).digest('hex').slice(0, 16);
    const store = idOf(familyOf(this.group));
    this.volumes = volumes.map(({ version }, i) => ({
      store,
      volume: idOf(`${i} ${this.group}`),
      base: version,
      version,
    }));
    this.#decoder = new SnapshotDecoder(shownRefs);
  }

  async *#chunks(head: Uint8Array): AsyncIterable<readonly Uint8Array[]> {
    trim(this.group, this.#state, this.children);
    this.tablets = tabletsIn(this.#state).filter(({ base }) => base);
    this.volumes = this.volumes.slice(0, this.tablets.length);
    yield [recordBytes({ kind: 'volumes', volumes: this.volumes }), ...this.#waiting.splice(0)];
    const state = copyWith(this.#state, (data) => this.#rebased(data));
    const encoder = behind(head, stateEncoder(state, shownRefs));
    for (;;) {
      const { chunk, last } = await encoder.next();
      yield [recordBytes({ kind: 'chunk', last }, chunk)];
      if (last) return;
    }
  }

  #rebased(data: TabletData): TabletData {
    const { version, changes } = data;
    if (data.base) {
      const { store, volume } = this.volumes[this.tablets.indexOf(data)] as LoggedVolume;
      return { version, base: { store, volume, version }, changes: new Map() };
    }
    const isLiving = livingKeys();
    for (const [key, [value, written]] of [...changes].sort(([a], [b]) => (a < b ? -1 : 1))) {
      if (value === null || !isLiving(key)) changes.delete(key);
      else changes.set(key, [keptValue(key, value), written]);
    }
    return data;
  }
}
