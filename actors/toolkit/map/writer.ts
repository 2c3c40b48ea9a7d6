/** The calls of a map that go through its group. */
import type { Ref } from 'nact';
import { type Codec, InvalidOption } from '../../groups/api/index.js';
import {
  checkChoice,
  checkCount,
  checkFunction,
  checkKey,
  checkMillis,
  invalid,
  invalidData,
  onlyGiven,
} from '../../groups/errors/checks.js';
import { asContents } from '../../../lib/contents.js';
import { pack, type Packed, sizeOf, unpack } from '../../storage/codec/packed.js';
import type { WaitOptions } from '../base/types.js';
import { checkWait, none, type Settler, waitNames } from '../base/waiting.js';
import { claimantOf } from '../link/bounds.js';
import { checkedEnvironment, Handle } from '../link/handle.js';
import { type Full, timeOf } from '../link/machine.js';
import type { ToolKind } from '../link/registry.js';
import type { EntryMessage } from './entry.js';
import { lateWrite, Sequence, type WriteStep } from './late-writes.js';
import { kindFor } from './merging/link.js';
import type { MapBounds, MapState, MapOp, Pairs } from './state.js';
import type { MapEntry, MapWriter, RemoteMap, SharedMapOptions, WriteOptions } from './types.js';
import { Updates } from './updates.js';

const writeNames = [...waitNames, 'ttl'];
/** The most that one step of `setMany` writes. */
const stepEntries = 1000;
const stepSize = 1024 * 1024;

/** Null if there is no entry. Undefined if the group has to decide. */
export type LeasedRow = EntryMessage | null | undefined;

