/**
 * The stores of a node's folder: it opens those that logs name, makes volumes, and removes what nothing names any more.
 * The rules CP1 to CP10 are in docs/internals/store/checkpoints.md.
 *
 * Invariant: a volume that nothing names is never named again. So its removal needs no lock.
 */
import { join } from 'node:path';
import { must } from '../../../../lib/assert.js';
import type { LoggedVolume } from '../../../../lib/durable/records.js';
import { failure, lossRemedy } from '../../disk/failures.js';
import type { Folder } from '../../disk/folder.js';
import type { LogWriter } from '../../disk/log-writer.js';
import { asideEnd, familyOf, parseStoreName, storeName } from '../../disk/names.js';
import { storesOf } from '../../disk/parcels.js';
import { DiskFailed } from '../../disk/disk-failed.js';
import type { FrozenVolume, Store, Volume, VolumeName } from '../volume.js';
import { isDamage, markDamaged, randomId, removeStore } from '../volumes/directory.js';
import type { StoreOptions } from '../volumes/store.js';
import { LogReferences, type Reference } from './log-references.js';

/** What the stores need of their node. */
export interface StoreUser {
  /** Resolves with false if the engine cannot load. */
  loadEngine(): Promise<boolean>;
  open(options: Pick<StoreOptions, 'path' | 'id' | 'mode' | 'onFailure'>): Promise<Store>;
  /** The volumes that states and drafts name. */
  inUse(): readonly VolumeName[];
  /** Whoever uses this store has to give up. No call of it is open after `closed`. */
  failed(id: string, error: Error, closed: Promise<void>): void;
  warn(text: string): void;
}

/** A new volume, which is held until `release`. */
export interface HeldVolume {
  readonly volume: Volume;
  readonly release: () => void;
}

interface KnownStore {
  readonly id: string;
  readonly family: string;
  readonly path: string;
  readonly opening: Promise<Store>;
  /** Set while it is open. */
  store?: Store | undefined;
  closing?: Promise<void>;
  failure?: DiskFailed;
  /** True if it does not fit a log. It then gets no new volume. */
  isSuspect?: true;
}

/** Equal for the names of one volume. */
export function volumeKey({ store, volume }: VolumeName): string {
  return `${store}/${volume}`;
}

/** Undefined if a volume fits the snapshot that names it (rule CP2). */
export function whyUnfit(group: string, logged: LoggedVolume, volume: Volume | undefined): string | undefined {
  if (volume && volume.version >= logged.base && volume.versionMax <= logged.version) return undefined;
  const what = volume ? `has version ${volume.versionMax}` : 'is missing';
  const needed = `a log of '${group}' needs a version from ${logged.base} to ${logged.version}`;
  return `its volume ${logged.volume} ${what}, and ${needed}; ${lossRemedy}`;
}

