/**
 * The rows that one group of shards takes in at this node: see docs/internals/store/transfers.md. A *prefetch* pulls them
 * before the member joins, so the group waits only for what was written since.
 */
import type { NodeId } from '../../../lib/ids.js';
import { isJoined, isSettled } from '../../../lib/member/phase.js';
import type { Borrowing, Descent, RowLoan, RowTransfers } from '../../store/row-transfers.js';
import type { TabletData } from '../../store/tablet-types.js';
import { DiskFailed } from '../../types/disk-failed.js';
import { slotFor } from '../node/hurrying.js';
import { knownPlacement, type LocalShard, type Sharding } from '../node/sharding.js';
import { isAssigned } from '../placement/state.js';
import type { ShardState } from '../shard/state.js';
import { type Bounds, Fetch } from './fetch.js';
import { Gate } from './gate.js';
import { lendRows } from './lender.js';
import { Loan } from './loan.js';
import { Asker, isPresent, type Offer } from './questions.js';

/** A prefetch ends after a round with fewer bytes, one that has not halved them, or so many rounds. */
const restBytes = 256 * 1024;
const roundsMax = 6;
/** The pause after this node's own disk has failed a prefetch. It doubles, since each try may fail the whole store. */
const diskPauseMillis = { first: 5000, most: 300_000 };
/** The pause after a donor has failed, and how often a pause looks whether it is still needed. */
const donorPauseMillis = 1000;
const pollMillis = 100;
/** So many large tablets are pulled whole at a time. */
const bulkMax = 2;
/** The copies take up to half of the cache's bound beside it, and may always take this much. */
const roomBytesMin = 8 * 1024 * 1024;

/** Lets the groups of these actors lend and fetch rows, if they can have any. */
export function transferRows(sharding: Sharding): void {
  const { host, settings, shards, rounds } = sharding;
  if (!settings.layer || !settings.isDurable || !settings.isHost) return;
  const bounds = { room: { bytes: Math.max(roomBytesMin, host.tablets.bytesMax / 2) }, bulk: new Gate(bulkMax) };
  const all = shards.map((shard) => (shard.rows = new Transfers(sharding, shard, bounds)));
  const review = (): void => all.forEach((transfers) => transfers.review());
  rounds.subscribe({ next: review, complete: review });
  lendRows(sharding);
}

class Transfers implements RowTransfers {
  #fetch: Fetch | undefined;
  /** The pull that runs, or whose copies wait for the rest of their state. */
  #pull: { readonly asker: Asker; readonly isOver: () => boolean } | undefined;
  /** The fetches whose copies are in the member's mailbox. Its end empties that. */
  readonly #taken = new Set<Fetch>();
  #prefetching: Promise<void> | undefined;
  #diskPauseMillis = diskPauseMillis.first;

  constructor(
    private readonly sharding: Sharding,
    private readonly shard: LocalShard,
    private readonly bounds: Bounds,
  ) {}

  lend(state: ShardState, joiner: NodeId, descent: Descent): RowLoan {
    return new Loan(this.sharding.host, this.shard.number, state, joiner, descent);
  }

