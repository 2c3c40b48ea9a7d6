/**
 * The nact actor that runs the core. Sockets, timers and members put events into the host's inbox. In each turn of the
 * event loop, one nact message makes the actor step the core with all these events and carry out the effects, in order.
 * An idle actor does not wait for that message: see host/waking.ts.
 *
 * After a process was stopped or stalled, its timers are overdue before it has read the packets that are queued. It
 * would suspect nodes that it has only not read yet. So after an overdue tick the core suspects nobody until a turn has
 * brought no more datagrams. Everything else that a tick does goes on, because a node that reads a lot must still be
 * heard.
 */
import { gauge } from '../../lib/looking/inspect.js';
import { nextTick, ready, step } from '../../lib/sides/node.js';
import type { Node } from '../../lib/state/node.js';
import { maybeCollect } from '../codec/scavenging.js';
import { runBeforeSend } from '../host/before-send.js';
import { followClock } from '../host/clock.js';
import { type Host, wake } from '../host/host.js';
import type { TraceWriter } from '../host/trace-writer.js';
import { drainFed } from '../member/group-actor.js';
import { perform } from './effects.js';
import { consentDeadline } from './ending.js';
import { restartAfterBug, conclude } from './lives.js';
import { noteTurn, noteUnhurried, postpone } from '../host/waking.js';
import { takeInbox } from './staggering.js';

/** A tick that is late by more than this shows that the process has stalled. In milliseconds. */
const overdueMillis = 50;
/**
 * After this time the core may suspect nodes again, even if datagrams keep coming. By then the node has read what the
 * sockets' buffers held. In milliseconds.
 */
const behindMillisMax = 250;
/**
 * The actor carries out effects after this many packets, not only at the end of a turn. So acknowledgements leave while
 * it reads more, and the senders' windows never run empty.
 */
const packetsPerBatch = 8;
/** How often a traced node records the size of its buffers, in milliseconds. */
const gaugeMillis = 1000;

/** Takes one turn: steps the core with all events since the last one. */
export function turn(host: Host, isHurried: boolean): void {
  runBeforeSend(host);
  const now = host.runtime.now();
  const { core } = host.life;
  if (!isHurried) noteUnhurried(host);
  // a tick judges silence, so it belongs behind the event loop's look at the sockets (E6)
  else if (core && now >= nextTick(core)) return postpone(host);
  host.isTurning = true;
  try {
    work(host, now);
  } finally {
    host.isTurning = false;
  }
  maybeCollect();
  noteTurn(host, now);
  runBeforeSend(host);
}

function work(host: Host, now: number): void {
  host.woken = false;
  const { core } = host.life;
  if (!core) return;
  try {
    const events = takeInbox(host);
    host.life.posted = 0;
    followClock(host);
    let packets = 0;
    for (const event of events) {
      step(core, event, now);
      // only packets count here: own multicasts wait for the end of the turn, to be packed together
      if ((event.kind !== 'datagram' && event.kind !== 'stream') || ++packets % packetsPerBatch !== 0) continue;
      perform(host, ready(core, now));
      // the effects may have ended this life, and the rest of the batch was for it
      if (host.life.core !== core) return;
    }
    // if the array has grown old, it would keep the payloads alive until a major collection
    events.length = 0;
    const due = nextTick(core);
    const behind = isBehind(host, due, now);
    if (now >= due) step(core, { kind: 'tick', behind }, now);
    const effects = ready(core, now);
    if (host.life.trace && now - host.gaugedAt >= gaugeMillis) traceGauge(host, core, host.life.trace, now);
    perform(host, effects);
    if (now >= consentDeadline(host) && host.life.core) {
      host.log.warn(`${host.life.id} leaves without the consent of the other nodes: they did not give it in time`);
      void conclude(host, 'left', undefined);
    }
  } catch (error) {
    restartAfterBug(host, error);
  } finally {
    drainFed(host, now);
  }
  if (host.life.core) armTimer(host, Math.min(nextTick(host.life.core), consentDeadline(host)), now);
}

/** Records the size of the buffers in the trace. The record is written with the next batch. */
function traceGauge(host: Host, core: Node, trace: TraceWriter, now: number): void {
  host.gaugedAt = now;
  const rss = process.memoryUsage.rss();
  trace.record({ e: 'gauge', ...gauge(core), rss, lagMs: Math.round(host.lag * 1000) / 1000 });
}

/**
 * True if packets from before a stall may still be queued: from an overdue tick on, until a turn has brought no
 * datagrams.
 */
function isBehind(host: Host, due: number, now: number): boolean {
  const taken = host.datagramsTaken;
  host.datagramsTaken = 0;
  if (host.behindSince === undefined) {
    if (now < due) return false;
    host.lag = now - due;
    if (host.lag <= overdueMillis) return false;
    host.behindSince = now;
  } else if (taken === 0 || now - host.behindSince > behindMillisMax) {
    host.behindSince = undefined;
    return false;
  }
  // asks for another turn, after the event loop has read the sockets
  wake(host);
  return true;
}

/**
 * Wakes the actor at `due`. Keeps a timer that is set for an earlier time, because one needless turn costs less than a
 * new timer in each turn. A timer whose time had come at `now` has no more to do.
 */
function armTimer(host: Host, due: number, now: number): void {
  if (host.timerDue <= due + 0.5 && host.timerDue > now) return;
  host.runtime.cancel(host.timer);
  host.timer = undefined;
  host.timerDue = due;
  if (due === Infinity) return;
  host.timer = host.runtime.after(Math.max(0, Math.ceil(due - host.runtime.now())), () => {
    host.timerDue = Infinity;
    wake(host);
  });
}
