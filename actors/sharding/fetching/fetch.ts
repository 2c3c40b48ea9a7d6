/**
 * The receiver's side, for one group: a *fetch* owns the copies of its shards' rows, from the first round until a member
 * takes them.
 */
import { must } from '../../../lib/assert.js';
import { Semaphore } from '../../storage/semaphore.js';
import type { TabletData } from '../../storage/store/tablet-types.js';
import { emptyTablet } from '../../storage/store/tablets/tablets.js';
import { rowSize } from '../../storage/store/tablets/weights.js';
import type { LocalShard } from '../node/local-shard.js';
import { knownPlacement, type Sharding, until } from '../node/sharding.js';
import { findCandidates } from './candidates.js';
import { Copy, type CopyOwner, type Pull } from './copy.js';
import type { Asker, Batch, Head, Offer } from './questions.js';

/** So many tablets of a group are pulled at a time. */
const tabletsMax = 8;
/** The log tells of a fetch after so many bytes, or so many milliseconds. */
const progress = { bytes: 32e6, millis: 5000 };
/** A prefetch pauses at most so many milliseconds for a split. */
const restMillisMax = 1000;

/** One fetch. */
export class Fetch implements CopyOwner {
  readonly group: string;
  /** The size of the rows that have arrived. */
  bytes = 0;
  isUrgent = false;
  /** The catch-up that runs. */
  #running: { readonly asker: Asker; readonly onStep: (bytes: number) => void } | undefined;
  /** The progress that was last logged. */
  #told: { readonly bytes: number; readonly at: number };
  /** By shard, the best first. */
  readonly #copies = new Map<number, Copy[]>();
  /** Its steps run one after the other. */
  readonly #steps = new Semaphore(1);
  /** The splits for which it has last paused, and until when it may. */
  #rest = { children: '', end: 0 };

  constructor(
    private readonly sharding: Sharding,
    private readonly shard: LocalShard,
  ) {
    this.group = shard.group;
    this.#told = { bytes: 0, at: sharding.host.runtime.now() };
  }

