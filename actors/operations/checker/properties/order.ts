/**
 * Checks FIFO order and barriers: FIFO and Reliable FIFO (no gap) of Chockler, Keidar, Vitenberg, ACM CSUR 33(4), 2001,
 * and Isis' GBCAST. `causality.ts` checks causal order.
 */
import { omits, violate, type Finding } from '../finding.js';
import type { History, Multicast, Of, Stay, TracedDelivery } from '../history.js';
import { classesMax, classOf, tracksIn, viewsIn } from '../history.js';

/** FIFO: a process delivers a sender's multicasts of one class in one view in the order of sending, without a gap. */
export function fifo(found: Finding, history: History): void {
  for (const { transmitted } of tracksIn(history)) checkOrderOfTransmission(found, transmitted);
  for (const stay of history.stays) {
    const next = new Map<number, number>();
    for (const { multicast, record } of stay.deliveries) {
      if (multicast.stay?.view !== stay.view) continue;
      const stream = multicast.stay.index * classesMax + classOf(multicast);
      const expected = next.get(stream) ?? 0;
      if (multicast.place > 0) found.held += 1;
      if (multicast.place !== expected && !(stay.patched && multicast.place > expected)) {
        tellDisorder(found, stay, record, multicast, expected);
      }
      if (multicast.place >= expected) next.set(stream, multicast.place + 1);
    }
  }
}

function checkOrderOfTransmission(found: Finding, transmitted: readonly Multicast[]): void {
  const last = new Array<Multicast | undefined>(classesMax);
  for (const multicast of transmitted) {
    const before = last[classOf(multicast)];
    if (before !== undefined && before.sendAt > multicast.sendAt) {
      const sentence = `${multicast.sender} transmits ${multicast.id} after ${before.id}, which it sent later`;
      violate(found, sentence, before.transmission, multicast.transmission);
    }
    last[classOf(multicast)] = multicast;
  }
}

function tellDisorder(found: Finding, stay: Stay, delivery: Of<'deliver'>, late: Multicast, expected: number): void {
  if (omits(found)) return;
  if (late.place < expected)
    return violate(found, `${delivery.p} delivers ${late.id} after a later one of its sender and class`, delivery);
  const kind = classOf(late);
  const gap = late.stay?.transmitted.find((other) => other.place === expected && classOf(other) === kind);
  const sentence = `${delivery.p} delivers ${late.id} in view ${stay.view.id} without ${gap?.id ?? 'the one'} before it`;
  violate(found, sentence, gap?.transmission, late.transmission, delivery);
}

/**
 * BARRIER: members that go on together have delivered the same set before each barrier multicast, and the same set
 * after it. At every member, barriers are the last deliveries of their view.
 */
export function barrier(found: Finding, history: History): void {
  for (const view of viewsIn(history)) {
    for (const stay of view.stays) checkEnd(found, stay);
    for (const [first, other] of view.together) compareSegments(found, first, other);
  }
}

/** Checks that only barriers follow a barrier. */
function checkEnd(found: Finding, { deliveries, view }: Stay): void {
  const first = deliveries.findIndex(isBarrier);
  if (first < 0) return;
  found.held += 1;
  const one = deliveries[first]!.record;
  const late = deliveries.slice(first).find((delivery) => !isBarrier(delivery))?.record;
  if (late)
    violate(found, `${late.p} delivers ${late.id} after the barrier ${one.id} that ends view ${view.id}`, one, late);
}

function compareSegments(found: Finding, first: Stay, other: Stay): void {
  if (![first, other].some(({ deliveries }) => deliveries.some(isBarrier))) return;
  const segments = segmentsOf(first);
  found.held += segments.at(-1)?.[1] ?? 0;
  const expected = new Map(segments);
  const i = segmentsOf(other).findIndex(([id, segment]) => segment !== (expected.get(id) ?? segment));
  if (i < 0) return;
  const here = other.deliveries[i]!.record;
  const there = first.deliveries.find(({ record }) => record.id === here.id)?.record;
  violate(found, `${here.p} and ${first.record.p} deliver ${here.id} on two sides of a barrier`, here, there);
}

/** For each delivery, the number of barriers up to it. */
function segmentsOf({ deliveries }: Stay): [id: string, barriers: number][] {
  let barriers = 0;
  return deliveries.map((delivery) => [delivery.record.id, isBarrier(delivery) ? ++barriers : barriers]);
}

const isBarrier = ({ multicast }: TracedDelivery): boolean => multicast.order === 'barrier';
