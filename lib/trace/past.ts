/**
 * Computes the causal past of each multicast and point-to-point message from the traces alone, without trusting the
 * protocol's own vector clocks.
 *
 * A past is a view with a vector clock: for each member, how many of its causal and total multicasts the sender had
 * sent or delivered. A point-to-point message has such a past in each group. Earlier views need no clocks: a process
 * that installs a view has delivered all that it had to before. So the cost is the deliveries and, for each
 * point-to-point message, the members of the groups in which something happened since the previous one.
 *
 * The code walks each process's trace from one point-to-point message to the next, and waits at a receipt until it has
 * walked the send. So a past travels between processes as it did in the run, also through processes that are in none of
 * the groups.
 */
import { entryOf } from '../lists.js';
import { parseShardGroup } from '../shard-names.js';
import type {
  History,
  TracedP2pMessage,
  GroupLineage,
  TracedProgress,
  Multicast,
  Process,
  Stay,
  Track,
  TracedView,
} from './history.js';
import { domainGroup, isCausal } from './history.js';
import { type Findings, violate } from './finding.js';
import { causeIn, tellEarly } from './properties/causality.js';

/**
 * How much of one view a process had sent or delivered before: for each member, by rank, the number of its causal and
 * total multicasts.
 */
export interface TracedPast {
  readonly view: TracedView;
  readonly causes: Int32Array;
}

/** How far the code has followed a process in one group. */
class PastCursor {
  stay: Stay | null = null;
  delivered = 0;
  sent = 0;
  /**
   * For each member of the view: `got` counts what the process has delivered here. `clock` also counts what
   * point-to-point messages have told it.
   */
  got = new Int32Array(0);
  clock = new Int32Array(0);
  /** A copy of the clock for multicasts, until it changes. */
  copy: Int32Array | null = null;
  /** The process's own latest causal or total multicast. */
  own: Multicast | null = null;
}

/** A process that the code follows through its trace. */
class Walker {
  /** The index of the process's next point-to-point message. */
  next = 0;
  readonly places = new Map<Track, PastCursor>();
  /** The groups in which the process has come further since it last wrote a point-to-point message. */
  readonly dirty = new Set<PastCursor>();
  /** The past that the process's next message carries, and all pasts that its messages have carried, in order. */
  readonly known = new Map<GroupLineage, TracedPast>();
  readonly said: TracedPast[] = [];
  /** How many of the pasts in `said` of each other process have reached this one. */
  readonly heard = new Map<Walker, number>();

  constructor(readonly process: Process) {}
}

/** The walk through all traces. */
class PastWalk {
  readonly walkers = new Map<string, Walker>();
  /** How many pasts the writer of each point-to-point message had said by then. */
  readonly saidBy = new Map<TracedP2pMessage, number>();
  /** The process that waits for each point-to-point message that is not written yet. */
  readonly waiting = new Map<TracedP2pMessage, Walker>();

  constructor(readonly found: Findings) {}
}

/** Follows all processes through their traces, gives each multicast its past, and finds early messages. */
export function followPasts(history: History): void {
  const walk = new PastWalk(history.found);
  for (const process of history.processes.values()) walk.walkers.set(process.id, new Walker(process));
  for (const walker of walk.walkers.values()) goOn(walk, walker);
  for (let [stuck] = walk.waiting; stuck !== undefined; [stuck] = walk.waiting) {
    const [tell, walker] = stuck;
    walk.waiting.delete(tell);
    const p2pMessage = walker.process.p2pMessages[walker.next]!;
    violate(walk.found.LETTERS, `${walker.process.id} is handed a letter before it is told`, p2pMessage.record);
    for (const mark of p2pMessage.marks) follow(walker, mark);
    walker.next += 1;
    goOn(walk, walker);
  }
  for (const walker of walk.walkers.values()) finish(walker);
}

/**
 * Follows a process up to a point-to-point message that is not written yet. Then follows the processes that waited for
 * messages that are written by then.
 */
