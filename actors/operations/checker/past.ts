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
import { looksLikeShard } from '../../../lib/shard-names.js';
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
import { type Finding, violate } from './finding.js';
import { causeIn, tellEarly } from './properties/causality.js';

/**
 * How much of one view a process had sent or delivered before: for each member, by rank, the number of its causal and
 * total multicasts.
 */
interface TracedPast {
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

/** A point-to-point message that is written, and how many pasts its writer had said by then. */
interface Written {
  readonly tell: TracedP2pMessage;
  readonly writer: Walker;
  readonly upTo: number;
}

/** Follows all processes through their traces, gives each multicast its past, and finds early messages. */
export function followPasts({ processes, found }: History): void {
  const walkers = [...processes.values()].map((process) => new Walker(process));
  const written = new Map<TracedP2pMessage, Written>();
  /** The process that waits for each point-to-point message that is not written yet. */
  const waiting = new Map<TracedP2pMessage, Walker>();
  /** Follows a process up to a message that is not written yet. Adds the readers of what it writes to `ready`. */
  const walk = (walker: Walker, ready: Walker[]): void => {
    const { p2pMessages } = walker.process;
    for (; walker.next < p2pMessages.length; walker.next++) {
      const p2pMessage = p2pMessages[walker.next]!;
      const tell = tellOf(p2pMessage);
      if (tell && !written.has(tell)) return void waiting.set(tell, walker);
      for (const mark of p2pMessage.marks) follow(walker, mark);
      if (tell) hear(found.CAUSAL, walker, p2pMessage, written.get(tell)!);
      if (p2pMessage.record.e === 'told') continue;
      say(walker);
      written.set(p2pMessage, { tell: p2pMessage, writer: walker, upTo: walker.said.length });
      const reader = waiting.get(p2pMessage);
      if (reader) ready.push(reader);
      waiting.delete(p2pMessage);
    }
  };
  const goOn = (ready: Walker[]): void => {
    while (ready.length > 0) walk(ready.pop()!, ready);
  };
  goOn(walkers.toReversed());
  for (const [tell, walker] of waiting) {
    waiting.delete(tell);
    const { record, marks } = walker.process.p2pMessages[walker.next++]!;
    violate(found.LETTERS, `${record.p} is handed a letter before it is told`, record);
    for (const mark of marks) follow(walker, mark);
    goOn([walker]);
  }
  for (const walker of walkers) finish(walker);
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
  const place = walker.places.getOrInsertComputed(mark.track, () => new PastCursor());
  for (; place.sent < mark.sent; place.sent++) {
    const multicast = mark.track.sends[place.sent]!;
    if (multicast.sentIn !== null) move(walker, place, multicast.sentIn, multicast.seen);
    if (multicast.stay === null || !isCausal(multicast.order)) continue;
    const isCurrent = multicast.stay === place.stay;
    multicast.past = isCurrent ? (place.copy ??= place.clock.slice()) : knownOf(walker, multicast.stay.view);
    place.own = multicast;
  }
  move(walker, place, mark.stay, mark.delivered);
  walker.dirty.add(place);
}

/** The past in a view that the process's point-to-point messages carry, if any. */
function knownOf({ known }: Walker, view: TracedView): Int32Array | undefined {
  const past = known.get(view.lineage);
  return past?.view === view ? past.causes : undefined;
}

function move(walker: Walker, place: PastCursor, stay: Stay | null, delivered: number): void {
  if (place.stay !== stay) {
    place.stay = stay;
    place.delivered = 0;
    place.copy = null;
    place.got = new Int32Array(stay?.view.members.length ?? 0);
    // point-to-point messages may have told a joiner of the view's multicasts before its trace shows that it is there
    place.clock = ((stay && knownOf(walker, stay.view)) ?? place.got).slice();
  }
  if (stay === null) return;
  const { got, clock } = place;
  for (; place.delivered < delivered; place.delivered++) {
    const { multicast } = stay.deliveries[place.delivered]!;
    const cause = causeIn(stay.view, multicast);
    const rank = multicast.stay?.rank ?? 0;
    if (cause > got[rank]!) got[rank] = cause;
    if (cause <= clock[rank]!) continue;
    clock[rank] = cause;
    place.copy = null;
  }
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
  const before = knownOf(walker, view);
  if (before && causes.every((cause, rank) => cause <= (before[rank] ?? 0))) return;
  const past = { view, causes: causes.map((cause, rank) => Math.max(cause, before?.[rank] ?? 0)) };
  walker.known.set(view.lineage, past);
  walker.said.push(past);
}

/**
 * A process is handed a point-to-point message. It must have delivered what the message follows. In groups where it is
 * no member, it passes the message's past on.
 */
function hear(found: Finding, walker: Walker, told: TracedP2pMessage, { tell, writer, upTo }: Written): void {
  const from = walker.heard.get(writer) ?? 0;
  let meets = false;
  let isEarly = false;
  for (const said of writer.said.slice(from, upTo)) {
    const { view } = said;
    const isShard = view.stays.some(({ record }) => record.shard ?? looksLikeShard(record.g));
    // L7: of a shard, a message follows only the view, and only at a member of that view
    if (isShard && !view.members.includes(walker.process.id)) continue;
    const causes = isShard ? new Int32Array(said.causes.length) : said.causes;
    const track = walker.process.tracks.get(view.lineage.group.name);
    const place = track && walker.places.get(track);
    if (place?.stay?.view.lineage !== view.lineage) {
      if (!isShard) learn(walker, said);
      continue;
    }
    const { stay, got } = place;
    if (stay.covered || stay.patched || stay.view.k > view.k) continue;
    meets = true;
    // the rank of a sender whose multicast the reader lacks
    const rank = stay.view === view ? causes.findIndex((cause, i) => cause > got[i]!) : -1;
    if ((stay.view === view && rank < 0) || hasSplitIn(view)) continue;
    if (!isEarly) tellEarly(found, [tell, told], stay, view, rank, rank < 0 ? 0 : got[rank]! + 1);
    isEarly = true;
    learn(walker, { view, causes });
    if (stay.view !== view) continue;
    // what the member sends next follows the message's past, even if that is not delivered
    place.clock = place.clock.map((cause, i) => Math.max(cause, causes[i]!));
    place.copy = null;
  }
  if (meets) found.held += 1;
  walker.heard.set(writer, Math.max(upTo, from));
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
