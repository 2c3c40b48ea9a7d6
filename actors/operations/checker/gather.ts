/**
 * Reads the records, once and in order, into a {@link History}. The records of one process must stand in the order in
 * which it wrote them. It does not matter how the records of different processes are interleaved.
 */
import type { Traced } from '../../../lib/trace/format.js';
import type { Of, StateIn, TracedView } from './history.js';
import { domainGroup, History, Multicast, Process, Stay, TracedGroup, TracedMembership, Track } from './history.js';
import { settle } from './settle.js';
import { type Findings, violate } from './finding.js';
import { afterEnd } from './properties/leaving.js';

/** Gathers and settles a history. `alive` are the processes that live at the end of the run. */
export function gather(
  found: Findings,
  records: readonly Traced[],
  quiesced: boolean,
  alive: Iterable<string> = survivorsIn(records),
): History {
  const history = new History(found, records, quiesced, new Set(alive));
  records.forEach((record, at) => {
    const process = history.processes.getOrInsertComputed(record.p, () => new Process(record.p));
    process.last = record;
    (takers[record.e] as Taker<Traced> | undefined)?.(history, process, record, at);
  });
  settle(history);
  return history;
}

/** The processes that no view of the domain reports as gone. */
function survivorsIn(records: readonly Traced[]): Set<string> {
  const alive = new Set(records.map(({ p }) => p));
  for (const record of records) {
    if (record.e === 'view' && record.g === domainGroup) for (const [id] of record.left) alive.delete(id);
  }
  return alive;
}

type Taker<R> = (history: History, process: Process, record: R, at: number) => void;

/** How each kind of record goes into the history. The properties read the other kinds by themselves. */
const takers: { readonly [E in Traced['e']]?: Taker<Of<E>> } = {
  view: ofMember(takeView),
  blocked: ofMember(takeBlocked),
  send: ofMember(takeSend),
  xmit: ofMember(takeXmit),
  deliver: ofMember(takeDeliver),
  stable: ofMember<Of<'stable'>>(stillThere),
  durable: ofMember(takeDurable),
  hash: ofMember(takeHash),
  'state-in': ofMember(takeStateIn),
  'state-out': (history, _, { g }) => (groupOf(history, g).replicated = true),
  sendfail: (history, _, { g, id }) => (multicastOf(history, groupOf(history, g), id).failed = true),
  answered: takeAnswer,
  asked: takeOutcome,
  tell: takeP2pMessage,
  told: takeP2pMessage,
  left: takeEnd,
  excluded: takeEnd,
  gauge: (_, { gauges }, record) => gauges.push(record),
};

/** Takes in a record of a process's part in a group. */
function ofMember<R extends { readonly g: string }>(take: (track: Track, record: R, at: number) => void): Taker<R> {
  return (history, process, record, at) => take(trackOf(history, process, record.g), record, at);
}

function takeAnswer({ answers }: History, { tracks }: Process, record: Of<'answered'>): void {
  answers.push({ record, isDelivered: tracks.get(record.g)?.requests.has(record.r) ?? false });
}

function takeOutcome({ asked }: History, { tracks }: Process, record: Of<'asked'>): void {
  const viewIn = (group: string) => tracks.get(group)?.membership?.stays.at(-1)?.view ?? null;
  asked.push({ record, view: viewIn(record.g), domain: viewIn(domainGroup) });
}

/** Notes that something happened to a member between two point-to-point messages of its process. */
function touch(track: Track): void {
  if (track.group.name !== domainGroup) track.process.touched.add(track);
}

function takeP2pMessage(history: History, process: Process, record: Of<'tell'> | Of<'told'>): void {
  const marks = [...process.touched].map((track) => {
    const stay = process.ended === null ? (track.membership?.stays.at(-1) ?? null) : null;
    return { track, stay, delivered: stay?.deliveries.length ?? 0, sent: track.sends.length };
  });
  process.touched.clear();
  const [from, to] = record.e === 'tell' ? [record.p, record.to] : [record.from, record.p];
  const between = history.correspondences.getOrInsertComputed(`${from}\n${to}`, () => ({
    from,
    to,
    tells: [],
    tolds: [],
  }));
  const end = { record, between, marks };
  process.p2pMessages.push(end);
  (record.e === 'tell' ? between.tells : between.tolds).push(end);
}

