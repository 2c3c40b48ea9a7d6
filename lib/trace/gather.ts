/**
 * Reads the records, once and in order, into a {@link History}. The records of one process must stand in the order in
 * which it wrote them. It does not matter how the records of different processes are interleaved.
 */
import { entryOf } from '../lists.js';
import type { Traced } from './format.js';
import type { Of, Serving, StateIn, TracedView } from './history.js';
import {
  domainGroup,
  History,
  isTotal,
  Multicast,
  Process,
  Stay,
  TracedGroup,
  TracedMembership,
  Track,
} from './history.js';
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
  const history = new History(found, quiesced, new Set(alive));
  records.forEach((record, at) => take(history, record, at));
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

function take(history: History, record: Traced, at: number): void {
  const process = entryOf(history.processes, record.p, () => new Process(record.p));
  process.last = record;
  switch (record.e) {
    case 'deliver':
      return takeDeliver(history, trackOf(history, process, record.g), record, at);
    case 'send':
      return takeSend(history, trackOf(history, process, record.g), record, at);
    case 'xmit':
      return takeXmit(history, trackOf(history, process, record.g), record);
    case 'durable':
      return takeDurable(history, trackOf(history, process, record.g), record);
    case 'resumed':
      // it stands before the view with which the membership begins
      return void history.resumptions.push(record);
    case 'stable':
      return void stillThere(history, trackOf(history, process, record.g), record);
    case 'view':
      return takeView(history, trackOf(history, process, record.g), record, at);
    case 'blocked':
      return takeBlocked(history, trackOf(history, process, record.g), record);
    case 'hash':
      return takeHash(trackOf(history, process, record.g), record);
    case 'state-in':
      return takeStateIn(trackOf(history, process, record.g), record, at);
    case 'state-out':
      return takeStateOut(history, groupOf(history, record.g), record);
    case 'sendfail':
      multicastOf(history, groupOf(history, record.g), record.id).failed = true;
      return;
    case 'ask':
      return void history.asks.push(record);
    case 'answered': {
      const isDelivered = process.tracks.get(record.g)?.requests.has(record.r) ?? false;
      return void history.answers.push({ record, isDelivered });
    }
    case 'asked': {
      const [view, domain] = [viewNow(process, record.g), viewNow(process, domainGroup)];
      return void history.asked.push({ record, view, domain });
    }
    case 'tell':
    case 'told':
      return takeP2pMessage(history, process, record);
    case 'left':
    case 'excluded':
      return takeEnd(history, process, record);
    case 'gauge':
      return void process.gauges.push(record);
    case 'posted':
    case 'taken':
    case 'timer':
    case 'outbox':
    case 'entered':
    case 'keyed':
    case 'version':
    case 'given-up':
    case 'saved':
    case 'loaded':
    case 'start':
    case 'diverged':
    case 'part':
    case 'transitional':
    case 'carry':
    case 'merge':
    case 'contained':
    case 'unmerged':
    case 'adopt':
    case 'internal':
    case 'reborn':
    case 'suspect':
    case 'leased':
    case 'leave':
      return;
  }
}

function viewNow(process: Process, group: string): TracedView | null {
  return process.tracks.get(group)?.membership?.stays.at(-1)?.view ?? null;
}

/** Notes that something happened to a member between two point-to-point messages of its process. */
function touch(track: Track): void {
  if (track.group.name !== domainGroup) track.process.touched.add(track);
}

function takeP2pMessage(history: History, process: Process, record: Of<'tell'> | Of<'told'>): void {
  const marks = [...process.touched].map((track) => {
    const stay = process.ended === null ? (track.membership?.stays.at(-1) ?? null) : null;
    return { track, stay, delivered: stay?.delivered.length ?? 0, sent: track.sends.length };
  });
  process.touched.clear();
  const [from, to] = record.e === 'tell' ? [record.p, record.to] : [record.from, record.p];
  const between = entryOf(history.correspondences, `${from}\n${to}`, () => ({ from, to, tells: [], tolds: [] }));
  const end = { record, between, marks };
  process.p2pMessages.push(end);
  (record.e === 'tell' ? between.tells : between.tolds).push(end);
}

