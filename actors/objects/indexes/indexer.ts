/**
 * A coordinator's part in indexes: it commits each state with its listing, and keeps the shard's catalog true.
 *
 * Invariant: the catalog names a set of indexes before any listing by that set commits.
 */
import type { Packed } from '../../storage/codec/packed.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import type { Agreement } from '../../sharding/layer.js';
import type { Activation } from '../coordinator/activation.js';
import type { Coordinator, Lister } from '../coordinator/coordinator.js';
import { assert, must } from '../model/assert.js';
import { CallFailed } from '../model/errors.js';
import { type Index, uniqueTag } from '../model/index-functions.js';
import { failedTag, isMark, positionsIn, unreadableTag } from '../model/listing.js';
import type { Effect } from '../replica/records/shard.js';
import type { Messenger } from '../transactions/messenger.js';
import { Build, type Builds } from './build.js';
import { type Invalidation, ShardCatalog } from './catalog.js';
import { holdersWith, stampsInForce } from './in-force.js';
import { IndexSet } from './index-set.js';
import { whyHeld } from './intents.js';
import type { LiveRanges } from './live-ranges.js';
import type { IndexRuntime } from './runtime.js';
import type { Audit } from './unique-audit.js';
import { isUnchecked } from './unique-values.js';

/** While a new version is to come, an idle shard looks for it after so many milliseconds. */
const pollMillis = 1000;
/** A write looks for the holders' agreement again after so many milliseconds. */
const agreementMillis = 5;

/** Keeps the indexes of one shard during one term. Make it inside a load of the catalog, before any activation. */
export class Indexer implements Lister {
  readonly coordinator: Coordinator;
  readonly catalog: ShardCatalog;
  #set: IndexSet | undefined;
  #knowsAgreement = false;
  /** The indexes in which a read has found no mark of a failure. Undefined once this term has made such a mark. */
  #unmarked: Set<string> | undefined = new Set<string>();
  /** A function that reads a clock must not be built for ever. */
  readonly #suspected = new WeakSet<Index>();
  /** What `set` follows from. */
  #agreement: Agreement | undefined;
  #build: Build | undefined;
  #cancelPoll: (() => void) | undefined;

  constructor(
    readonly runtime: IndexRuntime,
    readonly messenger: Messenger,
    private readonly live: LiveRanges,
    private readonly builds: Builds,
    private readonly audit: Audit,
    /** The indexers of its type in this process, by shard. */
    private readonly all: Map<number, Indexer>,
  ) {
    this.coordinator = messenger.coordinator;
    this.catalog = new ShardCatalog(this.coordinator, () => this.obstacle !== undefined);
    this.coordinator.keepEntries(this);
    this.coordinator.onEnd(() => this.#end());
    this.#poll();
  }

  /** The indexes in force, as of the last `refresh`. */
  get set(): IndexSet | undefined {
    return this.#set;
  }

  /** False while the holders' agreement is not known. Writes and queries then wait. */
  get knowsAgreement(): boolean {
    return this.#knowsAgreement;
  }

  get hasEntries(): boolean {
    return this.catalog.exists;
  }

  /** False if neither the shard nor the code has any index. */
  get isInUse(): boolean {
    return this.hasEntries || this.coordinator.type.hasIndexes;
  }

  #end(): void {
    this.#cancelPoll?.();
    this.#build?.stop();
    this.live.touchAll(this.coordinator.term.shard);
    this.audit.drop(this);
    this.all.delete(this.coordinator.term.shard);
  }

  /** Why the build cannot go on, if an intent keeps it waiting. */
  get obstacle(): string | undefined {
    return this.#build && whyHeld(this.#build.earlierIntents);
  }

  /** Compares an object's listing with its state, ahead of the scrub. Call it for one that is loaded anyway. */
  compare(activation: Activation): void {
    this.#build?.compare(activation);
  }

  /** False if it is known that no object has the mark of a failure in this index (rule IX4). */
  mayHaveMarks(name: string): boolean {
    return !this.#unmarked?.has(name);
  }

  /** Spares later queries the read that has found no such mark. */
  noteUnmarked(name: string): void {
    this.#unmarked?.add(name);
  }

