/**
 * A journal lists what a server has done to its clients, in that server's order: events, joins, leaves and
 * disconnections. Each entry has a position. The offset that a client gets with an event names journal and position.
 *
 * When a client reconnects to another server, or a server closes, a journal continues in that of the new server. The
 * pair of positions at which that happens is a *switch*.
 */
import type { Room } from 'socket.io-adapter';
import type { SocketSelection } from '../commands.js';
import type { PackedCommand } from '../format.js';
import type { CommandId } from '../servers.js';

/** What an entry does to a client. An event that failed to pack has no `parcel`, and cannot be replayed. */
export type ClientEffect =
  | { readonly kind: 'event'; readonly parcel?: PackedCommand }
  | { readonly kind: 'join' | 'leave'; readonly changed: readonly Room[] }
  | { readonly kind: 'disconnect' };

/** One command in a journal. `at` is this process's `performance.now()`. */
export interface JournalEntry {
  readonly effect: ClientEffect;
  readonly namespace: string;
  readonly target: SocketSelection;
  readonly stamp: CommandId | undefined;
  readonly at: number;
  readonly bytes: number;
}

/** For each origin, the number of the last command that a server has had. */
export type SeenCommands = readonly (readonly [origin: string, number: number])[];

/**
 * Where a history goes on at another server: at `position` of `journal`, without the commands that are `seen`.
 *
 * That server notes its position, and then sends its request. By causal order, the request follows every command that
 * the asker had by then, and the answer follows every command that the other had. So a switch neither loses nor
 * duplicates a command.
 */
export interface JournalSwitch {
  readonly journal: string;
  readonly position: number;
  readonly seen: SeenCommands;
}

/** The entries from `first` to before `next`. */
export class EventJournal {
  /** Set if the journal is that of a server which has closed. */
  sequel: JournalSwitch | undefined;
  bytes = 0;
  next: number;
  readonly #entries = new Map<number, JournalEntry>();

  constructor(
    readonly id: string,
    public first = 0,
  ) {
    this.next = first;
  }

  /** The entry that is dropped next, if there is one. */
  get oldest(): JournalEntry | undefined {
    return this.#entries.get(this.first);
  }

  /** Adds an entry, and returns its position. */
  add(entry: JournalEntry): number {
    this.#entries.set(this.next, entry);
    this.bytes += entry.bytes;
    return this.next++;
  }

  /** Drops the oldest entry. */
  shift(): void {
    this.bytes -= this.oldest?.bytes ?? 0;
    this.#entries.delete(this.first++);
  }

  /** Drops all entries, and skips a position: no history from before goes on here. */
  interrupt(): void {
    this.#entries.clear();
    this.bytes = 0;
    this.first = ++this.next;
  }

  /** The entries from one position to before another. Undefined if some are gone. */
  slice(from: number, to = this.next): JournalEntry[] | undefined {
    if (from >= to) return [];
    if (from < this.first) return undefined;
    return Array.from({ length: to - from }, (_, i) => this.#entries.get(from + i) as JournalEntry);
  }
}

/** The entries that a server has not had. */
export function unseen(entries: readonly JournalEntry[], seen: SeenCommands): JournalEntry[] {
  const last = new Map(seen);
  return entries.filter(({ stamp }) => !stamp || stamp.number > (last.get(stamp.origin) ?? 0));
}

/** Whether an entry is for a client of this namespace with these rooms. */
export function isFor({ namespace, target }: JournalEntry, within: string, rooms: ReadonlySet<Room>): boolean {
  const isIn = (room: Room): boolean => rooms.has(room);
  return namespace === within && (target.rooms.length === 0 || target.rooms.some(isIn)) && !target.except.some(isIn);
}

/**
 * Does to an absent client what the entries would have done to a connected one: changes `rooms`, and adds to `missed`.
 * Returns false if the client cannot be recovered.
 */
export function follow(
  entries: readonly JournalEntry[],
  within: string,
  rooms: Set<Room>,
  missed: PackedCommand[],
): boolean {
  for (const entry of entries) {
    if (!isFor(entry, within, rooms)) continue;
    const { effect } = entry;
    if (effect.kind === 'event' && effect.parcel) missed.push(effect.parcel);
    else if (effect.kind === 'join') for (const room of effect.changed) rooms.add(room);
    else if (effect.kind === 'leave') for (const room of effect.changed) rooms.delete(room);
    else return false;
  }
  return true;
}
