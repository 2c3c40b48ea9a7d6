/**
 * State transfer of one group's stored rows to this node: see docs/internals/store/transfers.md. A *prefetch* pulls them
 * from a *donor* in rounds, like the pre-copy of a live migration. The member joins afterwards, so the group's writes
 * wait only for what was written since.
 *
 * Invariant: while a donor exists, a member is in its group without the rows only if few are left to fetch: see pace.ts.
 */
import { Backoff } from '../../../lib/backoff.js';
import type { NodeId } from '../../../lib/ids.js';
import { isCurrent, isJoined } from '../../../lib/member-phase.js';
import { beginRefetch } from '../../groups/member/lifecycle/lifecycle.js';
import type { Borrowing, Descent, RowLoan, RowTransfers } from '../../storage/store/row-transfers.js';
import type { TabletData } from '../../storage/store/tablet-types.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import type { LocalShard } from '../node/local-shard.js';
import { knownPlacement, type Sharding, until } from '../node/sharding.js';
import { activeHosts } from '../placement/state.js';
import type { ShardState } from '../shard/state.js';
import { donorsOf, needsRows } from './donors.js';
import { Fetch } from './fetch.js';
import { lendRows } from './lender.js';
import { Loan } from './loan.js';
import { Pace } from './pace.js';
import { Asker, type Offer, postBrake } from './questions.js';

/**
 * The backoff after this node's disk has failed, or the writes have outrun its fetch. It doubles, since each try may fail
 * the whole store, or slow the group.
 */
const backOffMillis = { first: 5000, most: 300_000 };
/** The pause after a donor has failed, and the failures after which the log warns. */
const donorPauseMillis = 1000;
const quietFailures = 10;
/** During a split the parent would send its child's rows too. A prefetch waits up to so long for the split to end. */
const partingMillisMax = 3000;
const outrun = 'its writes outrun this node; write less, or use a faster link or disk';

/** Sets up the transfers of rows, on the hosts of durable objects. No other actors have rows. */
export function transferRows(sharding: Sharding): void {
  const { settings, shards, rounds } = sharding;
  if (!settings.layer || !settings.isDurable || !settings.isHost) return;
  for (const shard of shards) shard.rows = new Transfers(sharding, shard);
  const review = (): void => sharding.heads.forEach(({ rows }) => rows?.review());
  rounds.subscribe({ next: review, complete: review });
  lendRows(sharding);
}

class Transfers implements RowTransfers {
  #fetch: Fetch | undefined;
  /** The pull that runs, or whose rows have arrived and wait for the rest of the group's state. */
  #pull: { readonly asker: Asker; readonly isOver: () => boolean } | undefined;
  /** The fetches whose rows wait in the member's mailbox. They are released if the member ends first. */
  readonly #taken = new Set<Fetch>();
  #prefetching: Promise<boolean> | undefined;
  /** Releases the donor's snapshot of the last round. Until then the donor keeps all later changes, for the next round. */
  #returnLoan: (() => void) | undefined;
  /** The donor of an aborted join, which is used until it fails. The placement may not list it as a holder yet. */
  #chosen: NodeId | undefined;
  /** When the prefetch began to wait for the current split. */
  #partingSince: number | undefined;
  #pace = new Pace();
  readonly #backoff = new Backoff(backOffMillis.first, backOffMillis.most);

  constructor(
    private readonly sharding: Sharding,
    private readonly shard: LocalShard,
  ) {}

  lend(state: ShardState, joiner: NodeId, descent: Descent): RowLoan {
    return new Loan(this.sharding.host, this.shard, state, joiner, descent);
  }