/** What a map with a replica and one without have in common. */
export class MapClient<Value> extends Handle<MapState> implements MapWriter<Value> {
  readonly #ttl: number | null;
  readonly #sequence: Sequence = new Sequence(() =>
    this.env.onLeave(() => (this.link.mayDelayLeave ? this.settled().then(() => this.link.drained()) : undefined)),
  );
  readonly #updates: Updates = new Updates(this, this.#sequence);
  /** Set if the initial entries did not fit. */
  #unseeded: Full | undefined;

  constructor(parent: Ref<never>, name: string, options: SharedMapOptions<Value>, kind?: ToolKind<MapState>) {
    const { initial = [] } = options;
    const ttl = ttlOf(options.ttl);
    const bounds = boundsOf(options);
    const env = checkedEnvironment('map', parent, name);
    const seed = partsOf(env.codec, initial, Infinity, Infinity).next().value;
    super(kind ?? kindFor(env, name, options), parent, name, options);
    this.#ttl = ttl;
    try {
      this.#introduce(bounds, seed);
    } catch (error) {
      void this.close();
      throw error;
    }
  }

  override async ready(options?: WaitOptions): Promise<void> {
    await super.ready(options);
    this.unlessFull(this.#unseeded);
  }

  set(key: string, value: Value, options: WriteOptions = none): Promise<void> {
    return new Promise((resolve, reject) => {
      const ttl = this.#check('set', key, options) ?? 0;
      const data = pack(this.env.codec, value);
      const answered = (full?: Full) => (full ? reject(this.fullError(full)) : resolve());
      this.send(['set', key, data, ttl], options, { resolve: answered, reject });
    });
  }

  async setMany(entries: Iterable<readonly [string, Value]>, options: WriteOptions = none): Promise<void> {
    const ttl = this.#check('setMany', '', options) ?? 0;
    const { codec, messageBytesMax } = this.env;
    const parts = partsOf(codec, entries, stepEntries, Math.min(stepSize, messageBytesMax / 4));
    const stepOf = ({ value, done }: IteratorResult<Pairs, Pairs>): WriteStep => ({
      op: ['many', value, ttl],
      ...(!done && { next: () => stepOf(parts.next()) }),
    });
    const first = parts.next();
    this.admit();
    if (first.value.length === 0) return;
    const full = await new Promise<Full | undefined>((resolve, reject) => {
      this.#sequence.add(undefined, lateWrite(this, stepOf(first), options, { resolve, reject }));
    });
    this.unlessFull(full);
  }

  /** A call waits for the earlier updates of its key, and for an earlier `setMany`. */
  override send<T>(op: MapOp | null, options: WaitOptions, settler: Settler<T>, mode = this.mode): void {
    if (this.#sequence.isEmpty) return super.send(op, options, settler, mode);
    this.admit(mode);
    const task = lateWrite(this, { op }, options, settler, mode);
    const key = typeof op?.[1] === 'string' ? op[1] : undefined;
    if (op === null) void this.#sequence.before()?.then(task);
    else if (op[0] === 'get' || op[0] === 'count') this.#sequence.addRead(key, task);
    else this.#sequence.add(key, task);
  }

  async replace(key: string, value: Value, version: number, options: WriteOptions = none): Promise<boolean> {
    const ttl = this.#check('replace', key, options) ?? 0;
    if (!Number.isSafeInteger(version)) throw invalidData('version', 'that of entry(key), or 0 for no entry', version);
    const data = pack(this.env.codec, value);
    return this.unlessFull(await this.call<boolean | Full>(['replace', key, data, ttl, version], options));
  }

  update(
    key: string,
    f: (old: Value | undefined) => Value | Promise<Value>,
    options: WriteOptions = none,
  ): Promise<Value> {
    return new Promise((resolve, reject) => {
      const ttl = this.#check('update', key, options);
      checkFunction('the second argument of update', f);
      this.admit();
      this.#updates.add(key, f as (old: unknown) => unknown, ttl, options, { resolve, reject });
    });
  }

  increment(key: string, by = 1, options: WriteOptions = none): Promise<number> {
    return new Promise((resolve, reject) => {
      const ttl = this.#check('increment', key, options) ?? 0;
      if (!Number.isFinite(by)) throw invalidData('the amount of increment', 'a finite number', by);
      const answered = (sum: number | Full | null) => {
        if (typeof sum === 'number') resolve(sum);
        else if (sum) reject(this.fullError(sum));
        else
          reject(
            new InvalidOption(
              `${asContents(`'${key}'`)} of ${this.title} is not a number; set it to one, or use update`,
            ),
          );
      };
      this.send(['add', key, by, ttl], options, { resolve: answered, reject });
    });
  }

  async touch(key: string, options: WriteOptions = none): Promise<boolean> {
    const ttl = this.#check('touch', key, options);
    if (ttl === null) throw invalid('the ttl of touch or of its map', 'a number of milliseconds', undefined);
    return this.call(['touch', key, ttl], options);
  }

  async delete(key: string, options: WaitOptions = none): Promise<boolean> {
    this.#check('delete', key, options, waitNames);
    return this.call(['delete', key], options);
  }

  async clear(options: WaitOptions = none): Promise<void> {
    checkWait('clear', options);
    await this.call(['clear'], options);
  }

  async fetch(key: string, options: WaitOptions = none): Promise<MapEntry<Value> | undefined> {
    this.#check('fetch', key, options, waitNames);
    return this.#entryOf(await this.call<EntryMessage | undefined>(['get', key], options));
  }

  async latest(key: string, options: WaitOptions = none): Promise<MapEntry<Value> | undefined> {
    this.#check('latest', key, options, waitNames);
    this.admit();
    const row = this.#sequence.computing === 0 && this.#sequence.before(key) ? undefined : this.leased(key);
    if (row === undefined) return this.fetch(key, options);
    if (!(row instanceof Promise)) return this.#entryOf(row);
    const entry = row.then((found) => (found === undefined ? this.fetch(key) : this.#entryOf(found)));
    return this.within(options, entry, () => false);
  }

  /** Reads an entry without a message. If its time may be over, the group decides. */
  protected leased(key: string): LeasedRow | Promise<LeasedRow> {
    return this.link.readUnderLease(() => {
      const entry = this.link.machine?.entries.get(key);
      if (!entry) return null;
      return entry.expiresAt === 0 || entry.expiresAt > timeOf(this.link) ? entry.row : undefined;
    });
  }

  #entryOf(row: LeasedRow): MapEntry<Value> | undefined {
    return row ? this.described(unpack(this.env.codec, row[1]), row[2], row[3]) : undefined;
  }

  /** An entry as users see it. */
  protected described(value: unknown, version: number, end: number): MapEntry<Value> {
    return { value: value as Value, version, expiresAt: end === 0 ? undefined : end - this.link.clockOffset };
  }

  protected override async settled(): Promise<void> {
    if (this.link.cutOff || this.#sequence.isEmpty) return;
    await this.link.unlessCut<unknown>((end) => void this.#sequence.before()?.then(end));
  }

  /** Checks the arguments of a call, and returns its `ttl`. */
  #check(owner: string, key: string, options: WriteOptions, known: readonly string[] = writeNames): number | null {
    checkKey(key);
    checkWait(owner, options, known);
    return ttlOf(options.ttl) ?? this.#ttl;
  }

  /** Tells the group the limits and the initial entries. Each session does so, as the group may have begun anew. */
  #introduce(bounds: Partial<MapBounds> | undefined, seed: Pairs): void {
    const { link } = this;
    const seeding = ['seed', seed, this.#ttl ?? 0] as const;
    link.measure(seeding);
    const seeded = (full: Full | undefined) => {
      this.#unseeded = full;
      if (full)
        this.env.warn(
          'initial entries',
          `the initial entries of ${this.title} exceed its ${full.option}: raise that, or give fewer`,
        );
    };
    claimantOf(link)(bounds);
    if (seed.length > 0) this.listen({ opened: () => link.tell(seeding, seeded) });
  }
}

/** A map with `replica: false`. */
export class Remote<Value> extends MapClient<Value> implements RemoteMap<Value> {
  async get(key: string, options?: WaitOptions): Promise<Value | undefined> {
    return (await this.fetch(key, options))?.value;
  }

  async has(key: string, options?: WaitOptions): Promise<boolean> {
    return (await this.fetch(key, options)) !== undefined;
  }

  async count(options: WaitOptions = none): Promise<number> {
    checkWait('count', options);
    return this.call(['count'], options);
  }
}

/** A `ttl` as the state takes it. */
function ttlOf(ttl: number | undefined): number | null {
  if (ttl === undefined) return null;
  if (ttl === Infinity) return 0;
  checkMillis('ttl', ttl);
  return ttl;
}

function boundsOf<Value>(options: SharedMapOptions<Value>): Partial<MapBounds> | undefined {
  const { maxEntries = Infinity, maxBytes = Infinity, whenFull = 'refuse' } = options;
  checkCount('maxEntries', maxEntries);
  checkCount('maxBytes', maxBytes);
  checkChoice('whenFull', whenFull, ['refuse', 'evict']);
  return onlyGiven<MapBounds>(options, ['maxEntries', 'maxBytes', 'whenFull']);
}

/** Checks and packs entries, one part at a time. Returns the last part. */
function* partsOf(codec: Codec, entries: Iterable<unknown>, most: number, sizeMax: number): Generator<Pairs, Pairs> {
  const wanted = 'pairs of key and value, such as a Map or the result of Object.entries';
  if (!(Symbol.iterator in Object(entries))) throw invalidData('the entries', wanted, entries);
  const pairs = new Map<string, Packed>();
  let size = 0;
  for (const entry of entries) {
    if (!Array.isArray(entry) || entry.length !== 2) throw invalidData('the entries', wanted, entry);
    const [key, value] = entry as [string, unknown];
    checkKey(key);
    const data = pack(codec, value);
    // the 4 stands for the pair's own bytes in the message
    const more = key.length + sizeOf(data) + 4;
    if (pairs.size >= most || (size > 0 && size + more > sizeMax)) {
      yield [...pairs];
      pairs.clear();
      size = 0;
    }
    pairs.set(key, data);
    size += more;
  }
  return [...pairs];
}