function takeView(track: Track, record: Of<'view'>, at: number): void {
  const { history } = track;
  // a view begins a new membership if it lets the process in, or is the first that the process knows of
  const rejoins = track.process.ended === null && (record.prev === null || record.joined.includes(record.p));
  if (!rejoins && !stillThere(track, record)) return;
  if (record.h !== undefined && record.g !== domainGroup) track.group.replicated = true;
  const view = viewOf(history, track.group, record);
  const previous = track.membership?.stays.at(-1) ?? null;
  if (previous !== null && previous.view === view) {
    return violate(history.found['VIEW-MONO'], `${record.p} installs a view that it has`, previous.record, record);
  }
  const continues = previous?.view.lineage === view.lineage;
  const membership = continues ? previous.membership : newMembership(track);
  const rank = view.ranks.get(record.p) ?? 0;
  const stay = new Stay(history.stays.length, membership, view, rank, record, at, continues ? previous : null);
  history.stays.push(stay);
  if (stay.previous !== null) stay.previous.next = stay;
  membership.stays.push(stay);
  membership.byView.set(record.v, stay);
  view.stays.push(stay);
  track.blocked = null;
  touch(track);
}

function takeBlocked(track: Track, record: Of<'blocked'>): void {
  if (stillThere(track, record)) track.blocked = record;
}

function takeSend(track: Track, record: Of<'send'>, at: number): void {
  if (record.v !== null && !mayTransmit(track, record)) return;
  const multicast = multicastOf(track.history, track.group, record.id);
  if (!isFirst(track.history, record, multicast.sender === record.p, multicast.send)) return;
  multicast.send = record;
  multicast.sendAt = at;
  multicast.order = record.o;
  multicast.uniform = record.u;
  track.sends.push(multicast);
  touch(track);
  multicast.sentIn = track.membership?.stays.at(-1) ?? null;
  multicast.seen = multicast.sentIn?.deliveries.length ?? 0;
  if (record.v !== null) transmit(track, multicast, record, record.v);
}

function takeXmit(track: Track, record: Of<'xmit'>): void {
  if (!mayTransmit(track, record)) return;
  const multicast = multicastOf(track.history, track.group, record.id);
  const isOwn = multicast.sender === record.p && multicast.send !== null;
  if (isFirst(track.history, record, isOwn, isOwn ? multicast.transmission : null))
    transmit(track, multicast, record, record.v);
}

/** True if a process sends or transmits its own multicast for the first time. Anything else is a violation. */
function isFirst({ found }: History, record: Traced, isOwn: boolean, earlier: Traced | null): boolean {
  if (!isOwn) violate(found['NO-CREATE'], `${record.p} transmits what it has not sent`, earlier, record);
  else if (earlier) violate(found['NO-DUP'], 'a multicast is sent twice', earlier, record);
  return isOwn && !earlier;
}

function transmit(track: Track, multicast: Multicast, record: Of<'send'> | Of<'xmit'>, view: string): void {
  multicast.transmission = record;
  multicast.blocked = track.blocked;
  multicast.current = track.membership?.stays.at(-1) ?? null;
  if (track.membership === null) track.ahead.push(multicast);
  multicast.stay = track.membership?.byView.get(view) ?? null;
  multicast.stay?.transmitted.push(multicast);
  track.transmitted.push(multicast);
}

function takeDeliver(track: Track, record: Of<'deliver'>, at: number): void {
  if (!stillThere(track, record)) return;
  const { history, group, membership } = track;
  const stay = membership?.byView.get(record.v);
  const misplaced = (how: string): void =>
    violate(history.found['SENDING-VIEW'], `${record.p} delivers ${record.id} ${how}`, record);
  if (!membership || !stay) return misplaced(`in view ${record.v}, which it never installed`);
  const multicast = multicastOf(history, group, record.id);
  if (multicast.send === null && multicast.order === '') {
    multicast.order = record.o;
    multicast.uniform = record.u;
  }
  if (isLate(membership, stay)) misplaced(`after it has gone on from view ${record.v}`);
  const delivery = { record, stay, multicast };
  stay.deliveries.push(delivery);
  membership.deliveredLast = stay;
  touch(track);
  if (record.r !== undefined) {
    group.requests.getOrInsertComputed(record.r, () => []).push(delivery);
    track.requests.add(record.r);
  }
  if (multicast.sender === record.p && multicast.own === null) {
    multicast.own = stay;
    multicast.ownAt = at;
  }
}

/**
 * True if a member delivers in an old view, although nothing allows that. A joiner installs views while it waits for
 * its state. Only then may its deliveries follow a later view, and even then they come in the order of the views.
 */
