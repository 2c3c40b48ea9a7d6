/** The replicated state of one shared map. */
import type { Codec, SummaryTable } from '../../groups/api/index.js';
import { Heap, place } from '../../../lib/heap.js';
import { type Packed, sizeOf } from '../../storage/codec/packed.js';
import { BoundsClaims } from '../link/bounds.js';
import {
  dueMax,
  type Full,
  type Machine,
  nextStamp,
  rowsOf,
  type Saved,
  type MachineContext,
} from '../link/machine.js';
import { type Contests, stepOut, wins } from './contests.js';
import { agePlace, endOf, type EntryMessage, StoredEntry } from './entry.js';

/** How much a map may hold. */
export type MapBounds = Readonly<typeof unbounded>;

/** Keys with their values. */
export type Pairs = readonly (readonly [key: string, data: Packed])[];

/**
 * A `ttl` of 0 means for ever, and null keeps the entry's expiry. `end` is an exact expiry time.
 */
export type MapOp =
  | readonly ['set', key: string, data: Packed, ttl: number, end?: number]
  | readonly ['replace' | 'update', key: string, data: Packed, ttl: number | null, version: number]
  | readonly ['add', key: string, by: number, ttl: number]
  | readonly ['touch', key: string, ttl: number]
  | readonly ['many' | 'seed', pairs: Pairs, ttl: number]
  | readonly ['delete' | 'get' | 'yield', key: string]
  | readonly ['clear' | 'count']
  | readonly ['bound', bounds: Partial<MapBounds>];

/** What has happened to a key. */
export type KeyChange = readonly [
  kind: 'set' | 'deleted' | 'expired' | 'evicted',
  now?: StoredEntry | undefined,
  old?: StoredEntry | undefined,
];

/** The context in which a map applies a message or a view. */
export type MapMachineContext = MachineContext<KeyChange>;

const unbounded = { maxEntries: Infinity, maxBytes: Infinity, whenFull: 'refuse' as 'refuse' | 'evict' };
/** Decides a map's bounds. */
export const claims = new BoundsClaims<MapBounds>(unbounded);

/** After a merge two entries may have the same version. */
const isOlder = (one: StoredEntry, other: StoredEntry) =>
  one.version === other.version ? one.key < other.key : one.version < other.version;
const byEnd = () =>
  new Heap<StoredEntry>(place, (one, other) =>
    one.expiresAt === other.expiresAt ? isOlder(one, other) : one.expiresAt < other.expiresAt,
  );
const byAge = () => new Heap<StoredEntry, typeof agePlace>(agePlace, isOlder);

/** The state machine of a map. */
export class MapState implements Machine<MapOp, KeyChange> {
  readonly entries = new Map<string, StoredEntry>();
  bytes = 0;
  version = 0;
  isSeeded = false;
  contests: Contests = new Map();
  bounds: MapBounds = unbounded;
  /** Copy-on-write: a snapshot or a subscriber may still read the entries up to this version. */
  #lent = 0;
  #byEnd = byEnd();
  /** Only a map that evicts has this. */
  #byAge: ReturnType<typeof byAge> | undefined;

  /** The version up to which the entries came from `initial` or with the state. */
  #given = 0;

  get isWritten(): boolean {
    return this.version !== this.#given;
  }

  contents(codec: Codec): Map<string, unknown> | undefined {
    if (this.entries.size === 0) return undefined;
    return new Map([...this.entries].map(([key, entry]) => [key, entry.read(codec)]));
  }

