/**
 * Checks which multicasts are delivered, and in which view: No Duplication, Delivery Integrity (NO-CREATE), Sending
 * View Delivery, Virtual Synchrony and Self Delivery of Chockler, Keidar, Vitenberg, ACM CSUR 33(4), 2001.
 */
import { violate, type Finding } from '../finding.js';
import { tracksIn, viewsIn, type History, type Multicast, type Of, type Stay } from '../history.js';

/** NO-DUP: an id is delivered at most once per process, sent once and transmitted once. */
export function noDuplication(found: Finding, history: History): void {
  for (const { memberships } of tracksIn(history)) {
    const seen = new Map<Multicast, Of<'deliver'>>();
    for (const { delivered, deliveries } of memberships.flatMap(({ stays }) => stays)) {
      found.held += deliveries.length;
      deliveries.forEach((delivery, i) => {
        const earlier = seen.get(delivered[i]!);
        if (earlier) violate(found, `${delivery.p} delivers ${delivery.id} twice`, earlier, delivery);
        seen.set(delivered[i]!, delivery);
      });
    }
  }
}

/**
 * NO-CREATE: a process delivers a multicast only as its sender sent it, after it was sent, and if the sender is in the
 * view.
 */
export function noCreation(found: Finding, history: History): void {
  for (const stay of history.stays) {
    found.held += stay.deliveries.length;
    for (let i = 0; i < stay.deliveries.length; i++) {
      const multicast = stay.delivered[i]!;
      const delivery = stay.deliveries[i]!;
      const wrong = whatIsWrong(history, stay, multicast, delivery);
      if (wrong !== null) violate(found, `${delivery.p} delivers ${delivery.id}, ${wrong}`, multicast.send, delivery);
    }
  }
}

function whatIsWrong(history: History, stay: Stay, multicast: Multicast, delivery: Of<'deliver'>): string | null {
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
  for (const stay of history.stays) checkDeliveredWhereSent(found, stay);
  for (const multicast of history.multicasts) {
    if (multicast.transmission !== null) checkTransmission(found, multicast);
  }
}

function checkDeliveredWhereSent(found: Finding, stay: Stay): void {
  found.held += stay.delivered.length;
  for (let i = 0; i < stay.delivered.length; i++) {
    const { transmission, stay: sentIn, send } = stay.delivered[i]!;
    const delivery = stay.deliveries[i]!;
    if (transmission === null) {
      if (send !== null) violate(found, `${delivery.p} delivers ${delivery.id}, never transmitted`, send, delivery);
    } else if (transmission.v !== delivery.v || (sentIn !== null && sentIn.view !== stay.view)) {
      const views = `in view ${delivery.v}, transmitted in view ${transmission.v ?? 'none'}`;
      violate(found, `${delivery.p} delivers ${delivery.id} ${views}`, transmission, delivery);
    }
  }
}

function checkTransmission(found: Finding, multicast: Multicast): void {
  const { transmission, current, blocked, id, sender } = multicast;
  found.held += 1;
  if (blocked !== null) violate(found, `${sender} transmits ${id} while blocked`, blocked, transmission);
  // a joiner multicasts while it waits for its state, and its trace shows its views only after that
  const waited = multicast.ahead && multicast.group.replicated;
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
  if (has.delivered.every((multicast, i) => multicast === lacks.delivered[i])) return true;
  const delivered = new Set(lacks.delivered);
  const i = has.delivered.findIndex((multicast) => !delivered.has(multicast));
  if (i < 0) return true;
  const to = has.next === null ? 'and stay to the end' : `and go on to view ${has.next.view.id}`;
  const both = `${has.record.p} and ${lacks.record.p} are in view ${has.view.id} of ${has.record.g} ${to}`;
  const sentence = `${both}, but only ${has.record.p} delivers ${has.delivered[i]!.id}`;
  violate(found, sentence, has.deliveries[i], has.next?.record, lacks.next?.record);
  return false;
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
