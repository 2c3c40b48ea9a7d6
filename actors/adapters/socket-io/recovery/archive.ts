/**
 * What a server keeps for clients that may come back: their sessions, its own journal, and the journals of servers that
 * have closed. Everything ends by age, or earlier by size, the oldest first. Who needs what is gone is not recovered.
 */
import type { Room } from 'socket.io-adapter';
import { bytesOf, type Parcel, type Result } from '../format.js';
import { type Cut, type Entry, follow, Journal, type Seen, unseen } from './journal.js';
import { type Ended, sentAfter, type Trail } from './trail.js';

/** How much an archive keeps. */
export interface Limits {
  /** Half of it is for journals, a quarter for sessions, and a quarter for replays. */
  readonly maxBytes: number;
  /** How long a client may be away. */
  readonly awayMillis: number;
  /** How long a lost connection may go unnoticed. */
  readonly unnoticedMillis: number;
}

/** The state of a client that is away. `data` is missing if it cannot be sent; `live` is the object itself. */
export interface Session extends Ended {
  readonly sid: string;
  readonly pid: string;
  readonly data: Result | undefined;
  readonly live?: { readonly data: unknown } | undefined;
  readonly at: number;
}

/** A session, brought up to the present. */
export interface Found extends Pick<Session, 'sid' | 'data' | 'live'> {
  readonly rooms: readonly Room[];
  readonly missed: Parcel[];
}

/** A piece of an archive on its way to the heir. Entries follow their journal. Times are ages, as negative numbers. */
export type Piece =
  | { readonly journal: Pick<Journal, 'id' | 'first' | 'sequel'> }
  | { readonly entry: Entry }
  | { readonly session: Session };

/** Values in the order of their coming, up to a size. */
class Shelf<Key, Value> {
  readonly items = new Map<Key, { readonly value: Value; readonly bytes: number }>();
  #bytes = 0;

  constructor(readonly maxBytes: number) {}