  /**
   * Brings its copies up to a donor's snapshot, and resolves with them. After a rejection it can resume from another
   * snapshot.
   */
  catchUp(asker: Asker, offer: Offer, onStep: (bytes: number) => void): Promise<TabletData[]> {
    return this.#steps.run(async () => {
      this.#running = { asker, onStep };
      const permits = new Semaphore(tabletsMax);
      const fail = (error: Error): void => asker.fail(error);
      await this.#prepare(offer).catch(fail);
      await Promise.all(offer.heads.map((head) => permits.run(() => this.#reach(asker, offer, head).catch(fail))));
      if (!offer.heads.every((head) => this.#copies.get(head.shard)?.[0]?.canReach(head)))
        fail(new Error('a store has failed under rows that had arrived'));
      if (asker.failure) throw asker.failure;
      return offer.heads.map(({ shard }) => must(this.#copies.get(shard)?.[0], 'the copy of a shard').data);
    });
  }

  advance(bytes: number): void {
    const { asker, onStep } = must(this.#running, 'a catch-up');
    this.sharding.host.life.departure.noteProgress();
    if (!asker.failure) onStep(bytes);
    if (asker.failure) throw asker.failure;
  }

  inTurn<Result>(job: () => Promise<Result>): Promise<Result> {
    const permits = this.sharding.host.shards.tablets.fetchRoom.permits[this.isUrgent ? 'urgent' : 'prefetch'];
    const run = (): Promise<Result> => {
      this.advance(0);
      return job();
    };
    return permits.run(run, must(this.#running, 'a catch-up').asker.signal);
  }

  /** Writes the copies' buffered changes to disk. */
  settle(): Promise<void> {
    return this.#steps.run(async () => {
      for (const [copy] of this.#copies.values()) await copy?.settle();
    });
  }

  close(): void {
    void this.#steps.run(async () => this.#keep([]));
  }

  /** Drops the copies of all other shards. */
  #keep(heads: readonly Head[]): void {
    const kept = new Set(heads.map(({ shard }) => shard));
    for (const [shard, copies] of this.#copies) {
      if (kept.has(shard)) continue;
      for (const copy of copies) copy.close();
      this.#copies.delete(shard);
    }
  }

  async #prepare({ heads }: Offer): Promise<void> {
    const isFirst = this.#copies.size === 0;
    this.#keep(heads);
    for (const { shard } of heads) if (!this.#copies.has(shard)) this.#copies.set(shard, []);
    if (!isFirst) return;
    await findCandidates(this.sharding, this.shard, (shard, data, source) => {
      this.#copies.get(shard)?.push(Object.assign(this.#copyOf(data), { source }));
    });
  }

  #copyOf(data: TabletData): Copy {
    return new Copy(this.sharding.host, this, data);
  }

  async #reach(asker: Asker, offer: Offer, head: Head): Promise<void> {
    if (asker.failure) return;
    const copies = this.#copies.get(head.shard) as Copy[];
    while (copies[0] && !(await this.#follow(asker, offer, head, copies[0]))) copies.shift()?.close();
    for (const other of copies.splice(1)) other.close();
    const copy = (copies[0] ??= await this.#fill(asker, offer, head, (since) => this.#pull(asker, offer, head, since)));
    copy.source = offer.source;
  }

  async #follow(asker: Asker, offer: Offer, head: Head, copy: Copy): Promise<boolean> {
    if (!copy.canReach(head)) return false;
    const isPast = copy.source !== undefined && offer.pasts.includes(copy.source);
    if (isPast && copy.data.version === head.version) return true;
    return copy.follow(head, (since) => this.#pull(asker, offer, head, since, isPast));
  }

  async #fill(asker: Asker, { ticket }: Offer, head: Head, pull: Pull): Promise<Copy> {
    if (asker.failure) throw asker.failure;
    const copy = this.#copyOf(emptyTablet());
    try {
      if (head.version === 0 || (await copy.fill(head, pull))) return copy;
      await asker.ask(ticket, { kind: 'doubt', shard: head.shard });
      throw new Error(`the rows of shard ${head.shard} differ from those of ${asker.donor}`);
    } catch (error) {
      copy.close();
      throw error;
    }
  }

  #count({ changes }: Batch, heads: readonly Head[]): void {
    const { host, placement } = this.sharding;
    const at = host.runtime.now();
    const arrived = changes.reduce((sum, [key, [value]]) => sum + rowSize(key, value), 0);
    this.bytes += arrived;
    this.advance(arrived);
    if (this.bytes < this.#told.bytes + progress.bytes && at < this.#told.at + progress.millis) return;
    this.#told = { bytes: this.bytes, at };
    const all = heads.reduce((sum, { bytes }) => sum + bytes, 0);
    const share = `${(this.bytes / 1e6).toFixed(1)} of about ${(all / 1e6).toFixed(1)} MB`;
    placement.log.info(`${share} of '${this.group}' have arrived`);
  }

  /**
   * True while a prefetch pauses for a split. Calls wait for the new group, so its syncs must not queue behind background
   * work.
   */
  #restsFor(asker: Asker): boolean {
    const { sharding } = this;
    const slots = knownPlacement(sharding)?.slots ?? [];
    const children = slots.flatMap(({ isGathering }, first) => (isGathering ? first : [])).join();
    if (children === '' || this.isUrgent || asker.failure) return false;
    const now = sharding.host.runtime.now();
    if (children !== this.#rest.children) this.#rest = { children, end: now + restMillisMax };
    if (now >= this.#rest.end) return false;
    sharding.wake(this.#rest.end - now);
    return true;
  }

  async *#pull(
    asker: Asker,
    { ticket, heads }: Offer,
    { shard }: Head,
    since: number | null,
    isPast = false,
  ): AsyncIterable<Batch> {
    let batch = await asker.ask<Batch | null>(ticket, { kind: 'begin', shard, since, isPast });
    while (batch) {
      this.#count(batch, heads);
      if (this.#restsFor(asker)) await until(this.sharding, () => !this.#restsFor(asker));
      yield batch;
      batch = batch.summary ? null : await asker.ask<Batch>(ticket, { kind: 'more', shard });
    }
  }
}
