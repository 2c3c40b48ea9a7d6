/**
 * Brings the listings of a shard's objects up to a set of indexes, in the order of their keys. That adds, changes and drops some.
 * The catalog says how far it has come, so the next term goes on there. What earlier terms have built, it compares slowly.
 *
 * Invariant: it waits for no method, since that may be waiting for the index.
 */
import { isSame, type Packed } from '../../storage/codec/packed.js';
import { Semaphore } from '../../storage/semaphore.js';
import type { Activation } from '../coordinator/activation.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Index } from '../model/index-functions.js';
import { partsIn, placesIn, positionsIn, unreadableTag } from '../model/listing.js';
import { listingIn } from '../replica/index-entries.js';
import type { Effect } from '../replica/records/shard.js';
import type { Messenger } from '../transactions/messenger.js';
import type { ShardCatalog } from './catalog.js';
import type { IndexSet } from './index-set.js';
import { type FoundLock, locksAmong, outlast } from './intents.js';
import { isUnbuilt } from './phases.js';
import { Scan } from './scan.js';

/** So many steps of one type of objects are under way in a process. */
const stepsMax = 4;
/** A process takes a step of a scrub once in so many milliseconds, for each type. */
const scrubMillis = 250;
/** A shard remembers so many keys that it has compared ahead of its scrub. */
const comparedMax = 256;

/** Lets the builds of one type take turns. */
export class Builds {
  readonly steps = new Semaphore(stepsMax);
  #bookedUntil = 0;

  /** Books a step of a scrub, and gives the milliseconds until then. */
  book(now: number): number {
    this.#bookedUntil = Math.max(now, this.#bookedUntil) + scrubMillis;
    return this.#bookedUntil - now;
  }
}

/** What a build needs of its `Indexer`. */
interface BuildOwner {
  readonly coordinator: Coordinator;
  readonly messenger: Messenger;
  readonly catalog: ShardCatalog;
  follow(activation: Activation, effects: readonly Effect[], remotePositions: string): Effect | undefined;
  suspect(index: Index): void;
}

/** An object whose listing is not what the set gives. */
interface Mismatch {
  readonly key: string;
  readonly data: Packed | undefined;
  readonly found: string;
  readonly wanted: string;
}

function isOfUnreadable({ found, wanted }: Mismatch): boolean {
  return [found, wanted].flatMap(positionsIn).some((position) => position.startsWith(unreadableTag));
}

function differsIn(index: Index, { found, wanted }: Mismatch): boolean {
  return partsIn(index, found).join() !== partsIn(index, wanted).join();
}

/** The work of one term for one set of indexes: a sample, then the walk that mends listings, then a scrub. */
export class Build {
  #earlierIntents: readonly FoundLock[] = [];
  readonly #scan: Scan;
  /** The key from which on the scrub has yet to compare, while it lasts. */
  #scrubFrom: string | undefined;
  readonly #compared = new Set<string>();

  constructor(
    private readonly indexer: BuildOwner,
    private readonly set: IndexSet,
    private readonly builds: Builds,
  ) {
    this.#scan = new Scan(indexer.coordinator, builds.steps);
    void this.#run();
  }

  /** Other code may have claimed for these, so they keep the unbuilt indexes waiting. Known before the sample. */
  get earlierIntents(): readonly FoundLock[] {
    return this.#earlierIntents;
  }

  stop(): void {
    this.#scan.stop();
  }

