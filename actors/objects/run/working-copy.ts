/** A run's private copy of its object: the state, the written rows, and the effects that the method has asked for. */
import { isSame, type Packed, sizeOf, unpack } from '../../storage/codec/packed.js';
import { assert, must } from '../model/assert.js';
import { watchDefaults, withDefaults } from '../model/defaults.js';
import type { Code, ObjectType } from '../model/definition.js';
import type { Field } from '../model/fields.js';
import { type Conforming, FieldSet } from '../model/schema.js';
import { asThrown } from '../model/upgrading.js';
import type { Effect, Write } from '../replica/records/shard.js';
import type { ObjectItems } from '../replica/rows/object-items.js';
import { isOfVersion } from '../replica/rows/renewing.js';
import type { OrderedTable } from '../replica/rows/rows.js';
import { SortedPages } from '../replica/rows/sorted-pages.js';

/** Where a run finds its object. The `revision` of the rows is loaded if the code has collections. */
export interface ObjectStorage {
  isStored(key: string): boolean;
  itemsOf(key: string): ObjectItems;
}

/** The method by which an object's ref says that its inbox is full. */
export const whyFull = Symbol('whyFull');

/** The target of a send. */
export type Target = { readonly key?: unknown; readonly [whyFull]?: () => string | undefined };

/** The copy of one run. Nothing in it reaches the replicas unless the run commits. */
export class WorkingCopy {
  #before: Packed | undefined;
  #state: unknown;
  /** The state and its first bytes, if defaults have filled it, and until the method assigns one of their fields. */
  #filled: { readonly state: unknown; readonly data: Packed } | undefined;
  /** The stored fields that the schema does not know. */
  #unknown: Conforming['unknown'] | undefined;
  #writes: OrderedTable<Write> | undefined;
  #isRemoved = false;
  #targets: Target[] | undefined;
  readonly #effects: Effect[] = [];

  constructor(
    private readonly type: ObjectType,
    private readonly code: Code,
    private readonly key: string,
    private readonly storage: ObjectStorage,
  ) {}

  /** The bytes of the state with which the run began. For a new object they are those of `state()`. */
  get before(): Packed | undefined {
    return this.#before;
  }

  /** As {@link before}, but undefined for an object that is not stored. */
  get storedBefore(): Packed | undefined {
    return this.wasStored ? this.#before : undefined;
  }

  get wasStored(): boolean {
    return this.storage.isStored(this.key);
  }

  /** The rows with which the run began. */
  get items(): ObjectItems {
    return this.storage.itemsOf(this.key);
  }

  /** What the method sees as `ctx.state`. */
  get state(): unknown {
    return this.#state;
  }

  /** The last write of each row. */
  get writes(): Pick<OrderedTable<Write>, 'get' | 'range'> | undefined {
    return this.#writes;
  }

  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** Those on the state and the rows come last, with {@link finish}. */
  get effects(): readonly Effect[] {
    return this.#effects;
  }

  /** The objects to which the run sends. */
  get targets(): readonly Target[] {
    return this.#targets ?? [];
  }

