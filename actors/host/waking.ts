/**
 * Decides when the transport actor takes its next turn.
 *
 * A nact message waits for the event loop, and so packs many events into one turn. For a single event that wait only
 * costs time. So an idle actor *hurries*: it takes its turn as soon as the running callback has returned.
 *
 * Invariant: only a bounded number of hurried turns follow each other, so timers and sockets always get theirs. No hurried
 * turn has a tick.
 */
import { wake, type Host } from './host.js';
import { smallDomainMax } from '../../lib/limits.js';
import { isInsideCall } from './calls.js';

/** A node is idle after this many milliseconds without a turn. The packets of a burst follow each other faster. */
const idleMillis = 0.1;
/** The most hurried turns in a row. A turn of `longMillis` or more ends the row. */
const hurriedMax = 16;
const longMillis = 1;

/** Wakes the transport actor for news that comes alone, such as the end of a sync. */
export function hurry(host: Host, isSending = false): void {
  if (host.woken) return;
  // a turn that began before a function's call has ended would count as a part of that call
  if (!host.hurriedTurn || host.hurried >= hurriedMax || isInsideCall()) return wake(host);
  host.woken = true;
  host.hurried += 1;
  host.hasJustSent = isSending;
  // from a promise's handler this comes after all other handlers, so their multicasts share a frame
  process.nextTick(host.hurriedTurn);
}

/** Wakes the transport actor for a packet. The rest of a burst waits for one common turn. */
export function wakeToReceive(host: Host): void {
  if (host.woken) return;
  // among many nodes, packets seldom come alone
  const isSmall = (host.life.core?.membership.peers.size ?? 0) <= smallDomainMax;
  if (isSmall && host.runtime.now() - host.turnedAt >= idleMillis) hurry(host);
  else wake(host);
}

/** Wakes the transport actor for a multicast of this node. Those of further callbacks wait for one common turn. */
export function wakeToSend(host: Host): void {
  if (host.hasJustSent) wake(host);
  else hurry(host, true);
}

/** Notes that a nact message begins a turn, and so the event loop has had its own. */
export function noteUnhurried(host: Host): void {
  host.hurried = 0;
  host.hasJustSent = false;
}

/** Notes the end of a turn that began at `from`. */
export function noteTurn(host: Host, from: number): void {
  host.turnedAt = host.runtime.now();
  if (host.turnedAt - from >= longMillis) host.hurried = hurriedMax;
}

/** Gives up a hurried turn for one that waits for the event loop. */
export function postpone(host: Host): void {
  host.woken = false;
  wake(host);
}
