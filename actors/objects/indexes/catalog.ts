/**
 * The one owner of a shard's catalog during a term, and so of the phases of its indexes. Each method that changes them is a
 * transition of phases.ts.
 *
 * Invariant: a new catalog commits at once, ahead of the open round. So it comes before any listing that relies on it.
 */
import type { Coordinator } from '../coordinator/coordinator.js';
import { assert, must } from '../model/assert.js';
import { type Catalog, catalogIn, type Notes, type Stamps } from '../replica/index-entries.js';
import type { IndexSet } from './index-set.js';
import { assertCatalog, assertTransition, type IndexState, type Phase, phaseOf, type Transition } from './phases.js';

/** A lookup waits for any build until that is so many milliseconds old. Most take less. */
const graceMillis = 1000;

/** The indexes whose entries have to be made again. */
export interface Invalidation {
  readonly unbuilt: readonly string[];
  /** Those among them whose values may have changed. It counts only for unique ones. */
  readonly shifted: readonly string[];
}

/** Tells the phase of each index, and commits its changes. Make it inside a load of the catalog. */
export class ShardCatalog {
  #state: IndexState;
  /** The number of the present build in this term. */
  #build = 0;
  #buildBeganAt = 0;

  constructor(
    private readonly coordinator: Coordinator,
    /** True while the present build waits for an intent (rule UQ7). */
    private readonly isBlocked: () => boolean,
  ) {
    this.#state = { stored: catalogIn(coordinator.rows), hasSampled: false, bindings: [] };
    assertCatalog(this.#state.stored);
  }

  /** False if the shard has no entries, and writes none. */
  get exists(): boolean {
    return this.stamps.length > 0 || this.isBuilding;
  }

  get notes(): Notes {
    const { census, pairing } = this.#state.stored ?? {};
    return { census, pairing };
  }

  get stamps(): Stamps {
    return this.#state.stored?.stamps ?? [];
  }

  /** The key at which the build goes on. Undefined if it is complete. */
  get nextKey(): string | undefined {
    return this.#state.stored?.from;
  }

  /** True while an index is unbuilt, or the entries of an absent one have yet to go. */
  get isBuilding(): boolean {
    return this.nextKey !== undefined;
  }

  /** True while a unique index may have duplicates (rule UQ6). */
  get isInDoubt(): boolean {
    return this.#state.stored?.isInDoubt === true;
  }

  phaseOf(name: string): Phase {
    return phaseOf(this.#state, name, this.#isLate);
  }

  /** Begins a new build that goes on where the catalog says. */
  resumeBuild(): void {
    this.#beginBuild({});
  }

  /** Brings a set into force, and begins a new build at the first key. That of a unique index puts the shard in doubt. */
  restartBuild({ indexes, unique, stamps }: IndexSet, invalid: Invalidation): void {
    const old = this.#state.stored;
    const uniqueNames = unique.map(({ name }) => name);
    const unbuilt = indexes
      .map(({ name }) => name)
      .filter((name) => invalid.unbuilt.includes(name) || old?.unbuilt.includes(name));
    const stored = {
      isInDoubt: uniqueNames.some((name) => invalid.unbuilt.includes(name)) || old?.isInDoubt,
      bound: old?.bound?.filter((name) => !unbuilt.includes(name) && uniqueNames.includes(name)),
      stamps,
      unbuilt,
      shifted: uniqueNames.filter((name) => invalid.shifted.includes(name) || old?.shifted?.includes(name)),
      from: '',
      ...this.notes,
    };
    this.#beginBuild({ stored });
  }

  /** Notes that the present build has compared its sample. */
  noteSample(): void {
    this.#apply('sample', { hasSampled: true });
  }

  /** Records that the listings below a key are mended and confirmed. */
  advance(nextKey: string): void {
    assert(this.isBuilding, 'only a build that goes on takes a step');
    this.#apply('step', { stored: { ...this.#stored, from: nextKey } });
  }

  /** Records that the build has changed a value of a unique index. */
  shift(name: string): void {
    const { shifted = [] } = this.#stored;
    this.#apply('shift', { stored: { ...this.#stored, shifted: [...shifted, name] } });
  }

  /** Records that all listings are mended. The catalog goes with the entries of its last index, unless it has notes. */
  completeBuild(): void {
    assert(this.isBuilding && this.#state.hasSampled, 'a build completes once, after its sample');
    const { isInDoubt, bound, stamps } = this.#stored;
    const { notes } = this;
    const built = stamps.length > 0 ? { isInDoubt, bound, stamps, unbuilt: [] } : { stamps, unbuilt: [] };
    const isNeeded = stamps.length > 0 || Object.values(notes).some(Boolean);
    this.#apply('completion', { stored: isNeeded ? { ...built, ...notes } : undefined });
  }

  /** Binds a unique index, if `isDrained` tells that the present locks of values have gone in all groups (rule UQ7). */
  async bind(name: string, isDrained: Promise<boolean>): Promise<void> {
    assert(this.phaseOf(name) === 'unbound', 'only an unbound index begins to bind');
    const build = this.#build;
    this.#apply('binding', { bindings: [...this.#state.bindings, name] });
    const isBound = (await isDrained) && !this.coordinator.isOver;
    // a new build has ended this binding
    if (this.#build !== build) return;
    const bindings = this.#state.bindings.filter((each) => each !== name);
    const { bound = [] } = this.#stored;
    if (isBound) this.#apply('drain', { bindings, stored: { ...this.#stored, bound: [...bound, name] } });
    else this.#apply('drain', { bindings });
  }

  /** Records whether a unique index may have duplicates (rule UQ6). */
  setDoubt(isInDoubt: boolean): void {
    if (this.exists && isInDoubt !== this.isInDoubt) this.#apply('doubt', { stored: { ...this.#stored, isInDoubt } });
  }

  /** Records some notes, and keeps the others. */
  note(notes: Notes): void {
    this.#apply('note', { stored: { stamps: [], unbuilt: [], ...this.#state.stored, ...notes } });
  }

  /** Its fields are in the order in which they are stored. */
  get #stored(): Catalog {
    const stored = must(this.#state.stored, 'a shard with indexes has a catalog');
    return { isInDoubt: undefined, bound: undefined, ...stored };
  }

  get #isLate(): boolean {
    return this.isBuilding && this.coordinator.env.elapsed() >= this.#buildBeganAt + graceMillis && !this.isBlocked();
  }

  #beginBuild(change: Partial<IndexState>): void {
    this.#apply('new build', { ...change, hasSampled: false, bindings: [] });
    this.#build += 1;
    this.#buildBeganAt = this.coordinator.env.elapsed();
  }

  #apply(transition: Transition, change: Partial<IndexState>): void {
    const before = this.#state;
    const after = { ...before, ...change };
    assertTransition(transition, before, after, this.#isLate);
    this.#state = after;
    if (after.stored === before.stored) return;
    const { term } = this.coordinator;
    term.commit(`\0shard ${term.shard}`, [{ kind: 'catalog', text: after.stored && JSON.stringify(after.stored) }]);
  }
}
