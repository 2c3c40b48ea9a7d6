/**
 * A coordinator's part in indexes: it commits each state with its listing, and keeps the shard's catalog true.
 *
 * Invariant: the catalog names a schema before any listing by that schema commits.
 */
import type { Packed } from '../../common/packing.js';
import type { Activation, Coordinator } from '../coordinator.js';
import type { Effect } from '../replica/records.js';
import type { Audit } from '../unique/audit.js';
import { isUnchecked } from '../unique/values.js';
import { Build, type Builds } from './build.js';
import { type Catalog, catalogIn, failedTag, separator } from './entries.js';
import { whyHeld } from './intents.js';
import type { LiveRanges } from './live-ranges.js';
import { type Schema, uniqueTag } from './schema.js';

/** While a switch is to come, an idle shard looks for it after so many milliseconds. */
const pollMillis = 1000;

/** That of one term. Make it inside a load of the catalog, before the term has any activation. */
export class Indexer {
  /** As last committed. */
  catalog: Catalog | undefined;
  /** Undefined before the domain's switch. */
  schema: Schema | undefined;
  /** The indexes that are known to have no failed object. Undefined once this term has marked one. */
  sound: Set<string> | undefined = new Set<string>();
  /** When its last build has begun. */
  since = 0;
  /** By name, for the bindings that have begun since then and still last: when a query has last asked. */
  bindings = new Map<string, number>();
  /** A function that reads a clock must not be built for ever. */
  readonly #suspected = new Map<string, Schema>();
  #build: Build | undefined;
  #cancelPoll: (() => void) | undefined;

  constructor(
    readonly coordinator: Coordinator,
    private readonly live: LiveRanges,
    private readonly builds: Builds,
    private readonly audit: Audit,
    /** Those of its kind in this process, by shard. */
    private readonly all: Map<number, Indexer>,
  ) {
    this.catalog = catalogIn(coordinator.rows);
    this.#poll();
  }

  /** Call it when the term is over. */
  end(): void {
    this.#cancelPoll?.();
    this.#build?.stop();
    this.live.touchAll(this.coordinator.term.shard);
    this.audit.drop(this);
    this.all.delete(this.coordinator.term.shard);
  }

  /** See `Build.hasSampled`. */
  get hasSampled(): boolean {
    return this.#build?.hasSampled === true;
  }

  /** Why the build cannot go on, if an intent keeps it waiting. */
  get obstacle(): string | undefined {
    return this.#build && whyHeld(this.#build.earlierIntents);
  }

  /** Call it for an object that is loaded anyway. */
  compare(activation: Activation): void {
    this.#build?.compare(activation);
  }

  /** True if an index of the schema has the entries of all objects. */
  isBuilt(name: string): boolean {
    return this.hasSampled && this.catalog?.unbuilt.includes(name) === false;
  }

  /** Follows the code that the shard runs. A switch or a reload changes that within a term. */
  refresh(): void {
    const { env, kind, term, isOver } = this.coordinator;
    const schema = kind.schemas.get(term.version);
    if (schema === this.schema || !schema || isOver || !(this.catalog || env.hasSwitched())) return;
    this.schema = schema;
    if (this.catalog?.isInDoubt) this.audit.add(this);
    if (!this.catalog && schema.indexes.length === 0) return;
    const known = new Map(this.catalog?.stamps);
    const changed = schema.indexes.filter(({ name, stamp }) => known.get(name) !== stamp).map(({ name }) => name);
    const shifted = schema.unique
      .filter(({ name, digest }) => known.get(name)?.endsWith(uniqueTag) && !known.get(name)?.startsWith(digest))
      .map(({ name }) => name);
    if (changed.length > 0 || known.size > schema.indexes.length) this.#distrust(schema, changed, shifted);
    this.#rebuild(schema);
  }

