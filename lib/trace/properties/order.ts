/**
 * Checks FIFO order and barriers: FIFO and Reliable FIFO (no gap) of Chockler, Keidar, Vitenberg, ACM CSUR 33(4), 2001,
 * and Isis' GBCAST. `causality.ts` checks causal order.
 */
import { omits, violate, type Finding } from '../finding.js';
import type { History, Multicast, Of, Stay } from '../history.js';
import { classesMax, classOf, tracksIn, viewsIn } from '../history.js';

/** FIFO: a process delivers a sender's multicasts of one class in one view in the order of sending, without a gap. */
export function fifo(found: Finding, history: History): void {
  for (const { transmitted } of tracksIn(history)) checkOrderOfTransmission(found, transmitted);
  for (const stay of history.stays) {
    const next = new Map<number, number>();
    for (let i = 0; i < stay.delivered.length; i++) {
      const multicast = stay.delivered[i]!;
      if (multicast.stay?.view !== stay.view) continue;
      const stream = multicast.stay.index * classesMax + classOf(multicast);
      const expected = next.get(stream) ?? 0;
      if (multicast.place > 0) found.held += 1;
      if (multicast.place !== expected && !(stay.patched && multicast.place > expected)) {
        tellDisorder(found, stay, stay.deliveries[i]!, multicast, expected);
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
  if (late.place < expected) {
    violate(found, `${delivery.p} delivers ${late.id} after a later one of its sender and class`, delivery);
    return;
  }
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
function checkEnd(found: Finding, stay: Stay): void {
  const first = stay.delivered.findIndex(({ order }) => order === 'barrier');
  if (first < 0) return;
  found.held += 1;
  const late = stay.delivered.findIndex(({ order }, i) => i > first && order !== 'barrier');
  if (late < 0) return;
  const [one, other] = [stay.deliveries[first]!, stay.deliveries[late]!];
  const sentence = `${other.p} delivers ${other.id} after the barrier ${one.id} that ends view ${stay.view.id}`;
  violate(found, sentence, one, other);
}

function compareSegments(found: Finding, first: Stay, other: Stay): void {
  if (![first, other].some(({ delivered }) => delivered.some(({ order }) => order === 'barrier'))) return;
  const segments = segmentsOf(first);
  found.held += segments.at(-1) ?? 0;
  const expected = new Map(first.delivered.map((multicast, i) => [multicast, segments[i]]));
  const i = segmentsOf(other).findIndex((segment, at) => segment !== (expected.get(other.delivered[at]!) ?? segment));
  if (i < 0) return;
  const here = other.deliveries[i]!;
  const there = first.deliveries[first.delivered.indexOf(other.delivered[i]!)];
  violate(found, `${here.p} and ${first.record.p} deliver ${here.id} on two sides of a barrier`, here, there);
}

/** For each delivery, the number of barriers up to it. */
function segmentsOf({ delivered }: Stay): number[] {
  let barriers = 0;
  return delivered.map(({ order }) => (order === 'barrier' ? ++barriers : barriers));
}