  put(key: Key, value: Value): void {
    this.take(key);
    const bytes = bytesOf(value);
    if (bytes > this.maxBytes) return;
    this.items.set(key, { value, bytes });
    this.#bytes += bytes;
    if (this.#bytes <= this.maxBytes) return;
    for (const oldest of this.items.keys()) {
      this.take(oldest);
      if (this.#bytes <= this.maxBytes) return;
    }
  }

  take(key: Key): Value | undefined {
    const item = this.items.get(key);
    this.items.delete(key);
    this.#bytes -= item?.bytes ?? 0;
    return item?.value;
  }
}

/** The archive of one server. */
export class Archive {
  readonly own: Journal;
  readonly #limits: Limits;
  readonly #journals = new Map<string, { readonly journal: Journal; readonly at: number }>();
  readonly #sessions: Shelf<string, Session>;
  /** The objects of the programs, apart from what is measured. */
  readonly #live = new WeakMap<Session, Session['live']>();
  /** The missed events that clients got when they came. A client may be lost again before it has them all. */
  readonly #replays: Shelf<Trail, { readonly parcels: Parcel[]; readonly at: number }>;
  readonly #seen = new Map<string, { readonly number: number; readonly at: number }>();

  constructor(id: string, limits: Limits) {
    this.own = new Journal(id);
    this.#limits = limits;
    this.#journals.set(id, { journal: this.own, at: Infinity });
    this.#sessions = new Shelf(limits.maxBytes / 4);
    this.#replays = new Shelf(limits.maxBytes / 4);
  }

  /** Whether a client may still come back. */
  get hasSessions(): boolean {
    return this.#sessions.items.size > 0;
  }

  /** The commands that this server has had. */
  get seen(): Seen {
    return [...this.#seen].map(([origin, { number }]) => [origin, number]);
  }

  /** Adds an entry to the server's own journal, and returns its position. */
  add(entry: Entry): number {
    if (entry.stamp) this.#seen.set(entry.stamp.origin, { number: entry.stamp.number, at: entry.at });
    const position = this.own.add(entry);
    this.#shrink();
    return position;
  }

  /** Keeps a session. */
  keep({ live, ...session }: Session): void {
    this.#sessions.put(session.pid, session);
    this.#live.set(session, live);
  }

  /** Keeps the missed events that a client gets now. */
  keepReplay(trail: Trail, parcels: Parcel[]): void {
    if (parcels.length > 0) this.#replays.put(trail, { parcels, at: performance.now() });
  }

  /** Gives a session out, once. Undefined if it is not here, or if some of what the client has missed is not. */
  take(within: string, pid: string, offset: string): Found | undefined {
    if (this.#sessions.items.get(pid)?.value.trail.namespace !== within) return undefined;
    const session = this.#sessions.take(pid) as Session;
    const { trail, end, sid, data } = session;
    const replay = this.#replays.take(trail)?.parcels;
    const journal = this.#journals.get(trail.journal)?.journal;
    if (!journal || performance.now() - session.at > this.#limits.awayMillis) return undefined;
    const missed = sentAfter(session, offset, journal, replay);
    const later = this.#entriesFrom(journal, end);
    const rooms = new Set(session.rooms);
    if (!missed || !later || !follow(later, within, rooms, missed)) return undefined;
    return { sid, data, live: this.#live.get(session), rooms: [...rooms], missed };
  }

  /** Drops what is too old. */
  expire(): void {
    const { awayMillis, unnoticedMillis } = this.#limits;
    const now = performance.now();
    const isOld = ({ at }: { readonly at: number }): boolean => now - at > awayMillis + unnoticedMillis;
    for (const [pid, { value }] of this.#sessions.items) if (now - value.at > awayMillis) this.#sessions.take(pid);
    for (const [trail, { value }] of this.#replays.items) if (isOld(value)) this.#replays.take(trail);
    for (const [origin, last] of this.#seen) if (isOld(last)) this.#seen.delete(origin);
    for (const [id, kept] of this.#journals) {
      const { journal } = kept;
      while (journal.oldest && isOld(journal.oldest)) journal.shift();
      if (isOld(kept)) this.#journals.delete(id);
    }
  }

  /** Drops all sessions and entries. */
  clear(): void {
    for (const pid of this.#sessions.items.keys()) this.#sessions.take(pid);
    for (const trail of this.#replays.items.keys()) this.#replays.take(trail);
    for (const id of this.#journals.keys()) if (id !== this.own.id) this.#journals.delete(id);
    this.own.interrupt();
  }

  /** Gives all sessions out, with the journals that they need. */
  bequeath(): Piece[] {
    const now = performance.now();
    const journals = [...this.#journals.values()].flatMap(({ journal }): Piece[] => [
      { journal: { id: journal.id, first: journal.first, sequel: journal.sequel } },
      ...(journal.slice(journal.first) ?? []).map((entry) => ({ entry: { ...entry, at: entry.at - now } })),
    ]);
    const sessions = [...this.#sessions.items.values()].map(({ value }) => ({ ...value, at: value.at - now }));
    this.clear();
    return [...journals, ...sessions.map((session) => ({ session }))];
  }

  /** Takes what another server has bequeathed at the time `at`. That server's own journal goes on at the cut. */
  inherit(pieces: readonly Piece[], cut: Cut, at: number): void {
    let journal: Journal | undefined;
    for (const piece of pieces) {
      if ('entry' in piece) journal?.add({ ...piece.entry, at: piece.entry.at + at });
      else if ('session' in piece) this.keep({ ...piece.session, at: piece.session.at + at });
      else {
        journal = new Journal(piece.journal.id, piece.journal.first);
        journal.sequel = piece.journal.sequel ?? cut;
        this.#journals.set(journal.id, { journal, at });
      }
    }
    this.#shrink();
  }

  /** The entries from a position to the present. What an heir does only to its own clients is not among them. */
  #entriesFrom(journal: Journal, position: number): Entry[] | undefined {
    const entries = journal.slice(position);
    if (!entries || !journal.sequel) return entries;
    const { journal: id, position: cut, seen } = journal.sequel;
    const sequel = this.#journals.get(id)?.journal;
    const later = sequel && this.#entriesFrom(sequel, cut);
    return later && entries.concat(unseen(later, seen).filter(({ target }) => !target.flags.local));
  }

  #shrink(): void {
    const journals = [...this.#journals.values()].map(({ journal }) => journal);
    const ageOf = ({ oldest }: Journal): number => oldest?.at ?? Infinity;
    while (journals.reduce((sum, { bytes }) => sum + bytes, 0) > this.#limits.maxBytes / 2) {
      journals.reduce((one, other) => (ageOf(other) < ageOf(one) ? other : one)).shift();
    }
  }
}