  get #isStopped(): boolean {
    return this.#scan.isStopped;
  }

  /** Compares an object ahead of the scrub. */
  compare({ key, stored, listing: found }: Activation): void {
    if (this.#scrubFrom === undefined || key < this.#scrubFrom || this.#compared.has(key)) return;
    if (this.#compared.size === comparedMax) this.#compared.clear();
    this.#compared.add(key);
    const wanted = this.set.listingOf(key, stored, found, found);
    if (found !== wanted) void this.#report([{ key, data: stored, found, wanted }]);
  }

  async #run(): Promise<void> {
    const { indexer, set } = this;
    const { coordinator, catalog } = indexer;
    const mayHaveIntents = coordinator.rows.locks.size + coordinator.activations.size > 0;
    const [anyKey] = coordinator.term.keys();
    const isEmpty = !mayHaveIntents && anyKey === undefined && !coordinator.rows.states?.size;
    // what an earlier set has staged must be in the rows
    if (!(await coordinator.confirmed()) || this.#isStopped) return;
    // later objects have their listings from the start, and a walk might never catch up with them
    if (isEmpty) {
      catalog.noteSample();
      if (catalog.isBuilding) catalog.completeBuild();
      return;
    }
    if (mayHaveIntents && set.unique.some((index) => this.#isUnbuilt(index)))
      this.#earlierIntents = locksAmong([indexer]).filter(({ hasIntents }) => hasIntents);
    let hasSeenAll = catalog.nextKey === '' || set.indexes.length === 0;
    await this.#scan.inTurn(async () => {
      if (await this.#sample()) hasSeenAll = true;
    });
    await outlast(this.#earlierIntents, () => !this.#isStopped);
    this.#earlierIntents = [];
    while (!this.#isStopped && catalog.isBuilding) await this.#scan.inTurn(() => this.#advance());
    if (!hasSeenAll) await this.#scrub();
  }

  /** Compares all listings, since no stamp shows a change in the code that a function calls (rule IX9). */
  async #scrub(): Promise<void> {
    const { env } = this.indexer.coordinator;
    this.#scan.rewind();
    this.#scrubFrom = '';
    while (!this.#isStopped && this.#scrubFrom !== undefined) {
      const from = this.#scrubFrom;
      await this.#scan.pause(this.builds.book(env.elapsed()));
      await this.#scan.inTurn(async () => {
        this.#scrubFrom = (await this.#compareFrom(from)).next;
      });
    }
    this.#compared.clear();
  }

  /** Compares the first few objects. True if the shard has no others. */
  async #sample(): Promise<boolean> {
    const { keys, isAll } = await this.#scan.sample();
    await this.#report(await this.#mismatchesAmong(keys));
    if (!this.#isStopped) this.indexer.catalog.noteSample();
    return isAll;
  }

  /**
   * Warns of mismatches that the catalog does not explain. Another build then takes the place of this one. An object that
   * has become unreadable, or readable again, says nothing of the functions: only its own listing is mended.
   */
  async #report(all: readonly Mismatch[]): Promise<void> {
    const { indexer, set } = this;
    const { type } = indexer.coordinator;
    if (this.#isStopped) return;
    const mismatches = all.filter((each) => !isOfUnreadable(each));
    for (const index of set.unique) this.#noteShift(index, all);
    for (const index of set.indexes) {
      const { nextKey = '' } = indexer.catalog;
      const mismatch = mismatches.find(
        (each) => differsIn(index, each) && (each.key < nextKey || !this.#isUnbuilt(index)),
      );
      if (!mismatch) continue;
      const what = `the index '${index.name}' now gives ${type.title(mismatch.key)} another key, and is built again`;
      const suspects = type.versions[0]?.upgrade ? 'both its function and upgrade' : 'its function';
      const remedy = `let ${suspects} depend on the state alone, and raise its revision whenever a key changes`;
      indexer.coordinator.warn(`index ${index.name}`, `${what}: ${remedy}`);
      indexer.suspect(index);
    }
    if (mismatches.length === all.length) return;
    await Promise.all(all.filter(isOfUnreadable).map((mismatch) => this.#mend(mismatch)));
    await indexer.coordinator.confirmed();
  }

  /** Once one value has changed, no lookup can go by the old entries. */
  #noteShift(index: Index, mismatches: readonly Mismatch[]): void {
    const { catalog } = this.indexer;
    const phase = catalog.phaseOf(index.name);
    if (phase !== 'building' && phase !== 'overdue') return;
    const hasMoved = ({ found, wanted }: Mismatch): boolean =>
      placesIn(index, found).some((place) => !partsIn(index, wanted).includes(place));
    if (mismatches.some(hasMoved)) catalog.shift(index.name);
  }

  #isUnbuilt({ name }: Index): boolean {
    return isUnbuilt(this.indexer.catalog.phaseOf(name));
  }

  /** Compares the objects of one step. The next begins at `next`, if there is one. */
  async #compareFrom(from: string) {
    const { keys, next } = await this.#scan.keysFrom(from);
    const mismatches = await this.#mismatchesAmong(keys);
    await this.#report(mismatches);
    return { keys, mismatches, next };
  }

  async #advance(): Promise<void> {
    const { coordinator, catalog } = this.indexer;
    const { keys, mismatches, next } = await this.#compareFrom(catalog.nextKey ?? '');
    if (this.#isStopped) return;
    await Promise.all(mismatches.map((mismatch) => this.#mend(mismatch)));
    if (keys.length > 0 && !(await coordinator.confirmed())) return;
    if (this.#isStopped) return;
    if (next === undefined) catalog.completeBuild();
    else catalog.advance(next);
  }

  async #mismatchesAmong(keys: readonly string[]): Promise<Mismatch[]> {
    const { indexer, set } = this;
    const objects = await this.#scan.load(keys, (key) => ({ found: listingIn(indexer.coordinator.rows, key) }));
    // only a coordinator with its function compares an index that is built
    const needsRemote = set.remote.some((index) => this.#isUnbuilt(index));
    const remotePositions = needsRemote
      ? await Promise.all(objects.map(({ key, data, found }) => set.insist(key, data, () => !this.#isStopped, found)))
      : [];
    return objects
      .map(({ key, data, found }, at) => ({
        key,
        data,
        found,
        wanted: set.listingOf(key, data, remotePositions[at] ?? found, found),
      }))
      .filter(({ found, wanted }) => found !== wanted);
  }

  /** It goes by the activation, which may be ahead of the rows. No run reads a listing, so one may be open. */
  #mend({ key, data = '', wanted }: Mismatch): Promise<void> {
    const { indexer } = this;
    return new Promise((resolve) =>
      indexer.coordinator.interpose(key, (activation: Activation) => {
        // a later state has brought its own listing
        const isDue = !this.#isStopped && isSame(activation.stored ?? '', data);
        const effect = isDue && indexer.follow(activation, [], wanted);
        if (effect) indexer.coordinator.stage(activation, [effect]);
        resolve();
      }),
    );
  }
}
