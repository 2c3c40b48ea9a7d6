/**
 * Checks which multicasts are delivered, and in which view: No Duplication, Delivery Integrity (NO-CREATE), Sending
 * View Delivery, Virtual Synchrony, Self Delivery and Safe Indication (UNIFORM) of Chockler, Keidar, Vitenberg, ACM
 * CSUR 33(4), 2001.
 */
import { violate, type Finding } from '../finding.js';
import type { History, Multicast, Of, Stay, TracedDelivery, TracedView } from '../history.js';
import { deliveriesIn, tracksIn, viewsIn } from '../history.js';

/** NO-DUP: an id is delivered at most once per process, sent once and transmitted once. */
export function noDuplication(found: Finding, history: History): void {
  for (const { memberships } of tracksIn(history)) {
    const seen = new Map<Multicast, Of<'deliver'>>();
    for (const { record, multicast } of memberships.flatMap(({ stays }) => deliveriesIn(stays))) {
      found.held += 1;
      const earlier = seen.get(multicast);
      if (earlier) violate(found, `${record.p} delivers ${record.id} twice`, earlier, record);
      seen.set(multicast, record);
    }
  }
}

/**
 * NO-CREATE: a process delivers a multicast only as its sender sent it, after it was sent, and if the sender is in the
 * view.
 */
export function noCreation(found: Finding, history: History): void {
  for (const delivery of deliveriesIn(history.stays)) {
    found.held += 1;
    const { record, multicast } = delivery;
    const wrong = whatIsWrong(history, delivery);
    if (wrong !== null) violate(found, `${record.p} delivers ${record.id}, ${wrong}`, multicast.send, record);
  }
}

function whatIsWrong(history: History, { stay, multicast, record: delivery }: TracedDelivery): string | null {
  const { send } = multicast;
  if (!stay.view.ranks.has(multicast.sender)) return `whose sender is not in view ${stay.view.id}`;
  if (send === null) return history.processes.has(multicast.sender) ? 'which nobody has sent' : null;
  if (send.h !== delivery.h) return 'but something else was sent';
  if (send.r !== delivery.r) return 'but it was sent as another request, or as none';
  if (send.o !== delivery.o || send.u !== delivery.u) return 'but it was sent in another class';
  if (multicast.own === stay && multicast.sender === delivery.p && multicast.ownAt < multicast.sendAt) {
    return 'which it had not sent yet';
  }
  return null;
}

/**
 * SENDING-VIEW: a process delivers a multicast in the view in which it was transmitted, and while the process is in
 * that view. A process transmits only in its current view, and nothing between `blocked` and the next view.
 */
export function sendingView(found: Finding, history: History): void {
  for (const delivery of deliveriesIn(history.stays)) checkDeliveredWhereSent(found, delivery);
  for (const multicast of history.multicasts) {
    if (multicast.transmission !== null) checkTransmission(found, multicast);
  }
}

function checkDeliveredWhereSent(found: Finding, { record, stay, multicast }: TracedDelivery): void {
  const { transmission, stay: sentIn, send } = multicast;
  found.held += 1;
  if (transmission === null) {
    if (send !== null) violate(found, `${record.p} delivers ${record.id}, never transmitted`, send, record);
  } else if (transmission.v !== record.v || (sentIn !== null && sentIn.view !== stay.view)) {
    const views = `in view ${record.v}, transmitted in view ${transmission.v ?? 'none'}`;
    violate(found, `${record.p} delivers ${record.id} ${views}`, transmission, record);
  }
}

function checkTransmission(found: Finding, multicast: Multicast): void {
  const { transmission, current, blocked, id, sender } = multicast;
  found.held += 1;
  if (blocked !== null) violate(found, `${sender} transmits ${id} while blocked`, blocked, transmission);
  // a joiner multicasts while it waits for its state, and its trace shows its views only after that
  const waited = current === null && multicast.group.replicated;
  if (!waited && (current === null || current !== multicast.stay)) {
    violate(found, `${sender} transmits ${id} in a view that is not its current one`, current?.record, transmission);
  }
}