function goOn(walk: PastWalk, first: Walker): void {
  const ready = [first];
  for (let walker = ready.pop(); walker !== undefined; walker = ready.pop()) {
    const { p2pMessages } = walker.process;
    for (; walker.next < p2pMessages.length; walker.next++) {
      const p2pMessage = p2pMessages[walker.next]!;
      const tell = tellOf(p2pMessage);
      if (tell !== undefined && !walk.saidBy.has(tell)) {
        walk.waiting.set(tell, walker);
        break;
      }
      for (const mark of p2pMessage.marks) follow(walker, mark);
      if (tell !== undefined) hear(walk, walker, p2pMessage, tell);
      if (p2pMessage.record.e === 'told') continue;
      say(walker);
      walk.saidBy.set(p2pMessage, walker.said.length);
      const reader = walk.waiting.get(p2pMessage);
      if (reader === undefined) continue;
      walk.waiting.delete(p2pMessage);
      ready.push(reader);
    }
  }
}

/** The sending end of a message that was received, if a trace has it: the n-th of each belong together. */
function tellOf({ record, between }: TracedP2pMessage): TracedP2pMessage | undefined {
  const tell = between.tells[record.n - 1];
  return record.e === 'told' && tell?.record.n === record.n ? tell : undefined;
}

/** Follows a process from its last point-to-point message to its end. */
function finish(walker: Walker): void {
  for (const track of walker.process.tracks.values()) {
    if (track.group.name === domainGroup) continue;
    const { stay, delivered } = walker.places.get(track) ?? { stay: null, delivered: 0 };
    follow(walker, { track, stay, delivered, sent: track.sends.length });
  }
}

/** Follows a process in one group up to a mark. */
function follow(walker: Walker, mark: TracedProgress): void {
  const place = entryOf(walker.places, mark.track, () => new PastCursor());
  for (; place.sent < mark.sent; place.sent++) {
    const multicast = mark.track.sends[place.sent]!;
    if (multicast.sentIn !== null) move(walker, place, multicast.sentIn, multicast.seen);
    if (multicast.stay === null || !isCausal(multicast.order)) continue;
    multicast.past = pastOf(walker, place, multicast.stay);
    place.own = multicast;
  }
  move(walker, place, mark.stay, mark.delivered);
  walker.dirty.add(place);
}

/** The past of a multicast that the process transmits in this stay. */
function pastOf(walker: Walker, place: PastCursor, stay: Stay): Int32Array | undefined {
  if (stay === place.stay) return (place.copy ??= place.clock.slice());
  const known = walker.known.get(stay.view.lineage);
  return known?.view === stay.view ? known.causes : undefined;
}

function move(walker: Walker, place: PastCursor, stay: Stay | null, delivered: number): void {
  if (place.stay !== stay) {
    place.stay = stay;
    place.delivered = 0;
    place.copy = null;
    if (stay !== null) beginView(walker, place, stay.view);
  }
  if (stay === null) return;
  const { got, clock } = place;
  for (; place.delivered < delivered; place.delivered++) {
    const multicast = stay.delivered[place.delivered]!;
    const cause = causeIn(stay.view, multicast);
    const rank = multicast.stay?.rank ?? 0;
    if (cause > got[rank]!) got[rank] = cause;
    if (cause <= clock[rank]!) continue;
    clock[rank] = cause;
    place.copy = null;
  }
}

/**
 * Begins the counts of a view. A joiner may have heard in point-to-point messages of the view's multicasts before its
 * trace shows that it is there.
 */
function beginView(walker: Walker, place: PastCursor, view: TracedView): void {
  const known = walker.known.get(view.lineage);
  place.got = new Int32Array(view.members.length);
  place.clock = known?.view === view ? known.causes.slice() : new Int32Array(view.members.length);
}

/**
 * A process writes a point-to-point message. The message's past includes what the process has sent and delivered since
 * its previous message.
 */