  prefetch(): Promise<boolean> | undefined {
    if (this.#donors()?.length !== 0) this.#prefetching ??= Promise.resolve().then(() => this.#prefetch());
    return this.#prefetching;
  }

  borrow(donor: NodeId, offer: Offer, isOver: () => boolean, onFailure: (error: DiskFailed) => void): Borrowing {
    const { placement } = this.sharding;
    const { asker, fetch } = this.#begin(donor, isOver);
    const before = fetch.bytes;
    fetch.isUrgent = true;
    let tablets: TabletData[] | undefined;
    void fetch
      .catchUp(
        asker,
        offer,
        this.#watchJoin(asker, offer, () => tablets !== undefined),
      )
      .then(
        (copies) => void (tablets = copies),
        (error: unknown) => void (error instanceof DiskFailed && !isOver() && onFailure(error)),
      )
      // a donor that has gone is not told, and the next view names another
      .then(() => asker.close(offer));
    const take: Borrowing['take'] = () => {
      if (!tablets || this.#pull?.asker !== asker) return undefined;
      this.#forgetFetch();
      this.#pull = undefined;
      const what = `${before} bytes of rows before it joined, and ${fetch.bytes - before} since`;
      placement.log.info(`this replica of '${this.shard.group}' has fetched ${what}`);
      this.#taken.add(fetch);
      this.#backoff.reset();
      return { tablets, release: () => this.#release(fetch) };
    };
    return { take };
  }

  review(): void {
    const { member } = this.shard;
    if (!member) for (const fetch of this.#taken) this.#release(fetch);
    if (this.#pull?.isOver()) this.#cancel();
    if (this.#fetch && !this.#pull && !needsRows(this.sharding, this.shard)) this.#forgetFetch()?.close();
  }

  #forgetFetch(): Fetch | undefined {
    const fetch = this.#fetch;
    this.#fetch = undefined;
    this.#chosen = undefined;
    this.#pace = new Pace();
    return fetch;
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
    this.#fetch ??= new Fetch(this.sharding, this.shard);
    return { asker, fetch: this.#fetch };
  }

  /** Returns the progress callback of a join. If much is left to fetch, the member leaves, and a prefetch continues. */
  #watchJoin(asker: Asker, { ticket }: Offer, isComplete: () => boolean): (bytes: number) => void {
    const { sharding, shard } = this;
    const { runtime } = sharding.host;
    const since = runtime.now();
    let moved = 0;
    let isAsking = false;
    // a resuming group must not be left with one disk, so the donor is asked whether it has a second replica
    const askDonor = async (): Promise<void> => {
      isAsking = true;
      const isSpare = await asker.ask<boolean>(ticket, { kind: 'spare' }).catch(() => false);
      isAsking = false;
      // the donor may count on a joiner that has all rows
      if (isSpare && !isComplete()) this.#giveUpJoin(asker);
    };
    return (bytes) => {
      moved += bytes;
      if (!this.#pace.isOverdue(moved, runtime.now() - since)) return;
      if (donorsOf(sharding, shard)?.length) this.#giveUpJoin(asker);
      else if (!isAsking) void askDonor();
    };
  }

  #giveUpJoin({ donor, failure }: Asker): void {
    const { sharding, shard } = this;
    const { member, group } = shard;
    if (failure || !member || !isJoined(member) || !isCurrent(member)) return;
    if (!donorsOf(sharding, shard, donor)?.length) return;
    sharding.placement.log.info(`this replica of '${group}' lacks many rows, and joins again when it has them`);
    this.#chosen = donor;
    this.#pace.setBack();
    beginRefetch(member);
    this.#cancel();
  }

  #isPrefetchWanted(): boolean {
    const { member } = this.shard;
    return needsRows(this.sharding, this.shard) && !(member && isJoined(member));
  }

  /** How much longer the next round waits for the end of a split. */
  #partingMillis(): number {
    const now = this.sharding.host.runtime.now();
    const { recorded } = knownPlacement(this.sharding)?.slots[this.shard.number] ?? {};
    this.#partingSince = recorded?.isParting && this.#donors()?.length ? (this.#partingSince ?? now) : undefined;
    return this.#partingSince === undefined ? 0 : Math.floor(this.#partingSince + partingMillisMax - now);
  }

  #donors(): NodeId[] | undefined {
    return donorsOf(this.sharding, this.shard, this.#chosen);
  }

  /** Fetches in rounds, and retries without limit. Resolves with true when a member may join, or false if none is wanted. */
  async #prefetch(): Promise<boolean> {
    let donor: NodeId | undefined;
    try {
      for (let failures = 0; this.#isPrefetchWanted();) {
        const donors = this.#donors();
        // only the last donor is sure to know what has changed since
        if (!donors?.some((each) => each === donor)) donor = donors?.[(this.shard.number + failures) % donors.length];
        try {
          if (!donors) await this.#pause(Infinity, () => !this.#donors());
          else if (donor === undefined) return true;
          else if (this.#makesWay()) await this.#standBack();
          else if (this.#partingMillis() > 0) await this.#pause(this.#partingMillis(), () => this.#partingMillis() > 0);
          else if (await this.#round(donor)) return true;
        } catch (error) {
          failures += 1;
          await this.#recover(donor as NodeId, error, failures);
          donor = undefined;
        }
      }
      return false;
    } finally {
      this.#keepLoan(undefined);
      this.#prefetching = undefined;
      this.#partingSince = undefined;
    }
  }

  /**
   * True if the writes outrun this node, and a spare host could take its place. Without one it goes on, and joins at a
   * lull.
   */
  #makesWay(): boolean {
    if (!this.#pace.isOutrun) return false;
    this.#note('warn', outrun);
    const state = knownPlacement(this.sharding);
    return state?.terms !== undefined && activeHosts(state).length > state.terms.replicas;
  }

  /** Waits after a failed round. */
  #recover(donor: NodeId, error: unknown, failures: number): Promise<void> {
    const { sharding, shard } = this;
    sharding.placement.log.info(`the rows of '${shard.group}' have not come from ${donor}: ${String(error)}`);
    if (error instanceof DiskFailed) {
      this.#note('error', error.message);
      return this.#standBack();
    }
    this.#forgetDonor();
    if (failures >= quietFailures) this.#note('warn', String(error));
    return this.#pause(donorPauseMillis, () => this.#donors()?.includes(donor) === true);
  }

  #forgetDonor(): void {
    this.#chosen = undefined;
    this.#pace = new Pace();
    this.#keepLoan(undefined);
  }

  /** Backs off, since this node cannot take the rows now. The placement prefers other hosts meanwhile. */
  #standBack(): Promise<void> {
    const { sharding, shard } = this;
    const millis = this.#backoff.next();
    this.#forgetDonor();
    shard.failures.backOffUntil(sharding.host.runtime.now() + millis);
    sharding.wake();
    // the next try opens the stores of old logs again
    if (!this.#pull) this.#forgetFetch()?.close();
    return this.#pause(millis, () => this.#donors()?.length !== 0);
  }

  #note(level: 'warn' | 'error', why: string): void {
    const { group } = this.shard;
    this.sharding.host.notes.note(level, `prefetch ${level}`, `this node cannot take '${group}' yet: ${why}`, {
      group,
    });
  }

  #pause(millis: number, isNeeded: () => boolean): Promise<void> {
    const { sharding } = this;
    const end = sharding.host.runtime.now() + millis;
    const isOver = (): boolean => {
      const left = end - sharding.host.runtime.now();
      if (left <= 0 || !isNeeded() || !this.#isPrefetchWanted()) return true;
      sharding.wake(left);
      return false;
    };
    return until(sharding, isOver).catch(() => undefined);
  }

  #keepLoan(giveBack: (() => void) | undefined): void {
    this.#returnLoan?.();
    this.#returnLoan = giveBack;
  }

  /** One round of a prefetch. Resolves with true if so little is left that the member may join. */
  async #round(donor: NodeId): Promise<boolean> {
    const { host, settings } = this.sharding;
    const { incarnation, runtime } = host;
    const isOver = (): boolean =>
      host.incarnation !== incarnation || !this.#isPrefetchWanted() || !this.#donors()?.includes(donor);
    const { asker, fetch } = this.#begin(donor, isOver);
    const before = fetch.bytes;
    const since = runtime.now();
    fetch.isUrgent = false;
    try {
      const offer = await asker.ask<Offer | null>(settings.name, this.shard.group);
      if (!offer) return true;
      this.#keepLoan(() => asker.close(offer));
      await fetch.catchUp(asker, offer, () => this.#brake());
      if (this.#pace.endsWith(fetch.bytes - before, runtime.now() - since)) return !isOver();
      await fetch.settle();
      return false;
    } finally {
      if (this.#pull?.asker === asker) this.#pull = undefined;
    }
  }

  /** Asks for a throttle on the group's commits if one is due. It goes to all holders, since any may be the coordinator. */
  #brake(): void {
    const { host, settings } = this.sharding;
    const { group } = this.shard;
    const millis = this.#pace.takeBrake(host.runtime.now());
    if (millis === 0) return;
    for (const holder of donorsOf(this.sharding, this.shard) ?? [])
      postBrake(host, holder, settings.name, { group, millis });
  }
}