/** VSYNC: if p and q both go from v to v', they delivered the same set in v. The quiet end counts as a next view. */
export function virtualSynchrony(found: Finding, history: History): void {
  for (const [first, other] of viewsIn(history).flatMap(({ together }) => together)) {
    found.held += 1;
    if (checkSubset(found, other, first)) checkSubset(found, first, other);
  }
}

/** Reports the first multicast that only `has` has delivered. True if there is none. */
function checkSubset(found: Finding, has: Stay, lacks: Stay): boolean {
  // most members deliver in the same order, and need no set
  if (has.deliveries.every(({ multicast }, i) => multicast === lacks.deliveries[i]?.multicast)) return true;
  const extra = firstLacking(lacks, has.deliveries);
  if (!extra) return true;
  const to = has.next === null ? 'and stay to the end' : `and go on to view ${has.next.view.id}`;
  const both = `${has.record.p} and ${lacks.record.p} are in view ${has.view.id} of ${has.record.g} ${to}`;
  violate(found, `${both}, but only ${has.record.p} delivers ${extra.id}`, extra, has.next?.record, lacks.next?.record);
  return false;
}

/** The first of these deliveries whose multicast a member has not delivered in a stay. */
function firstLacking({ deliveries }: Stay, wanted: readonly TracedDelivery[]): Of<'deliver'> | undefined {
  const delivered = new Set(deliveries.map(({ multicast }) => multicast));
  return wanted.find(({ multicast }) => !delivered.has(multicast))?.record;
}

/** SELF-DEL: a process that goes on from v has delivered everything that it transmitted in v. */
export function selfDelivery(found: Finding, history: History): void {
  for (const stay of history.stays) {
    if (stay.next === null || stay.until === null || stay.covered || stay.patched) continue;
    found.held += stay.transmitted.length;
    for (const multicast of stay.transmitted) {
      if (multicast.own === stay) continue;
      const sentence = `${multicast.sender} goes on from view ${stay.view.id} without having delivered its own`;
      violate(found, `${sentence} ${multicast.id}`, multicast.transmission, stay.next.record);
    }
  }
}

/**
 * UNIFORM: if any member has delivered a multicast as uniform in v, even if it then died, so has every member of v that
 * goes on to a primary view or is correct.
 */
export function uniform(found: Finding, history: History, view: TracedView): void {
  const all = deliveriesIn(view.stays).filter(({ multicast }) => multicast.uniform);
  const wanted = [...Map.groupBy(all, ({ multicast }) => multicast).values()].map(([first]) => first!);
  if (wanted.length === 0) return;
  const tell = (stay: Stay | null, lacked: Of<'deliver'> | undefined): void => {
    if (!stay || !lacked) return;
    const sentence = `${lacked.p} has delivered uniform ${lacked.id} in view ${lacked.v}`;
    violate(found, `${sentence}, and ${stay.record.p} goes on without`, lacked, (stay.next ?? stay).record);
  };
  const bound = view.stays.filter(mustHaveAll);
  if (bound.length > 0) found.held += wanted.length;
  for (const stay of bound) tell(stay, firstLacking(stay, wanted));
  for (const member of view.members) tell(stayAcross(history, view, member), wanted[0]!.record);
}

function mustHaveAll(stay: Stay): boolean {
  if (stay.until === null || stay.covered || stay.patched) return false;
  return stay.until === 'end' || stay.next?.record.primary === true;
}

/** The stay from which a member skipped a view that it should have installed; null if it skipped none. */
function stayAcross(history: History, view: TracedView, member: string): Stay | null {
  const track = history.processes.get(member)?.tracks.get(view.lineage.group.name);
  if (track === undefined || view.stays.some((stay) => stay.record.p === member)) return null;
  for (const { stays } of track.memberships) {
    for (const stay of stays) {
      if (stay.view.lineage !== view.lineage || stay.view.k >= view.k || stay.covered) continue;
      if (stay.until === 'end') return stay;
      if (stay.next !== null && stay.next.view.k > view.k && stay.next.record.primary) return stay;
    }
  }
  return null;
}