  /** Follows the holders' agreement and the code that the shard runs. Both may change within a term. */
  refresh(): IndexSet | undefined {
    const { coordinator, catalog, set } = this;
    const { type, term, runtime, isOver } = coordinator;
    const functions = type.indexFunctions.get(term.version);
    if (!functions || isOver) return set;
    const agreement = runtime.port.agreement();
    this.#knowsAgreement = agreement !== undefined;
    if (set && (!agreement || (functions === set.functions && agreement === this.#agreement))) return set;
    this.#agreement = agreement;
    const stored = catalog.stamps;
    const mayLackHolders = !set || set.remote.length > 0;
    const stamps = agreement ? stampsInForce(agreement, term.version, stored, mayLackHolders) : stored;
    if (functions === set?.functions && [stored, set.stamps].every((each) => each.join() === stamps.join())) return set;
    this.#set = new IndexSet(coordinator, functions, stamps);
    if (catalog.exists || stamps.length > 0) this.#adopt(this.#set);
    return this.#set;
  }

  /** True if the listings of these states of an object are known. Only then may one of them be staged. */
  canList(key: string, states: readonly (Packed | undefined)[]): boolean {
    const set = this.refresh();
    if (!this.#knowsAgreement) return !this.isInUse;
    return !set || states.every((data) => set.remotePositionsOf(key, data) !== undefined);
  }

  /** Waits for `canList`, for an object with work. Ask again afterwards. It gives an error after `timeLimit`. */
  async prepare(key: string, states: readonly (Packed | undefined)[]): Promise<CallFailed | undefined> {
    const { coordinator } = this;
    const { env, type } = coordinator;
    const until = env.elapsed() + type.limits.timeLimit;
    while (!this.canList(key, states)) {
      const { set } = this;
      if (coordinator.isOver || !coordinator.activations.has(key) || env.elapsed() > until) {
        const why = 'no holder has told its keys in the indexes that this process lacks; finish the deploy';
        return new CallFailed('unavailable', `${type.title(key)} commits nothing: ${why}`);
      }
      if (set && this.#knowsAgreement) await Promise.all(states.map((data) => set.learn(key, data)));
      else await sleep(env, agreementMillis);
    }
    return undefined;
  }

  /** Brings the catalog and the build up to a new set. */
  #adopt(set: IndexSet): void {
    if (this.catalog.isInDoubt) this.audit.add(this);
    const known = new Map(this.catalog.stamps);
    const changed = set.indexes.filter(({ name, stamp }) => known.get(name) !== stamp).map(({ name }) => name);
    // a new one may be the one that ends, under another name
    const mayBeRenamed = [...known].some(([name, stamp]) => stamp.endsWith(uniqueTag) && this.#isEnding(set, name));
    const shifted = set.unique
      .filter(({ name, digest }) =>
        known.get(name)?.endsWith(uniqueTag) ? !known.get(name)?.startsWith(digest) : mayBeRenamed,
      )
      .map(({ name }) => name);
    if (changed.length > 0 || known.size > set.indexes.length)
      return this.#invalidate(set, { unbuilt: changed, shifted });
    this.catalog.resumeBuild();
    this.#replaceBuild(set);
  }

  /** True if a unique index is out of force, or stays only because its holder may yet come (rule IX12). */
  #isEnding({ unique }: IndexSet, name: string): boolean {
    const index = unique.find((each) => each.name === name);
    if (!index) return true;
    return (
      this.#agreement !== undefined && holdersWith(this.#agreement, this.coordinator.term.version, index).length === 0
    );
  }

  /** Builds an index again whose function has changed behind its stamp. Other shards' samples may have missed that. */
  suspect({ name, stamp }: Index): void {
    for (const each of this.all.values()) {
      const index = each.set?.find(name);
      if (!each.set || index?.stamp !== stamp || each.#suspected.has(index)) continue;
      each.#suspected.add(index);
      each.#invalidate(each.set, { unbuilt: [name], shifted: [name] });
    }
  }

  /** Begins a build that looks at all objects again. The invalid indexes answer no query until it is complete. */
  #invalidate(set: IndexSet, invalid: Invalidation): void {
    this.catalog.restartBuild(set, invalid);
    if (set.unique.some(({ name }) => invalid.unbuilt.includes(name))) this.audit.add(this);
    this.live.touchAll(this.coordinator.term.shard);
    this.#replaceBuild(set);
  }

  #replaceBuild(set: IndexSet): void {
    const stored = new Map(this.catalog.stamps);
    const isNamed =
      stored.size === set.stamps.length && set.stamps.every(([name, stamp]) => stored.get(name) === stamp);
    assert(isNamed, 'the catalog names the indexes in force');
    this.#build?.stop();
    this.#build = new Build(this, set, this.builds);
  }

  /** A unique index may have got a duplicate (rule UQ6). */
  #raiseDoubt(): void {
    this.catalog.setDoubt(true);
    this.audit.add(this);
  }

  /** The effect that brings an object's entries up to the state that it has staged, if they differ. It must be staged. */
  follow(activation: Activation, effects: readonly Effect[] = [], remotePositions?: string): Effect | undefined {
    const { coordinator, live, set } = this;
    if (!this.hasEntries || !set) return undefined;
    const { key, stored, listing: before } = activation;
    const after = set.listingOf(
      key,
      stored,
      must(remotePositions ?? set.remotePositionsOf(key, stored), 'a state is prepared before it is staged'),
      before,
    );
    if (before === '' && after === '') return undefined;
    if (set.unique.length > 0 && isUnchecked(set, before, after, effects)) this.#raiseDoubt();
    if ([before, after].some(hasMark)) {
      this.#unmarked = undefined;
      coordinator.whenConfirmed(() => live.touchAll(coordinator.term.shard));
    }
    coordinator.whenConfirmed(() => live.touch(coordinator.term.shard, key, before, after));
    return before === after ? undefined : { kind: 'listing', before, after };
  }

  #poll(): void {
    const { env, type, term } = this.coordinator;
    this.refresh();
    const isLast = term.version === (type.versions[0]?.version ?? 0);
    if (!isLast && type.hasIndexes) this.#cancelPoll = env.after(pollMillis, () => this.#poll());
  }
}

function hasMark(listing: string): boolean {
  return (listing.includes(failedTag) || listing.includes(unreadableTag)) && positionsIn(listing).some(isMark);
}
