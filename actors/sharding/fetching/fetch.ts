/** The borrower's side, for one group: a *fetch* has its copies, from the first loan until a member has them. */
import { must } from '../../../lib/assert.js';
import type { TabletData } from '../../store/tablet-types.js';
import { emptyTablet } from '../../store/tablets/tablets.js';
import { rowSize } from '../../store/tablets/weights.js';
import type { LocalShard, Sharding } from '../node/sharding.js';
import { findCandidates } from './candidates.js';
import { Copy, type Pull, type Room, smallBytes } from './copy.js';
import { Gate } from './gate.js';
import type { Asker, Batch, Head, Offer } from './questions.js';

/** So many tablets of a group are pulled at a time. */
const tabletsMax = 8;
/** While its group waits, a copy may grow by so many bytes although others have taken all room. */
const overdraftBytes = 4 * 1024 * 1024;
/** The log tells of a fetch after each so many bytes. */
const progressBytes = 32e6;

/** What all fetches of some sharded actors share. */
export interface Bounds {
  readonly room: Room;
  /** For the pulls of whole large tablets. */
  readonly bulk: Gate;
}

/** One fetch. */
export class Fetch {
  /** The size of the rows that have arrived. */
  bytes = 0;
  /** True while the group's writes wait for it. It then waits for no other fetch. */
  isUrgent = false;
  /** By shard, the best first. */
  readonly #copies = new Map<number, Copy[]>();
  /** Its steps run one after the other. */
  readonly #steps = new Gate(1);

  constructor(
    private readonly sharding: Sharding,
    private readonly shard: LocalShard,
    private readonly bounds: Bounds,
  ) {}

  /** Brings its copies to the heads of a loan, and resolves with them. After a rejection another loan can go on. */
  catchUp(asker: Asker, offer: Offer): Promise<TabletData[]> {
    return this.#steps.pass(async () => {
      const gate = new Gate(tabletsMax);
      const fail = (error: Error): void => asker.fail(error);
      await this.#prepare(offer).catch(fail);
      await Promise.all(offer.heads.map((head) => gate.pass(() => this.#reach(asker, offer, head).catch(fail))));
      if (!offer.heads.every((head) => this.#copies.get(head.shard)?.[0]?.canReach(head)))
        fail(new Error('a store has failed under rows that had arrived'));
      if (asker.failure) throw asker.failure;
      return offer.heads.map(({ shard }) => must(this.#copies.get(shard)?.[0], 'the copy of a shard').data);
    });
  }

  /** See `Copy.settle`. */
  settle(): Promise<void> {
    return this.#steps.pass(async () => {
      for (const [copy] of this.#copies.values()) await copy?.settle();
    });
  }

  close(): void {
    void this.#steps.pass(async () => this.#keep([]));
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
    return new Copy(this.sharding.host, this.bounds.room, data);
  }

  async #reach(asker: Asker, offer: Offer, head: Head): Promise<void> {
    if (asker.failure) return;
    const copies = this.#copies.get(head.shard) as Copy[];
    while (copies[0] && !(await this.#follow(asker, offer, head, copies[0]))) copies.shift()?.close();
    for (const other of copies.splice(1)) other.close();
    const fill = (): Promise<Copy> => this.#fill(asker, offer, head, (since) => this.#pull(asker, offer, head, since));
    const copy = (copies[0] ??= await (this.isUrgent || head.bytes < smallBytes
      ? fill()
      : this.bounds.bulk.pass(fill)));
    copy.source = offer.source;
  }

  async #follow(asker: Asker, offer: Offer, head: Head, copy: Copy): Promise<boolean> {
    if (!copy.canReach(head)) return false;
    const isPast = copy.source !== undefined && offer.pasts.includes(copy.source);
    if (isPast && copy.data.version === head.version) return true;
    return copy.follow(
      head,
      (since) => this.#pull(asker, offer, head, since, isPast),
      this.isUrgent ? overdraftBytes : 0,
    );
  }

  async #fill(asker: Asker, { ticket }: Offer, head: Head, pull: Pull): Promise<Copy> {
    if (asker.failure) throw asker.failure;
    const copy = this.#copyOf(emptyTablet());
    try {
      if (head.version === 0 || (await copy.fill(this.shard.group, head, pull))) return copy;
      await asker.ask(ticket, { kind: 'doubt', shard: head.shard });
      throw new Error(`the rows of shard ${head.shard} differ from those of ${asker.donor}`);
    } catch (error) {
      copy.close();
      throw error;
    }
  }

  #count({ changes }: Batch, heads: readonly Head[]): void {
    const { host, placement } = this.sharding;
    const step = Math.floor(this.bytes / progressBytes);
    for (const [key, [value]] of changes) this.bytes += rowSize(key, value);
    host.transferSteps += 1;
    if (Math.floor(this.bytes / progressBytes) === step) return;
    const all = Math.ceil(heads.reduce((sum, { bytes }) => sum + bytes, 0) / 1e6);
    placement.log.info(`${Math.floor(this.bytes / 1e6)} of about ${all} MB of '${this.shard.group}' have arrived`);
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
      yield batch;
      batch = batch.summary ? null : await asker.ask<Batch>(ticket, { kind: 'more', shard });
    }
  }
}
