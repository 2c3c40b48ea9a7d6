/**
 * The *trail* of a connection records which entries of its server's journal the client was sent. A server notices a
 * lost connection late, and does not know what has arrived. From the trail and the client's last offset it computes
 * what it has sent since.
 */
import type { Room } from 'socket.io-adapter';
import { bytesOf, type PackedCommand } from '../format.js';
import { isFor, type EventJournal } from './journal.js';

/** The trail of a client that connects now. */
export function beginTrail(namespace: string, journal: EventJournal, base: string | undefined, replayed: number) {
  const origin = journal.next - 1;
  return {
    namespace,
    journal: journal.id,
    /** The position before the connection began. */
    origin,
    /** The offset with which the client came. */
    base,
    /** How many missed events the client got when it came. */
    replayed,
    /** The positions of the latest events for this client, at first after `origin`; and the time of the last. */
    recent: [origin],
    lastAt: -Infinity,
    /** The positions of the events before and after each recent pause. So a quiet client's offset outlasts its entry. */
    pauses: [] as [before: number, after: number][],
    /** Recent changes of rooms, each with the first position for which it holds. */
    changes: [] as [position: number, room: Room, isIn: boolean][],
    /** The rooms are known from this position on. */
    known: origin,
    /** An earlier offset is refused, since the server has missed commands after it. */
    floor: origin,
  };
}

/** Plain data, since it goes to the successor of its server. */
export type Trail = ReturnType<typeof beginTrail>;

/** A trail forgets older pauses, events and changes. A client that needs one of them is not recovered. */
const pausesMax = 16;
const recentMax = 32;
const changesMax = 256;
/** Events that are closer to each other leave the journal at about the same time. */
const pauseMillis = 1000;

/** The offset of the event at a position. */
export function offsetAt(journal: string, position: number): string {
  return `${journal}.${position}`;
}

/** The offset of a missed event that a client gets when it comes, from 1. */
export function replayOffset({ journal, origin }: Trail, number: number): string {
  return `${journal}.${origin}+${number}`;
}

/** Notes that the client was sent the event at this position. */
export function noteEvent(trail: Trail, position: number, now: number): void {
  if (now - trail.lastAt >= pauseMillis && trail.pauses.push([lastOf(trail), position]) > pausesMax)
    trail.pauses.shift();
  if (trail.recent.push(position) > recentMax) trail.recent.shift();
  trail.lastAt = now;
}

/** Notes that the client has joined or left a room. */
export function noteChange(trail: Trail, journal: EventJournal, room: Room, isIn: boolean): void {
  const { changes } = trail;
  changes.push([journal.next, room, isIn]);
  while (changes[0] && (changes.length > changesMax || changes[0][0] <= journal.first)) {
    trail.known = changes[0][0];
    changes.shift();
  }
}

/** A connection that has ended: its trail, the journal's next position and its rooms at that time. */
export interface EndedConnection {
  readonly trail: Trail;
  readonly end: number;
  readonly rooms: readonly Room[];
}

/**
 * The events that the client was sent after the one with this offset. Undefined if that is not known. `replay` has
 * those that it got when it came, if they are still kept.
 */
export function sentAfter(
  ended: EndedConnection,
  offset: string,
  journal: EventJournal,
  replay?: PackedCommand[],
): PackedCommand[] | undefined {
  const { trail } = ended;
  const place = placeOf(trail, offset);
  if (!place || place.position < trail.floor) return undefined;
  const unreplayed = place.replayed === trail.replayed ? [] : replay?.slice(place.replayed);
  if (!unreplayed || place.position === lastOf(trail)) return unreplayed;
  const from = trail.pauses.find(([before]) => before === place.position)?.[1] ?? place.position + 1;
  const later = eventsOf(ended, journal, from);
  return later && [...unreplayed, ...later];
}

/** The last events that a client was sent. One that comes with `offsets[i]` has missed those from `events[i]` on. */
export function tailOf(
  trail: Trail,
  journal: EventJournal,
  bytesMax: number,
): { offsets: string[]; events: PackedCommand[] } {
  const offsets: string[] = [];
  const events: PackedCommand[] = [];
  let bytes = 0;
  for (const position of trail.recent.toReversed()) {
    const first = trail.replayed > 0 ? replayOffset(trail, trail.replayed) : trail.base;
    const offset = position === trail.origin ? first : offsetAt(trail.journal, position);
    if (offset === undefined || position < trail.floor) break;
    offsets.unshift(offset);
    const entry = position === trail.origin ? undefined : journal.slice(position, position + 1)?.[0];
    if (entry?.effect.kind !== 'event' || !entry.effect.parcel || (bytes += bytesOf(entry.effect)) > bytesMax) break;
    events.unshift(entry.effect.parcel);
  }
  // no offset is known before the earliest event
  return { offsets, events: events.slice(events.length - offsets.length + 1) };
}

function lastOf({ recent, origin }: Trail): number {
  return recent.at(-1) ?? origin;
}

/** How far a client with this offset has come. Undefined if it cannot have got the offset in this connection. */
function placeOf(trail: Trail, offset: string): { position: number; replayed: number } | undefined {
  const { origin, replayed } = trail;
  if (offset === trail.base) return { position: origin, replayed: 0 };
  const number = Number(/\d+$/.exec(offset.slice(-20))?.[0]);
  if (offset === replayOffset(trail, number) && number <= replayed) return { position: origin, replayed: number };
  const isSent = offset === offsetAt(trail.journal, number) && number > origin && number <= lastOf(trail);
  return isSent ? { position: number, replayed } : undefined;
}

/** Picks the client's events by the rooms that it had at each. It goes backwards, and undoes the changes. */
function eventsOf(ended: EndedConnection, journal: EventJournal, from: number): PackedCommand[] | undefined {
  const { trail, end } = ended;
  const entries = from >= trail.known && journal.slice(from, end);
  if (!entries) return undefined;
  const rooms = new Set(ended.rooms);
  const changes = [...trail.changes];
  const events: PackedCommand[] = [];
  for (const [index, entry] of [...entries.entries()].reverse()) {
    for (let change = changes.at(-1); change && change[0] > from + index; change = changes.at(-1)) {
      changes.pop();
      if (change[2]) rooms.delete(change[1]);
      else rooms.add(change[1]);
    }
    if (entry.effect.kind !== 'event' || !isFor(entry, trail.namespace, rooms)) continue;
    if (!entry.effect.parcel) return undefined;
    events.push(entry.effect.parcel);
  }
  return events.reverse();
}