  apply(op: MapOp, session: string, turn: MapMachineContext): unknown {
    switch (op[0]) {
      case 'set': {
        const end = op[4] ?? endOf(op[3], turn);
        return this.#write(op[1], op[2], end, this.#find(op[1], turn), turn);
      }
      case 'yield':
        return stepOut(this.contests, op[1], session, turn.time);
      case 'update':
      case 'replace': {
        const [kind, key, data, ttl, version] = op;
        const old = this.#find(key, turn);
        const isLatest = (old?.version ?? 0) === version;
        if (!(kind === 'update' ? wins(this.contests, key, session, isLatest, turn.time) : isLatest)) return false;
        return this.#write(key, data, ttl === null ? (old?.expiresAt ?? 0) : endOf(ttl, turn), old, turn) ?? true;
      }
      case 'add':
        return this.#increment(op[1], op[2], op[3], turn);
      case 'touch': {
        const old = this.#find(op[1], turn);
        if (old) this.put(old.key, old.data, endOf(op[2], turn), old, turn);
        return old !== undefined;
      }
      case 'many':
        return this.#writeAll(op[1], op[2], turn);
      case 'seed':
        return this.#seed(op[1], op[2], turn);
      case 'delete': {
        const old = this.#find(op[1], turn);
        if (old) this.remove(old, 'deleted', turn);
        return old !== undefined;
      }
      case 'get':
        return this.#find(op[1], turn)?.row;
      case 'count':
        return this.entries.size;
      case 'clear':
        return this.#clear(turn);
      case 'bound': {
        const [bounds, result] = claims.bind(this.bounds, op[1], session);
        this.setBounds(bounds);
        this.evict(turn);
        return result;
      }
    }
  }

  advance(turn: MapMachineContext): void {
    for (let count = 0; count < dueMax; count++) {
      const { first } = this.#byEnd;
      if (!first || first.expiresAt > turn.time) return;
      this.remove(first, 'expired', turn);
    }
  }

  due(): number | undefined {
    return this.#byEnd.first?.expiresAt;
  }

  drop(sessions: ReadonlySet<string>, turn: MapMachineContext): void {
    const { contests } = this;
    for (const key of contests.keys()) for (const session of sessions) stepOut(contests, key, session, turn.time);
    this.setBounds(claims.drop(this.bounds, sessions));
  }

  save(): Saved {
    const { version, isSeeded, bounds } = this;
    this.#lent = version;
    return {
      head: { version, isSeeded, bounds, contests: structuredClone(this.contests) },
      rows: rowsOf([...this.entries.values()], ({ row }) => row),
    };
  }

  loadHead(head: Pick<MapState, 'version' | 'isSeeded' | 'bounds' | 'contests'>): void {
    this.contests = head.contests;
    this.version = this.#given = head.version;
    this.isSeeded = head.isSeeded;
    this.setBounds(head.bounds);
  }

  loadRow(row: EntryMessage): void {
    this.#insert(new StoredEntry(...row));
  }

  summary(): SummaryTable[] {
    return [
      {
        title: 'Map',
        columns: ['entries', 'bytes', 'with ttl'],
        rows: [[this.entries.size, this.bytes, this.#byEnd.size]],
      },
    ];
  }

  /** The entry of a key, unless its time is up. */
  #find(key: string, turn: MapMachineContext): StoredEntry | undefined {
    const entry = this.entries.get(key);
    if (!entry || entry.expiresAt === 0 || entry.expiresAt > turn.time) return entry;
    this.remove(entry, 'expired', turn);
    return undefined;
  }

  /** Returns null if the entry is not a number. */
  #increment(key: string, by: number, ttl: number, turn: MapMachineContext): number | Full | null {
    const old = this.#find(key, turn);
    const before = old?.data ?? 0;
    if (typeof before !== 'number') return null;
    return this.#write(key, before + by, old?.expiresAt ?? endOf(ttl, turn), old, turn) ?? before + by;
  }

