/**
 * What a server keeps for clients that may come back: their sessions, its own journal, the journals of servers that
 * have closed, and copies of other servers' sessions. Everything expires by age. At the size limit, the oldest is
 * evicted earlier. A client that needs something that is gone is not recovered.
 */
import type { Room } from 'socket.io-adapter';
import type { PackedCommand, PackedResult } from '../format.js';
import { type JournalSwitch, type JournalEntry, follow, EventJournal, type SeenCommands, unseen } from './journal.js';
import { BoundedCache } from './bounded-cache.js';
import { type EndedConnection, sentAfter, tailOf, type Trail } from './trail.js';

/** How much an archive keeps. */
export interface Limits {
  /** Half of it is for journals, a quarter for sessions, and an eighth each for replays and copies. */
  readonly maxBytes: number;
  /** How long a client may be away. */
  readonly awayMillis: number;
  /** How long a lost connection may go unnoticed. */
  readonly unnoticedMillis: number;
}

/** The state of a client that is away. `data` is missing if it cannot be sent; `live` is the object itself. */
export interface ArchivedSession extends EndedConnection {
  readonly sid: string;
  readonly pid: string;
  readonly data: PackedResult | undefined;
  readonly live?: { readonly data: unknown } | undefined;
  readonly at: number;
  /** Set after a failed attempt to come back: what the client had missed by then. */
  readonly replay?: PackedCommand[];
}

/** A session, brought up to the present. */
export interface RecoveredSession extends Pick<ArchivedSession, 'sid' | 'data' | 'live'> {
  readonly rooms: readonly Room[];
  readonly missed: PackedCommand[];
  /** Set if this comes from a copy: the server that had the session. */
  readonly owner?: string | undefined;
  /** How long the client has been away, in milliseconds. */
  readonly age: number;
}

/** A session's copy, in case its server dies. A client that comes with `offsets[i]` needs `missed` from `i` on. */
export interface SessionBackup
  extends Omit<RecoveredSession, 'live' | 'owner' | 'age'>, Pick<ArchivedSession, 'pid' | 'at'> {
  readonly within: string;
  readonly offsets: readonly string[];
}

/** How many bytes a copy holds of the last events sent to its client. The client has probably received them. */
const tailBytesMax = 8 * 1024;

/** A piece of an archive for the successor. Entries follow their journal. Times are negative offsets from now. */
export type Piece =
  | { readonly journal: Pick<EventJournal, 'id' | 'first' | 'sequel'> }
  | { readonly entry: JournalEntry }
  | { readonly session: ArchivedSession };

/** The archive of one server. */
export class Archive {
  readonly own: EventJournal;
  readonly #limits: Limits;
  readonly #journals = new Map<string, { readonly journal: EventJournal; readonly at: number }>();
  readonly #sessions: BoundedCache<string, ArchivedSession, ArchivedSession['live']>;
  /** The missed events that clients got when they came. A client may be lost again before it has them all. */
  readonly #replays: BoundedCache<Trail, { readonly parcels: PackedCommand[]; readonly at: number }>;
  readonly #copies: BoundedCache<string, SessionBackup & { readonly owner: string }, JournalSwitch>;
  readonly #seen = new Map<string, { readonly number: number; readonly at: number }>();

  constructor(id: string, limits: Limits) {
    this.own = new EventJournal(id);
    this.#limits = limits;
    this.#journals.set(id, { journal: this.own, at: Infinity });
    this.#sessions = new BoundedCache(limits.maxBytes / 4);
    this.#replays = new BoundedCache(limits.maxBytes / 8);
    this.#copies = new BoundedCache(limits.maxBytes / 8);
  }

  /** Whether a client may still come back. */
  get hasSessions(): boolean {
    return this.#sessions.items.size > 0;
  }