function say(walker: Walker): void {
  for (const { stay, clock, own } of walker.dirty) {
    if (stay !== null) learn(walker, { view: stay.view, causes: clock });
    if (own === null || own.stay === null) continue;
    const causes = new Int32Array(own.stay.view.members.length);
    causes[own.stay.rank] = own.cause;
    learn(walker, { view: own.stay.view, causes });
  }
  walker.dirty.clear();
}

/** Adds a past to those that a process's point-to-point messages carry. */
function learn(walker: Walker, { view, causes }: TracedPast): void {
  const known = walker.known.get(view.lineage);
  if (known !== undefined && known.view !== view && known.view.k >= view.k) return;
  const before = known?.view === view ? known.causes : null;
  if (before !== null && causes.every((cause, rank) => cause <= (before[rank] ?? 0))) return;
  const past = { view, causes: causes.map((cause, rank) => Math.max(cause, before?.[rank] ?? 0)) };
  walker.known.set(view.lineage, past);
  walker.said.push(past);
}

/**
 * A process is handed a point-to-point message. It must have delivered what the message follows. In groups where it is
 * no member, it passes the message's past on.
 */
function hear(walk: PastWalk, walker: Walker, p2pMessage: TracedP2pMessage, tell: TracedP2pMessage): void {
  const writer = walk.walkers.get(tell.record.p)!;
  const upTo = walk.saidBy.get(tell) ?? 0;
  let meets = false;
  let isEarly = false;
  for (let i = walker.heard.get(writer) ?? 0; i < upTo; i++) {
    const said = writer.said[i]!;
    const isShard = said.view.stays.some(({ record }) => record.shard ?? parseShardGroup(record.g));
    // L7: of a shard, a message follows only the view, and only at a member of that view
    if (isShard && !said.view.members.includes(walker.process.id)) continue;
    const past = isShard ? { view: said.view, causes: new Int32Array(said.causes.length) } : said;
    const track = walker.process.tracks.get(past.view.lineage.group.name);
    const place = track === undefined ? undefined : walker.places.get(track);
    const { stay } = place ?? { stay: null };
    if (place === undefined || stay === null || stay.view.lineage !== past.view.lineage) {
      if (!isShard) learn(walker, past);
      continue;
    }
    if (stay.covered || stay.patched || stay.view.k > past.view.k) continue;
    meets = true;
    const rank = lackingRank(place, stay, past);
    if (rank === null || hasSplitIn(past.view)) continue;
    const cause = rank < 0 ? 0 : place.got[rank]! + 1;
    if (!isEarly) tellEarly(walk.found.CAUSAL, [tell, p2pMessage], stay, past.view, rank, cause);
    isEarly = true;
    learn(walker, past);
    if (stay.view === past.view) follows(place, past);
  }
  if (meets) walk.found.CAUSAL.held += 1;
  walker.heard.set(writer, Math.max(upTo, walker.heard.get(writer) ?? 0));
}

/**
 * True if a member has gone from this view to another component. Its node's point-to-point messages no longer wait for
 * what it has sent here.
 */
function hasSplitIn({ stays }: TracedView): boolean {
  return stays.some(
    ({ next, record, membership: { ended } }) =>
      next === null && record.divisible && ended?.e === 'excluded' && ended.to !== undefined,
  );
}

/**
 * The rank of a sender whose multicast the reader lacks. -1 if the reader has not come to the view; null if it lacks
 * nothing.
 */
function lackingRank({ got }: PastCursor, stay: Stay, { view, causes }: TracedPast): number | null {
  if (stay.view !== view) return -1;
  const rank = causes.findIndex((cause, i) => cause > got[i]!);
  return rank < 0 ? null : rank;
}

/** Adds a message's past to the clock: what the member sends next follows that past, even if it is not delivered. */
function follows(place: PastCursor, { causes }: TracedPast): void {
  place.clock = place.clock.map((cause, rank) => Math.max(cause, causes[rank]!));
  place.copy = null;
}