  prefetch(): Promise<void> | undefined {
    if (this.#prefetching || this.#donors().length === 0) return this.#prefetching;
    this.#prefetching = this.#prefetch().finally(() => (this.#prefetching = undefined));
    return this.#prefetching;
  }

  borrow(donor: NodeId, offer: Offer, isOver: () => boolean, onFailure: (error: DiskFailed) => void): Borrowing {
    const { placement } = this.sharding;
    const { asker, fetch } = this.#begin(donor, isOver);
    const before = fetch.bytes;
    fetch.isUrgent = true;
    let tablets: TabletData[] | undefined;
    void fetch
      .catchUp(asker, offer)
      .then(
        (copies) => void (tablets = copies),
        (error: unknown) => void (error instanceof DiskFailed && !isOver() && onFailure(error)),
      )
      // a donor that is gone gets no word, and the next view names another
      .then(() => asker.close(offer));
    const take: Borrowing['take'] = () => {
      if (!tablets || this.#pull?.asker !== asker) return undefined;
      this.#fetch = undefined;
      this.#pull = undefined;
      const what = `${before} bytes of rows before it joined, and ${fetch.bytes - before} since`;
      placement.log.info(`this replica of '${this.shard.group}' has fetched ${what}`);
      this.#taken.add(fetch);
      this.#diskPauseMillis = diskPauseMillis.first;
      return { tablets, release: () => this.#release(fetch) };
    };
    return { take };
  }

  review(): void {
    const { member } = this.shard;
    if (!member) for (const fetch of this.#taken) this.#release(fetch);
    if (this.#pull?.isOver()) this.#cancel();
    if (!this.#fetch || this.#pull || (this.#isWanted() && !(member && isSettled(member)))) return;
    this.#fetch.close();
    this.#fetch = undefined;
  }

  #release(fetch: Fetch): void {
    this.#taken.delete(fetch);
    fetch.close();
  }

  #cancel(): void {
    this.#pull?.asker.fail(new Error('the rows are not wanted from that node any more'));
    this.#pull = undefined;
  }

  #begin(donor: NodeId, isOver: () => boolean): { asker: Asker; fetch: Fetch } {
    this.#cancel();
    const asker = new Asker(this.sharding.host, donor);
    this.#pull = { asker, isOver };
    this.#fetch ??= new Fetch(this.sharding, this.shard, this.bounds);
    return { asker, fetch: this.#fetch };
  }

  #isWanted(): boolean {
    const { sharding, shard } = this;
    const state = knownPlacement(sharding);
    if (sharding.end || sharding.isLeaving || !state?.slots[shard.number]) return false;
    return isAssigned(slotFor(sharding, state, shard), sharding.host.incarnation.id);
  }

  /** The nodes that a prefetch can ask now. The members of a child that gathers have its rows already. */
  #donors(): NodeId[] {
    const { host } = this.sharding;
    const { member, number } = this.shard;
    const slot = knownPlacement(this.sharding)?.slots[number];
    if (!slot || slot.isGathering || !host.switching.isDone || !this.#isWanted() || (member && isJoined(member)))
      return [];
    return (slot.holders as NodeId[]).filter((node) => node !== host.incarnation.id && isPresent(host, node));
  }

  /** Never rejects: the member fetches what is left as it joins. */
  async #prefetch(): Promise<void> {
    const { number, group } = this.shard;
    const { placement } = this.sharding;
    let turn = number;
    let before = Infinity;
    for (let round = 0; round < roundsMax; round++) {
      const donors = this.#donors();
      const donor = donors[turn % donors.length];
      if (donor === undefined) return;
      try {
        const bytes = await this.#round(donor);
        if (bytes < restBytes || bytes > before / 2) return;
        before = bytes;
      } catch (error) {
        placement.log.info(`the rows of '${group}' have not come from ${donor}: ${String(error)}`);
        turn += 1;
        if (!(error instanceof DiskFailed)) {
          await this.#pause(donorPauseMillis, () => this.#donors().includes(donor));
          continue;
        }
        // a join would fail too, and stop the group meanwhile
        await this.#avoid(error);
        round = 0;
        before = Infinity;
      }
    }
  }

  /** Asks the placement to prefer other hosts for a while. Resolves after that, or once there is nothing to fetch. */
  #avoid({ message }: DiskFailed): Promise<void> {
    const { host } = this.sharding;
    const { group } = this.shard;
    const millis = this.#diskPauseMillis;
    host.notes.note('error', 'prefetch', `this node cannot take '${group}' yet: ${message}`, { group });
    this.#diskPauseMillis = Math.min(2 * millis, diskPauseMillis.most);
    this.shard.avoidedUntil = host.runtime.now() + millis;
    this.sharding.wake();
    return this.#pause(millis, () => this.#donors().length > 0);
  }

  async #pause(millis: number, isNeeded: () => boolean): Promise<void> {
    const { runtime } = this.sharding.host;
    const end = runtime.now() + millis;
    while (runtime.now() < end && isNeeded())
      await new Promise<void>((resolve) => runtime.after(pollMillis, resolve, 'background'));
  }

  /** Resolves with the bytes that it has moved. */
  async #round(donor: NodeId): Promise<number> {
    const { host, settings } = this.sharding;
    const { incarnation } = host;
    const isOver = (): boolean => host.incarnation !== incarnation || !this.#donors().includes(donor);
    const { asker, fetch } = this.#begin(donor, isOver);
    const before = fetch.bytes;
    fetch.isUrgent = false;
    try {
      const offer = await asker.ask<Offer | null>(settings.name, this.shard.group);
      if (offer) await fetch.catchUp(asker, offer).finally(() => asker.close(offer));
      if (fetch.bytes - before >= restBytes) await fetch.settle();
      return fetch.bytes - before;
    } finally {
      if (this.#pull?.asker === asker) this.#pull = undefined;
    }
  }
}