  /** Whether the object would exist if the run returned now. Throws `NotEncodable`. */
  get leavesObject(): boolean {
    if (this.#isRemoved || this.wasStored) return !this.#isRemoved;
    if (this.#allWrites().some(([, value]) => value !== null)) return true;
    return this.#before !== undefined && !isSame(this.#encode(this.#state), this.#unchanged);
  }

  /** Decodes the state. Throws what `state()` or `upgrade` throws. */
  load(stored: Packed | undefined): void {
    const { type, code, key } = this;
    const before = stored ?? type.states.first(code, key);
    this.loadUndecoded(before);
    try {
      // the journal of a new object keeps the state with which it began
      const isNew =
        stored === undefined || (code.schema !== undefined && !this.wasStored && isOfVersion(type, code, before));
      const read = isNew ? type.states.readNew(code, before) : type.states.read(code, key, before);
      this.#state = read.value;
      this.#unknown = read.unknown;
      if (code.defaults || read.changed?.length) this.#watchDefaults(before);
    } catch (error) {
      throw asThrown(error);
    }
  }

  /** For a run without a method, which must also work where `upgrade` throws. */
  loadUndecoded(stored: Packed | undefined): void {
    assert(this.#before === undefined, 'a working copy is loaded once');
    this.#before = stored;
  }

  /** The bytes that the run would store if it returned now. Throws `NotEncodable`, and `InvalidOption` if the schema refuses them. */
  encode(): Packed {
    const data = this.#encode(this.#state);
    const state = this.#admitted();
    return state === this.#state ? data : this.#encode(state);
  }

  replaceState(state: unknown): void {
    this.#state = state;
  }

  write(write: Write): void {
    this.#writes ??= new SortedPages();
    this.#writes.put(write[0], write);
  }

  remove(): void {
    this.#isRemoved = true;
  }

  add(effect: Effect): void {
    this.#effects.push(effect);
  }

  addTarget(target: Target): void {
    this.#targets ??= [];
    this.#targets.push(target);
  }

  /** Adds the last effects of a method that has returned. `revision` names its rows. Throws if the state cannot be stored. */
  finish(revision: string): void {
    if (this.#isRemoved) return this.add({ kind: 'remove' });
    const { type, code, key } = this;
    const unchanged = this.#unchanged;
    this.#state = withDefaults(type.env.codec, this.#state, code.defaults);
    const given = this.#encode(this.#state);
    const isCreated = this.#writes !== undefined && this.#addWrites(revision);
    if (isSame(given, unchanged) && !isCreated) return;
    const state = this.#admitted();
    const data = state === this.#state ? given : this.#encode(state);
    const remedy = 'spread it over more keys, or raise stateBytesMax';
    type.checkSize(key, 'the state', sizeOf(data), type.limits.stateBytesMax, remedy);
    if (code.indexes || code.unique) type.indexFunctions.get(code.version ?? 0)?.check(key, state, data);
    this.add({ kind: 'state', data });
  }

  /** The bytes that need no commit. Defaults are no change unless the method has assigned one, or a new state. */
  get #unchanged(): Packed {
    const filled = this.#filled;
    return filled && filled.state === this.#state ? filled.data : must(this.#before, 'a run that returns has begun');
  }

  #encode(state: unknown): Packed {
    return this.type.stored(this.code, state);
  }

  /** The state as its schema takes it. */
  #admitted(): unknown {
    const { type, code, key } = this;
    if (!code.schema) return this.#state;
    const { storedBefore } = this;
    const read = (): unknown => type.stateIn(storedBefore, key, code);
    if (storedBefore === undefined)
      return type.states.admit(code, key, this.#state, { has: () => false, read }, this.#before);
    let stored: FieldSet | undefined;
    const has = (field: Field): boolean => {
      // the method may have changed those of its own copy
      stored ??= new FieldSet(type.env.codec).add(type.states.read(code, key, storedBefore).unknown);
      return stored.has(field);
    };
    return type.states.admit(code, key, this.#state, { has, read, unknown: this.#unknown });
  }

  #watchDefaults(before: Packed): void {
    const [version, bare] = unpack(this.type.env.codec, before) as [number, unknown];
    if (version !== (this.code.version ?? 0)) return;
    const onAssign = (): void => {
      this.#filled = undefined;
    };
    if (watchDefaults(this.#state, bare, onAssign) || this.code.schema)
      this.#filled = { state: this.#state, data: this.#encode(this.#state) };
  }

  /** True if they make the object exist, so that it needs a stored state. */
  #addWrites(revision: string): boolean {
    const { wasStored } = this;
    const writes = this.#allWrites().filter(([, value]) => wasStored || value !== null);
    if (writes.length === 0) return false;
    this.add({ kind: 'items', revision, writes });
    return !wasStored;
  }

  #allWrites(): Write[] {
    return Array.from(this.#writes?.range({ from: '', to: '\uffff' }) ?? [], ([, write]) => write);
  }
}
