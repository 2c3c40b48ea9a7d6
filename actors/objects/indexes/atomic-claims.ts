/**
 * Claims the values of a run in a transaction, when its method has returned (rule UQ4). The index shows none of the
 * transaction's changes. So a value's lock keeps the earlier claimants as intents, and each rival is read through the transaction.
 * A taken value fails only the root, whose last visit makes the object claim again (rule UQ9).
 */
import { type Packed, sizeOf } from '../../storage/codec/packed.js';
import { isDeparture, type ShardClient } from '../client/shard-client.js';
import { assert, must } from '../model/assert.js';
import { CallFailed } from '../model/errors.js';
import { failedTag, positionsIn } from '../model/listing.js';
import { NotUnique } from '../model/not-unique.js';
import { addressOf, chainOf, contestOf } from '../model/origin.js';
import type { LockedObject } from '../replica/records/transactions.js';
import type { Claims } from '../run/loose-ends.js';
import type { Run } from '../run/run.js';
import type { AtomicCalls } from '../transactions/atomic-calls.js';
import type { IndexSet } from './index-set.js';
import { ownersOf, type InForce, patienceOf } from './unique-lookup.js';
import { lockKeyOf, shownAt, unlessThrown, type Value, valuesIn } from './unique-values.js';

/** The claims of one run. */
export class AtomicClaims implements Claims {
  /** By position: the tip of the value's lock after this run's claim. */
  readonly #tips = new Map<string, string | undefined>();
  #had: readonly string[] | undefined;

  constructor(
    private readonly run: Run,
    private readonly calls: AtomicCalls,
    private readonly indexer: InForce,
    private readonly set: IndexSet,
  ) {}

  /** True if the run may have values to claim. */
  get isDue(): boolean {
    const data = this.#state();
    return this.#isOutdated || (data !== undefined && (!this.#knows(data) || this.#dueIn(data).length > 0));
  }

  /** Comes a step nearer to the end of `isDue`. Rejects if the run must fail. */
  async claim(): Promise<void> {
    const { run, indexer, set } = this;
    const { type, metrics } = indexer.runtime;
    if (this.#isOutdated) this.calls.giveWay({ why: 'unlocked' });
    const data = this.#state();
    if (data === undefined) return;
    type.checkSize(run.key, 'the state', sizeOf(data), type.bytesMax, 'spread it over more keys');
    if (!this.#knows(data)) await Promise.all([data, run.copy.storedBefore].map((each) => set.learn(run.key, each)));
    const due = this.#matters && this.#knows(data) ? this.#dueIn(data) : [];
    if (due.length === 0) return;
    const count = metrics.claim(run.method, run.origin.trace);
    const isPatient = patienceOf(indexer, type.limits.timeLimit / 2);
    try {
      await Promise.all(due.map((value) => this.#claim(value, isPatient)));
      count();
    } catch (error) {
      count(error);
      // the term is about to end, and the next one begins afresh
      if (error instanceof CallFailed && isDeparture(error)) await new Promise(() => undefined);
      if (this.#matters) throw error;
    }
  }

  /** The executor repeats a run that has begun with other indexes. */
  get #matters(): boolean {
    return this.run.isOpen && this.indexer.refresh() === this.set;
  }

  /** Stands for the unique indexes. */
  get #stamps(): string {
    return this.set.unique.map(({ stamp }) => stamp).join();
  }

  /** True if it is to judge values that the object has claimed by other indexes. */
  get #isOutdated(): boolean {
    return this.run.isOpen && (contestOf(this.run.origin) ?? this.#stamps) !== this.#stamps;
  }

  #knows(data: Packed): boolean {
    return [data, this.run.copy.storedBefore].every(
      (each) => this.set.remotePositionsOf(this.run.key, each) !== undefined,
    );
  }

  /** The values of a state that are new, or that one of the run's calls has claimed meanwhile. A judge takes all claimed ones. */
  #dueIn(data: Packed): Value[] {
    const { run, set } = this;
    const values = valuesIn(set, set.listingOf(run.key, data));
    if (values.length > 0) this.#had ??= positionsIn(set.listingOf(run.key, run.copy.storedBefore));
    return values.filter((value) => {
      const touch = this.#touchOf(value);
      if (this.#tips.has(value.position)) return touch?.tip !== this.#tips.get(value.position);
      if (contestOf(run.origin) !== undefined) return this.calls.hasChanged(this.#addressOf(value));
      return !this.#had?.includes(value.position) || touch?.tip !== touch?.base;
    });
  }

  /** What the object would have stored, if the run committed now. */
  #state(): Packed | undefined {
    const { copy } = this.run;
    return this.#matters ? unlessThrown(() => (copy.leavesObject ? copy.encode() : undefined)) : undefined;
  }

  async #claim(value: Value, isPatient: () => boolean): Promise<void> {
    const { run, calls, indexer } = this;
    const { index, position } = value;
    const claim = { kind: 'claim', key: run.key, position } as const;
    const lockKey = lockKeyOf(value);
    const earlier = await calls.claimantsBefore(this.#clientOf(lockKey), lockKey, claim);
    this.#tips.set(position, this.#touchOf(value)?.tip);
    assert(this.#touchOf(value) !== undefined, 'a value is looked up only under its lock');
    const { keys, hasMore, isComplete } = await ownersOf(indexer.runtime, value, isPatient);
    let isTaken = hasMore;
    for (const rival of new Set([...keys, ...earlier])) isTaken ||= await this.#keeps(rival, value);
    if (isTaken && !calls.defersClaims) throw new NotUnique(index.name, shownAt(position));
    if (isTaken) calls.defer(this.#stamps);
    if (run.isOpen) run.copy.add({ ...claim, stamp: isComplete ? index.stamp : undefined });
  }

  async #keeps(rival: string, { index, position }: Value): Promise<boolean> {
    const { run, calls, set } = this;
    const { runtime } = this.indexer;
    if (rival === run.key) return false;
    // an ordinary caller commits later, if at all
    if (!calls.canLock(runtime.type, rival)) return true;
    // a caller within the transaction may yet drop the value, and is checked when it returns
    if (chainOf(run.origin).some(([caller]) => caller === addressOf(runtime.type.name, rival))) return false;
    const [data] = await calls.stateOf(this.#clientOf(rival), rival, 'read-rival');
    const listing = set.listingOf(rival, data, await set.insist(rival, data, () => this.#matters));
    return positionsIn(listing).some((each) => each === position || each === failedTag + index.start);
  }

  #touchOf(value: Value): LockedObject | undefined {
    const { touched } = this.calls;
    return touched.size > 0 ? touched.get(this.#addressOf(value)) : undefined;
  }

  #addressOf(value: Value): string {
    return addressOf(this.indexer.runtime.type.name, lockKeyOf(value));
  }

  #clientOf(key: string): ShardClient {
    return must(
      this.indexer.runtime.clientAt({ kind: this.indexer.runtime.type.name, key }),
      'a coordinator has spawned its own objects',
    );
  }
}