  #write(
    key: string,
    data: Packed,
    end: number,
    old: StoredEntry | undefined,
    turn: MapMachineContext,
  ): Full | undefined {
    const bytes = key.length + sizeOf(data);
    const full = this.#refusal(old ? 0 : 1, bytes - (old?.bytes ?? 0), bytes);
    if (!full) this.put(key, data, end, old, turn);
    return full;
  }

  /** Writes all pairs or none. Their keys differ. */
  #writeAll(pairs: Pairs, ttl: number, turn: MapMachineContext): Full | undefined {
    let [moreEntries, moreBytes, largest] = [0, 0, 0];
    for (const [key, data] of pairs) {
      const old = this.#find(key, turn);
      const bytes = key.length + sizeOf(data);
      moreEntries += old ? 0 : 1;
      moreBytes += bytes - (old?.bytes ?? 0);
      largest = Math.max(largest, bytes);
    }
    const full = this.#refusal(moreEntries, moreBytes, largest);
    if (!full) for (const [key, data] of pairs) this.put(key, data, endOf(ttl, turn), this.entries.get(key), turn);
    return full;
  }

  #seed(pairs: Pairs, ttl: number, turn: MapMachineContext): Full | undefined {
    if (this.isSeeded) return undefined;
    const missing = pairs.filter(([key]) => !this.#find(key, turn));
    const { isWritten } = this;
    const full = this.#writeAll(missing, ttl, turn);
    if (!isWritten) this.#given = this.version;
    this.isSeeded = !full;
    return full;
  }

  #refusal(moreEntries: number, moreBytes: number, largest: number): Full | undefined {
    const { maxEntries, maxBytes, whenFull } = this.bounds;
    const refuses = whenFull === 'refuse';
    if (largest > maxBytes || (refuses && moreBytes > 0 && this.bytes + moreBytes > maxBytes)) {
      return { option: 'maxBytes', limit: maxBytes };
    }
    const isOver = refuses && moreEntries > 0 && this.entries.size + moreEntries > maxEntries;
    return isOver ? { option: 'maxEntries', limit: maxEntries } : undefined;
  }

  protected put(key: string, data: Packed, end: number, old: StoredEntry | undefined, turn: MapMachineContext): void {
    this.version = nextStamp(this.version, turn.time);
    if (turn.emit) this.#lent = this.version;
    if (old) this.#unindex(old);
    const entry =
      old && old.version > this.#lent
        ? this.#index(old.overwrite(data, this.version, end))
        : this.#insert(new StoredEntry(old?.key ?? key, data, this.version, end));
    turn.emit?.(['set', entry, old]);
    this.evict(turn);
  }

  /** Takes an entry with the version that it has, whatever the limits. */
  protected adopt(entry: StoredEntry, old: StoredEntry | undefined, turn: MapMachineContext): void {
    this.#lent = this.version;
    if (old) this.#unindex(old);
    this.#insert(entry);
    turn.emit?.(['set', entry, old]);
  }

  protected evict(turn: MapMachineContext): void {
    const { maxEntries, maxBytes } = this.bounds;
    while (this.#byAge?.first && (this.entries.size > maxEntries || this.bytes > maxBytes)) {
      this.remove(this.#byAge.first, 'evicted', turn);
    }
  }

  #insert(entry: StoredEntry): StoredEntry {
    this.entries.set(entry.key, entry);
    return this.#index(entry);
  }

  #index(entry: StoredEntry): StoredEntry {
    this.bytes += entry.bytes;
    if (entry.expiresAt > 0) this.#byEnd.add(entry);
    this.#byAge?.add(entry);
    return entry;
  }

  #unindex(entry: StoredEntry): void {
    this.bytes -= entry.bytes;
    if (entry.expiresAt > 0) this.#byEnd.remove(entry);
    this.#byAge?.remove(entry);
  }

  protected remove(entry: StoredEntry, why: KeyChange[0], turn: MapMachineContext): void {
    this.entries.delete(entry.key);
    this.#unindex(entry);
    turn.emit?.([why, undefined, entry]);
  }

  #clear({ emit }: MapMachineContext): void {
    if (emit) for (const entry of this.entries.values()) emit(['deleted', undefined, entry]);
    this.entries.clear();
    this.bytes = 0;
    this.#byEnd = byEnd();
    this.#byAge &&= byAge();
  }

  setBounds(bounds: MapBounds): void {
    this.bounds = bounds;
    if (bounds.whenFull === 'refuse') this.#byAge = undefined;
    else if (!this.#byAge) {
      this.#byAge = byAge();
      for (const entry of this.entries.values()) this.#byAge.add(entry);
    }
  }
}