function takeView(history: History, track: Track, record: Of<'view'>, at: number): void {
  // a view begins a new membership if it lets the process in, or is the first that the process knows of
  const rejoins = track.process.ended === null && (record.prev === null || record.joined.includes(record.p));
  if (!rejoins && !stillThere(history, track, record)) return;
  if (record.h !== undefined && record.g !== domainGroup) track.group.replicated = true;
  const view = viewOf(history, track.group, record);
  const previous = track.membership?.stays.at(-1) ?? null;
  if (previous !== null && previous.view === view) {
    return violate(history.found['VIEW-MONO'], `${record.p} installs a view that it has`, previous.record, record);
  }
  const continues = track.membership !== null && previous?.view.lineage === view.lineage;
  const membership = continues && track.membership !== null ? track.membership : newMembership(track);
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

function takeBlocked(history: History, track: Track, record: Of<'blocked'>): void {
  if (stillThere(history, track, record)) track.blocked = record;
}

function takeSend(history: History, track: Track, record: Of<'send'>, at: number): void {
  if (record.v !== null && !mayTransmit(history, track, record)) return;
  const multicast = multicastOf(history, track.group, record.id);
  if (!isFirst(history, record, multicast.sender === record.p, multicast.send)) return;
  multicast.send = record;
  multicast.sendAt = at;
  multicast.order = record.o;
  multicast.uniform = record.u;
  track.sends.push(multicast);
  touch(track);
  const stay = track.membership?.stays.at(-1) ?? null;
  if (stay !== null) {
    multicast.sentIn = stay;
    multicast.seen = stay.delivered.length;
    stay.sends.push(multicast);
  }
  if (record.v !== null) transmit(track, multicast, record, record.v);
}

function takeXmit(history: History, track: Track, record: Of<'xmit'>): void {
  if (!mayTransmit(history, track, record)) return;
  const multicast = multicastOf(history, track.group, record.id);
  const isOwn = multicast.sender === record.p && multicast.send !== null;
  if (isFirst(history, record, isOwn, isOwn ? multicast.transmission : null))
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
  if (track.membership === null) {
    multicast.ahead = true;
    track.ahead.push(multicast);
  }
  multicast.stay = stayIn(track.membership, view);
  multicast.stay?.transmitted.push(multicast);
  track.transmitted.push(multicast);
}

function takeDeliver(history: History, track: Track, record: Of<'deliver'>, at: number): void {
  if (!stillThere(history, track, record)) return;
  const membership = track.membership;
  const stay = stayIn(membership, record.v);
  const misplaced = (how: string): void =>
    violate(history.found['SENDING-VIEW'], `${record.p} delivers ${record.id} ${how}`, record);
  if (membership === null || stay === null) return misplaced(`in view ${record.v}, which it never installed`);
  const multicast = multicastOf(history, track.group, record.id, record);
  if (!isTotal(record.o)) track.group.mixed = true;
  if (isLate(membership, stay)) misplaced(`after it has gone on from view ${record.v}`);
  stay.delivered.push(multicast);
  stay.deliveries.push(record);
  membership.deliveredLast = stay;
  touch(track);
  if (record.r !== undefined) takeServing(track, record.r, { record, stay, multicast });
  if (multicast.sender === record.p && multicast.own === null) {
    multicast.own = stay;
    multicast.ownAt = at;
  }
}

function takeServing(track: Track, request: string, serving: Serving): void {
  entryOf(track.group.requests, request, () => []).push(serving);
  track.requests.add(request);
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

function takeDurable(history: History, track: Track, record: Of<'durable'>): void {
  const stay = stayIn(track.membership, record.v);
  if (stillThere(history, track, record) && stay !== null) stay.durable = record;
}

function takeHash(track: Track, record: Of<'hash'>): void {
  track.group.replicated = true;
  stayIn(track.membership ?? track.memberships.at(-1) ?? null, record.v)?.hashes.push(record);
}

/**
 * Takes in that a member received a state. The actor traces this, and may lag behind the protocol: views, deliveries
 * and even the member's end may stand before it.
 */
function takeStateIn(track: Track, record: Of<'state-in'>, at: number): void {
  track.group.replicated = true;
  track.group.transfers = true;
  const over = track.memberships.at(-1)?.byView.has(record.v) === true ? track.memberships.at(-1) : undefined;
  const membership = track.membership ?? over;
  const state: StateIn = { record, at, after: membership?.deliveredLast ?? null };
  (membership?.statesIn ?? track.statesAhead).push(state);
}

function takeStateOut(history: History, group: TracedGroup, record: Of<'state-out'>): void {
  group.replicated = true;
  group.transfers = true;
  history.statesOut.push(record);
}

/** Takes in `left` or `excluded`. The record ends one membership, or all of them if it names no group or the domain. */
function takeEnd(history: History, process: Process, record: Of<'left'> | Of<'excluded'>): void {
  history.ends.push(record);
  history.found['AFTER-LEAVE'].held = history.ends.length;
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
  if (track.membership === null) return;
  track.membership.ended = record;
  track.membership = null;
}

/** True if the member may still trace this record. If not, notes the record as one after the end. */
function stillThere(history: History, track: Track, record: Traced): boolean {
  const end = track.process.ended ?? (track.membership === null ? track.memberships.at(-1)?.ended : null) ?? null;
  if (end === null) return true;
  afterEnd(history, record, end);
  return false;
}

/**
 * As `stillThere`. But a member that has left a group may have come back, and its trace shows its views only after its
 * state.
 */
function mayTransmit(history: History, track: Track, record: Of<'send'> | Of<'xmit'>): boolean {
  const over = track.memberships.at(-1);
  if (track.process.ended !== null || track.membership !== null || over === undefined) {
    return stillThere(history, track, record);
  }
  history.comebacks.push({ record, over });
  return true;
}

/** The member's stay in the view of this id; almost always the current one. */
function stayIn(membership: TracedMembership | null, view: string): Stay | null {
  const current = membership?.stays.at(-1);
  return current?.view.id === view ? current : (membership?.byView.get(view) ?? null);
}

function groupOf({ groups }: History, name: string): TracedGroup {
  return entryOf(groups, name, () => new TracedGroup(name));
}

function trackOf(history: History, process: Process, name: string): Track {
  return entryOf(process.tracks, name, () => new Track(process, groupOf(history, name)));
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
  let lineage = group.lineages.get(dom);
  if (lineage === undefined) {
    lineage = { group, dom, views: new Map(), epochs: [] };
    group.lineages.set(dom, lineage);
    history.lineages.push(lineage);
  }
  return entryOf(lineage.views, record.v, () => {
    const ranks = new Map(record.m.map((member, rank) => [member, rank]));
    return { lineage, id: record.v, k: record.k, members: record.m, ranks, stays: [], together: [], resumed: null };
  });
}

function multicastOf(history: History, group: TracedGroup, id: string, delivery?: Of<'deliver'>): Multicast {
  let multicast = group.multicasts.get(id);
  if (multicast === undefined) {
    multicast = new Multicast(id, id.slice(0, Math.max(0, id.lastIndexOf(':'))), group);
    history.multicasts.push(multicast);
    group.multicasts.set(id, multicast);
  }
  if (delivery !== undefined && multicast.send === null && multicast.order === '') {
    multicast.order = delivery.o;
    multicast.uniform = delivery.u;
  }
  return multicast;
}