  /** Builds an index again whose function has changed behind its stamp. Other shards' samples may have missed that. */
  suspect(schema: Schema, name: string): void {
    for (const each of this.all.values()) {
      if (each.schema !== schema || each.#suspected.get(name) === schema) continue;
      each.#suspected.set(name, schema);
      each.#distrust(schema, [name], [name]);
      each.#rebuild(schema);
    }
  }

  #rebuild(schema: Schema): void {
    this.since = this.coordinator.env.elapsed();
    this.bindings = new Map();
    this.#build?.stop();
    this.#build = new Build(this, schema, this.builds);
  }

  /** Records that all objects have to be looked at, and that these indexes answer no query until then. */
  #distrust({ indexes, unique }: Schema, names: readonly string[], shifted: readonly string[]): void {
    const unbuilt = indexes
      .map(({ name }) => name)
      .filter((name) => names.includes(name) || this.catalog?.unbuilt.includes(name));
    const isInDoubt = unique.some(({ name }) => names.includes(name));
    this.record({
      stamps: indexes.map(({ name, stamp }) => [name, stamp]),
      unbuilt,
      shifted: unique
        .map(({ name }) => name)
        .filter((name) => shifted.includes(name) || this.catalog?.shifted?.includes(name)),
      bound: this.catalog?.bound?.filter(
        (name) => !unbuilt.includes(name) && unique.some((each) => each.name === name),
      ),
      from: '',
      ...(isInDoubt && { isInDoubt }),
    });
    if (isInDoubt) this.audit.add(this);
    this.live.touchAll(this.coordinator.term.shard);
  }

  /** Records whether a unique index may have duplicates (rule UQ6). */
  setDoubt(isInDoubt: boolean): void {
    if (this.catalog && isInDoubt !== Boolean(this.catalog.isInDoubt)) this.record({ ...this.catalog, isInDoubt });
    if (isInDoubt) this.audit.add(this);
  }

  /** Commits a catalog ahead of the open round. `isInDoubt` and `bound` stay unless it says otherwise. */
  record(catalog: Catalog | undefined): void {
    const { term } = this.coordinator;
    catalog &&= { isInDoubt: this.catalog?.isInDoubt, bound: this.catalog?.bound, ...catalog };
    this.catalog = catalog;
    term.commit(`\0shard ${term.shard}`, [{ kind: 'catalog', text: catalog && JSON.stringify(catalog) }]);
  }

  /** As far as the replica has applied it. It needs a load. */
  stateOf(key: string): Packed | undefined {
    const { rows, term } = this.coordinator;
    return rows.states ? rows.states.get(key) : term.stateOf(key);
  }

  /** The effect that brings an object's entries up to the state that it has staged, if they differ. It must be staged. */
  follow(activation: Activation, effects: readonly Effect[] = []): Effect | undefined {
    this.refresh();
    if (!this.catalog || !this.schema) return undefined;
    const { coordinator, live } = this;
    const { key, stored, listing: before = '' } = activation;
    const after = this.schema.listingOf(key, stored);
    if (before === '' && after === '') return undefined;
    activation.listing = after;
    if (this.schema.unique.length > 0 && isUnchecked(this.schema, before, after, effects)) this.setDoubt(true);
    if (after.startsWith(failedTag) || after.includes(separator + failedTag)) {
      this.sound = undefined;
      coordinator.whenConfirmed(() => live.touchAll(coordinator.term.shard));
    }
    coordinator.whenConfirmed(() => live.touch(coordinator.term.shard, key, before, after));
    return before === after ? undefined : { kind: 'listing', before, after };
  }

  #poll(): void {
    const { env, kind, term } = this.coordinator;
    this.refresh();
    const isLast = this.schema && term.version === (kind.versions[0]?.version ?? 0);
    if (!isLast && [...kind.schemas.values()].some(({ indexes }) => indexes.length > 0))
      this.#cancelPoll = env.after(pollMillis, () => this.#poll());
  }
}