/** The stores of one folder. */
export class Stores {
  /** True once the engine has failed to load. */
  lacksEngine = false;
  #loading: Promise<boolean> | undefined;
  readonly #known = new Map<string, KnownStore>();
  readonly #references = new Map<string, LogReferences>();
  readonly #holds = new Set<{ readonly name: VolumeName; readonly isReading: boolean }>();
  readonly #drafts = new WeakMap<LogWriter, readonly VolumeName[]>();
  /** The volumes that were made here, or named by a whole log. */
  readonly #accounted = new Set<string>();
  /** The families that wait for a sweep. */
  readonly #unswept = new Set<string>();
  #sweeping: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(
    private readonly folder: Folder,
    private readonly user: StoreUser,
  ) {}

  /** Loads the engine. Resolves with false if that fails. */
  #hasEngine(): Promise<boolean> {
    return (this.#loading ??= this.user.loadEngine().then((isLoaded) => {
      this.lacksEngine = !isLoaded;
      return isLoaded;
    }));
  }

  /** Undefined unless its store is open. */
  volumeOf({ store, volume }: VolumeName): Volume | undefined {
    return this.#known.get(store)?.store?.volumes.get(volume);
  }

  /** As `volumeOf`, but throws `DiskFailed`. */
  demand(name: VolumeName): Volume {
    const volume = this.volumeOf(name);
    if (volume) return volume;
    const known = this.#known.get(name.store);
    const why = `the volume ${name.volume} is missing; ${lossRemedy}`;
    throw known?.failure ?? new DiskFailed(known?.path ?? this.folder.path, why);
  }

  /** Opens the volumes of a log. Rejects with `DiskFailed` unless each fits its snapshot (rule CP2). */
  async check(group: string, volumes: readonly LoggedVolume[]): Promise<void> {
    for (const logged of volumes) {
      const known = await this.#reopen(group, logged.store);
      const why = whyUnfit(group, logged, this.volumeOf(logged));
      this.#accounted.add(volumeKey(logged));
      if (why === undefined) continue;
      known.isSuspect = true;
      throw new DiskFailed(known.path, why, 0);
    }
  }

  /** Damage lasts. After another failure, such as a full disk, the store gets a new try. */
  async #reopen(group: string, id: string): Promise<KnownStore> {
    const before = this.#known.get(id);
    if (before?.failure && !isDamage(before.failure)) {
      await before.closing;
      if (this.#known.get(id) === before) this.#known.delete(id);
    }
    const known = this.#known.get(id) ?? this.#open(group, id, 'write');
    await known.opening;
    if (known.failure) throw known.failure;
    return known;
  }

  #open(group: string, id: string, mode: 'create' | 'write'): KnownStore {
    const path = join(this.folder.path, storeName(group, id));
    if (this.#isClosed) throw new DiskFailed(path, 'the node has closed it; start the node again');
    this.folder.checkHeld();
    if (mode === 'write' && !this.folder.files.exists(path))
      throw new DiskFailed(path, `the store is missing; ${lossRemedy}`, 0);
    const onFailure = (error: Error): void => this.fail({ store: id }, error);
    const opening = this.user.open({ path, id, mode, onFailure }).then(
      (store) => (known.store = store),
      (error: unknown) => Promise.reject((known.failure = failure(path, error))),
    );
    const known: KnownStore = { id, family: familyOf(group), path, opening };
    this.#known.set(id, known);
    return known;
  }

  /** Makes an empty volume for a shard of this group's type; undefined without the engine. Rejects with `DiskFailed`. */
  async create(group: string, version: number): Promise<HeldVolume | undefined> {
    if (!(await this.#hasEngine())) return undefined;
    const known = this.#storeFor(group);
    const name = { store: known.id, volume: randomId(this.folder.files) };
    const release = this.hold(name);
    this.#accounted.add(volumeKey(name));
    try {
      return { volume: await (await known.opening).create(version, name.volume), release };
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Prefers a store in use, so that the others become empty. */
  #storeFor(group: string): KnownStore {
    const family = familyOf(group);
    const fit = [...this.#known.values()].filter((each) => each.family === family && !each.failure && !each.isSuspect);
    const used = new Set(fit.length > 1 ? this.user.inUse().map(({ store }) => store) : []);
    return fit.find(({ id }) => used.has(id)) ?? fit[0] ?? this.#open(group, randomId(this.folder.files), 'create');
  }

  /** Keeps a volume until the result is called. No member writes it meanwhile, unless it is held for `reading`. */
  hold(name: VolumeName, purpose?: 'reading'): () => void {
    const hold = { name, isReading: purpose === 'reading' };
    this.#holds.add(hold);
    return () => {
      const known = this.#known.get(name.store);
      if (this.#holds.delete(hold) && known) this.sweepSoon(known.family);
    };
  }

  /** The volumes that are held against writes. */
  get held(): VolumeName[] {
    return [...this.#holds].filter(({ isReading }) => !isReading).map(({ name }) => name);
  }

  /** Keeps a draft's volumes until it is published or closed, which may be after its member's end. Throws `DiskFailed`. */
  noteDraft(writer: LogWriter, names: readonly VolumeName[]): void {
    // a joiner's store may have failed while it fetched
    for (const name of names) this.demand(name);
    this.#drafts.set(writer, names);
  }

  /** The volumes that drafts name. */
  drafted(except?: LogWriter): VolumeName[] {
    const drafts = [...this.folder.writers].filter((writer) => !writer.isPublished && writer !== except);
    return drafts.flatMap((writer) => this.#drafts.get(writer) ?? []);
  }

  /** Freezes volumes, and holds each until it is closed. Throws `DiskFailed`. */
  freeze(names: readonly VolumeName[]): FrozenVolume[] {
    const volumes = names.map((name) => this.demand(name));
    return volumes.map((volume) => {
      const frozen = volume.freeze();
      const close = frozen.close.bind(frozen);
      const release = this.hold(volume.name, 'reading');
      frozen.close = () => {
        close();
        release();
      };
      return frozen;
    });
  }

  /** What the logs of a family name. */
  references(family: string): Promise<Reference[]> {
    return this.#references.getOrInsertComputed(family, () => new LogReferences(this.folder, family)).lasting();
  }

  /** A read or a write has failed: closes the store, and ends its users (rule CP8). */
  fail({ store }: Pick<VolumeName, 'store'>, error: unknown): void {
    const known = this.#known.get(store);
    if (!known || this.#isClosed) return;
    known.failure ??= failure(known.path, error);
    if (isDamage(known.failure)) markDamaged(this.folder.files, known.path);
    this.user.failed(store, known.failure, closeStore(known));
  }

  /** Removes those volumes and stores of a family that nothing names (rule CP4). */
  sweepSoon(family: string): void {
    if (this.#unswept.has(family) || this.#isClosed) return;
    this.#unswept.add(family);
    this.#sweeping = this.#sweeping
      .then(() => this.#sweep(family))
      .catch((error: unknown) => {
        if (!this.#isClosed) this.user.warn(`unused rows stay on disk for now: ${String(error)}`);
      });
  }

  /** Resolves when the sweeps so far have ended. */
  get swept(): Promise<void> {
    return this.#sweeping;
  }

  async #sweep(family: string): Promise<void> {
    const { files, path } = this.folder;
    this.#unswept.delete(family);
    const names = files.exists(path) ? storesOf(family, files.list(path)) : [];
    if (names.length === 0) return;
    const logs = await this.references(family);
    if (this.#isClosed) return;
    this.folder.checkHeld();
    const held = [...this.#holds].map(({ name }) => name);
    const named = [...logs.flatMap(({ volumes = [] }) => volumes), ...this.drafted(), ...this.user.inUse(), ...held];
    const isInDoubt = logs.some((log) => !log.volumes && !asideEnd.test(log.path));
    const keys = new Set(named.map(volumeKey));
    const isSpare = (key: string): boolean => !keys.has(key) && (!isInDoubt || this.#accounted.has(key));
    // all is decided and out of reach in this turn, so no later draft can name it
    const removals = names.flatMap((name) => {
      const { id } = must(parseStoreName(name), 'the name of a store');
      if (!isInDoubt && !named.some(({ store }) => store === id)) return this.#removeStore(id, join(path, name));
      const known = this.#known.get(id);
      const volumes = known?.store && !known.isSuspect ? [...known.store.volumes.values()] : [];
      return volumes.filter((volume) => isSpare(volumeKey(volume.name))).map((volume) => this.#removeVolume(volume));
    });
    await Promise.allSettled(removals);
    await Promise.all(removals);
  }

  #removeVolume(volume: Volume): Promise<void> {
    this.#accounted.delete(volumeKey(volume.name));
    return volume.remove();
  }

  async #removeStore(id: string, path: string): Promise<void> {
    const known = this.#known.get(id);
    this.#known.delete(id);
    for (const key of this.#accounted) if (key.startsWith(`${id}/`)) this.#accounted.delete(key);
    if (known) await closeStore(known);
    await removeStore(this.folder.files, path);
  }

  /** Call it before the folder gives up its lock. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#known.values()].map(closeStore));
    await this.#sweeping;
  }
}

function closeStore(known: KnownStore): Promise<void> {
  known.store = undefined;
  return (known.closing ??= known.opening.then(
    (store) => store.close(),
    () => undefined,
  ));
}