function isLate(membership: TracedMembership, stay: Stay): boolean {
  const current = membership.stays.at(-1);
  if (current === undefined || current === stay) return false;
  const state = membership.statesIn.at(-1);
  const waited = state !== undefined && state.at > current.at;
  return !waited || (membership.deliveredLast !== null && membership.deliveredLast.at > stay.at);
}

function takeDurable(track: Track, record: Of<'durable'>): void {
  const stay = track.membership?.byView.get(record.v);
  if (stillThere(track, record) && stay) stay.durable = record;
}

function takeHash(track: Track, record: Of<'hash'>): void {
  track.group.replicated = true;
  track.memberships.at(-1)?.byView.get(record.v)?.hashes.push(record);
}

/**
 * Takes in that a member received a state. The actor traces this, and may lag behind the protocol: views, deliveries
 * and even the member's end may stand before it.
 */
function takeStateIn(track: Track, record: Of<'state-in'>, at: number): void {
  track.group.replicated = true;
  const over = track.memberships.at(-1)?.byView.has(record.v) === true ? track.memberships.at(-1) : undefined;
  const membership = track.membership ?? over;
  const state: StateIn = { record, at, after: membership?.deliveredLast ?? null };
  (membership?.statesIn ?? track.statesAhead).push(state);
}

/** Takes in `left` or `excluded`. The record ends one membership, or all of them if it names no group or the domain. */
function takeEnd(history: History, process: Process, record: Of<'left'> | Of<'excluded'>): void {
  history.found['AFTER-LEAVE'].held += 1;
  if (record.g === undefined || record.g === domainGroup) {
    process.ended ??= record;
    for (const track of process.tracks.values()) touch(track);
    return;
  }
  const track = trackOf(history, process, record.g);
  track.blocked = null;
  track.sendsOfOldMemberships = track.sends.length;
  track.ahead = [];
  touch(track);
  if (track.membership === null && record.e === 'excluded') track.excludedWaiting.add(record.v);
  if (track.membership === null) return;
  track.membership.ended = record;
  track.membership = null;
}

/** True if the member may still trace this record. If not, notes the record as one after the end. */
function stillThere(track: Track, record: Traced): boolean {
  const end = track.process.ended ?? (track.membership === null ? track.memberships.at(-1)?.ended : null) ?? null;
  if (end === null) return true;
  afterEnd(track.history, record, end);
  return false;
}

/**
 * As `stillThere`. But a member that has left a group may have come back, and its trace shows its views only after its
 * state.
 */
function mayTransmit(track: Track, record: Of<'send'> | Of<'xmit'>): boolean {
  const over = track.memberships.at(-1);
  if (track.process.ended !== null || track.membership !== null || over === undefined) {
    return stillThere(track, record);
  }
  track.history.comebacks.push({ record, over });
  return true;
}

function groupOf({ groups }: History, name: string): TracedGroup {
  return groups.getOrInsertComputed(name, () => new TracedGroup(name));
}

function trackOf(history: History, process: Process, name: string): Track {
  return process.tracks.getOrInsertComputed(name, () => new Track(history, process, groupOf(history, name)));
}

function newMembership(track: Track): TracedMembership {
  const membership = new TracedMembership(track, track.statesAhead, track.ahead);
  track.statesAhead = [];
  track.ahead = [];
  track.memberships.push(membership);
  track.membership = membership;
  return membership;
}

function viewOf(history: History, group: TracedGroup, record: Of<'view'>): TracedView {
  // a trace from another writer may not name the lineage: then there is only one
  const dom = record.dom ?? '';
  const lineage = group.lineages.getOrInsertComputed(dom, () => ({ group, dom, views: new Map(), epochs: [] }));
  if (lineage.views.size === 0) history.lineages.push(lineage);
  const { v: id, k, m: members } = record;
  return lineage.views.getOrInsertComputed(id, () => {
    const ranks = new Map(members.map((member, rank) => [member, rank]));
    return { lineage, id, k, record, members, ranks, stays: [], together: [], resumed: null };
  });
}

function multicastOf(history: History, group: TracedGroup, id: string): Multicast {
  return group.multicasts.getOrInsertComputed(id, () => {
    const multicast = new Multicast(id, id.slice(0, Math.max(0, id.lastIndexOf(':'))), group);
    history.multicasts.push(multicast);
    return multicast;
  });
}