  /** The commands that this server has had. */
  get seen(): SeenCommands {
    return [...this.#seen].map(([origin, { number }]) => [origin, number]);
  }

  /** Adds an entry to the server's own journal, and returns its position. */
  add(entry: JournalEntry): number {
    if (entry.stamp) this.#seen.set(entry.stamp.origin, { number: entry.stamp.number, at: entry.at });
    const position = this.own.add(entry);
    this.#shrink();
    return position;
  }

  /** Keeps a session. */
  keep({ live, ...session }: ArchivedSession): void {
    this.#sessions.put(session.pid, session, live);
  }

  /** Keeps the missed events that a client gets now. */
  keepReplay(trail: Trail, parcels: PackedCommand[]): void {
    if (parcels.length > 0) this.#replays.put(trail, { parcels, at: performance.now() }, undefined);
  }

  /** Removes a session and returns it. Undefined if it is not here, or if some of what the client has missed is not. */
  take(within: string, pid: string, offset: string): RecoveredSession | undefined {
    const item = this.#sessions.items.get(pid);
    if (item?.value.trail.namespace !== within) return undefined;
    this.#sessions.take(pid);
    const { value: session, extra: live } = item;
    const { trail, end, sid, data } = session;
    const replay = this.#replays.take(trail)?.parcels ?? session.replay;
    const journal = this.#journals.get(trail.journal)?.journal;
    if (!journal || performance.now() - session.at > this.#limits.awayMillis) return undefined;
    const missed = sentAfter(session, offset, journal, replay);
    const later = this.#entriesFrom(journal, end);
    const rooms = new Set(session.rooms);
    if (!missed || !later || !follow(later, within, rooms, missed)) return undefined;
    return { sid, data, live, rooms: [...rooms], missed, age: performance.now() - session.at };
  }

  /** A copy of a session, if it is still here. Its time is its age, as a negative number. */
  copy(pid: string): SessionBackup | undefined {
    const session = this.#sessions.items.get(pid)?.value;
    const later = session && this.own.slice(session.end);
    if (!later || !session.data || session.trail.journal !== this.own.id) return undefined;
    const { trail, sid, data, at, replay } = session;
    const whole = replay && { offsets: [trail.base as string], events: [...replay] };
    const { offsets, events: missed } = whole ?? tailOf(trail, this.own, tailBytesMax);
    const rooms = new Set(session.rooms);
    if (!follow(later, trail.namespace, rooms, missed)) return undefined;
    return { sid, pid, within: trail.namespace, data, rooms: [...rooms], offsets, missed, at: at - performance.now() };
  }

  /** Keeps the copies that the server `owner` has made at the time `at`. */
  keepCopies(owner: string, copies: readonly SessionBackup[], journalSwitch: JournalSwitch, at: number): void {
    for (const copy of copies) this.#copies.put(copy.pid, { ...copy, at: copy.at + at, owner }, journalSwitch);
  }

  /** Removes a copy and returns it. Every claim must call this, so that no copy outlasts its session. */
  takeCopy(within: string, pid: string, offset: string): RecoveredSession | undefined {
    const item = this.#copies.items.get(pid);
    if (item?.value.within !== within) return undefined;
    this.#copies.take(pid);
    const { sid, data, owner, offsets, at, ...copy } = item.value;
    const [later, age] = [this.#entriesAfter(item.extra), performance.now() - at];
    if (!later || !offsets.includes(offset) || age > this.#limits.awayMillis) return undefined;
    const [rooms, missed] = [new Set(copy.rooms), copy.missed.slice(offsets.indexOf(offset))];
    return follow(later, within, rooms, missed) ? { sid, data, rooms: [...rooms], missed, owner, age } : undefined;
  }

  /** Drops the copies of a server that closes. Its successor knows better. */
  dropCopies(owner: string): void {
    this.#copies.drop((copy) => copy.owner === owner);
  }

  /** Drops what is too old. */
  expire(): void {
    const { awayMillis, unnoticedMillis } = this.#limits;
    const now = performance.now();
    const isOld = ({ at }: { readonly at: number }): boolean => now - at > awayMillis + unnoticedMillis;
    for (const cache of [this.#sessions, this.#copies]) cache.drop(({ at }) => now - at > awayMillis);
    this.#replays.drop(isOld);
    for (const [origin, last] of this.#seen) if (isOld(last)) this.#seen.delete(origin);
    for (const [id, kept] of this.#journals) {
      const { journal } = kept;
      while (journal.oldest && isOld(journal.oldest)) journal.shift();
      if (isOld(kept)) this.#journals.delete(id);
    }
  }

  /** Drops all sessions and entries. */
  clear(): void {
    for (const cache of [this.#sessions, this.#replays, this.#copies]) cache.drop(() => true);
    for (const id of this.#journals.keys()) if (id !== this.own.id) this.#journals.delete(id);
    this.own.interrupt();
  }

  /** Removes all sessions for a handoff, and returns them with the journals that they need. */
  handOff(): Piece[] {
    const now = performance.now();
    const journals = [...this.#journals.values()].flatMap(({ journal }): Piece[] => [
      { journal: { id: journal.id, first: journal.first, sequel: journal.sequel } },
      ...(journal.slice(journal.first) ?? []).map((entry) => ({ entry: { ...entry, at: entry.at - now } })),
    ]);
    const sessions = [...this.#sessions.items.values()].map(({ value }) => ({ ...value, at: value.at - now }));
    this.clear();
    return [...journals, ...sessions.map((session) => ({ session }))];
  }

  /** Takes what another server has handed off at the time `at`. That server's journal continues at the switch. */
  inherit(pieces: readonly Piece[], journalSwitch: JournalSwitch, at: number): void {
    let journal: EventJournal | undefined;
    for (const piece of pieces) {
      if ('entry' in piece) journal?.add({ ...piece.entry, at: piece.entry.at + at });
      else if ('session' in piece) this.keep({ ...piece.session, at: piece.session.at + at });
      else {
        journal = new EventJournal(piece.journal.id, piece.journal.first);
        journal.sequel = piece.journal.sequel ?? journalSwitch;
        this.#journals.set(journal.id, { journal, at });
      }
    }
    this.#shrink();
  }

  /** The entries from a position to the present. */
  #entriesFrom(journal: EventJournal, position: number): JournalEntry[] | undefined {
    const entries = journal.slice(position);
    if (!entries || !journal.sequel) return entries;
    const later = this.#entriesAfter(journal.sequel);
    return later && entries.concat(later);
  }

  /** The entries from a switch to the present. What a server does only to its own clients is not among them. */
  #entriesAfter({ journal: id, position, seen }: JournalSwitch): JournalEntry[] | undefined {
    const journal = this.#journals.get(id)?.journal;
    const entries = journal && this.#entriesFrom(journal, position);
    return entries && unseen(entries, seen).filter(({ target }) => !target.flags.local);
  }

  #shrink(): void {
    const journals = [...this.#journals.values()].map(({ journal }) => journal);
    const ageOf = ({ oldest }: EventJournal): number => oldest?.at ?? Infinity;
    while (journals.reduce((sum, { bytes }) => sum + bytes, 0) > this.#limits.maxBytes / 2) {
      journals.reduce((one, other) => (ageOf(other) < ageOf(one) ? other : one)).shift();
    }
  }
}
