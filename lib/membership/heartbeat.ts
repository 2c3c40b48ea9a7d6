/**
 * Heartbeats: a node that has nothing to multicast says that it lives, which domain it is in, and which nodes it
 * suspects.
 *
 * Even a node that multicasts all the time sends a heartbeat now and then, for nodes that look for a domain and for
 * other domains of the same name. A node that has news sends a heartbeat at once. Among many nodes of one machine,
 * polls take the place of most heartbeats (`relaying.ts`).
 */
import { must } from '../assert.js';
import type { ConfigNumber, Millis } from '../ids.js';
import { heartbeatsToConfirm, lagMax } from '../limits.js';
import { strangersHeard } from './admitting.js';
import { unicast, lastResort, multicast, replyTo, wake, type Control } from './control.js';
import { lagOf } from './detector.js';
import { isExempt } from './exemptions.js';
import { isNeeded } from './last-copy.js';
import type { ControlMessageOf } from './messages.js';
import type { Sender } from './outputs.js';
import { precedenceOf, runningSizeOf } from './precedence.js';
import type { Config } from './configuration.js';

/** A heartbeat as of now. */
export function heartbeatOf(m: Control, now: Millis): ControlMessageOf<'heartbeat'> {
  const config = must(m.config, 'a state to tell of');
  const suspected = config.nodes
    .filter(({ id }) => m.suspects.has(id) && !isNeeded(m, config, id))
    .map((node) => node.incarnation);
  const lag = Math.min(lagMax, lagOf(m.detector, now));
  const said = { domain: config.id, number: config.number, size: runningSizeOf(m), suspected, lag };
  const precedence = precedenceOf(m, config, now);
  const isEstablished = now >= m.learner.establishedFrom;
  return { kind: 'heartbeat', ...said, strangers: strangersHeard(m, 0, now), precedence, isEstablished };
}

/** A node that waits to rejoin sends no heartbeats. But it answers those of another lineage with its own precedence. */
export function answerOtherLineage(m: Control, config: Config, from: Sender, now: Millis): void {
  const said = {
    domain: config.id,
    number: config.number,
    size: 0,
    suspected: [],
    lag: 0,
    strangers: [],
    isEstablished: false,
  };
  unicast(m, replyTo(m, from), { kind: 'heartbeat', ...said, precedence: precedenceOf(m, config, now) });
}

/** Sends a heartbeat if one is due. */
export function beat(m: Control, now: Millis): void {
  if (m.phase.kind !== 'member' && m.phase.kind !== 'departing') return;
  if (now >= dueAt(m, now)) {
    const heartbeat = heartbeatOf(m, now);
    m.beats.news = false;
    m.beats.lastHeartbeat = now;
    m.beats.toldLag = heartbeat.lag;
    multicast(m, heartbeat, now);
  }
  wake(m, dueAt(m, now));
}

/**
 * The oldest node of a large domain has sent its heartbeat. This node sends its own along if that is half due. A
 * process then wakes once for many heartbeats, which costs far less than waking for each.
 */
export function beatAlong(m: Control, now: Millis): void {
  if (now - m.beats.lastMulticast < m.options.heartbeat / 2 || isSilent(m, now)) return;
  m.beats.news = true;
  wake(m, now);
}

/**
 * A node of this domain that is not in the configuration has sent its heartbeat. If it departs, it waits to see the
 * configuration in the packets of the others, and the polls of the oldest may not reach it.
 */
export function beatBack(m: Control, from: Sender, number: ConfigNumber, now: Millis): void {
  if (number <= (m.config?.number ?? 0) && isSilent(m, now)) unicast(m, replyTo(m, from), heartbeatOf(m, now));
}

/** True if polls say all that a heartbeat would. They name no suspects, and no delay that has changed. */
function isSilent(m: Control, now: Millis): boolean {
  if (m.suspects.size > 0 || !isExempt(m, now)) return false;
  const lag = Math.min(lagMax, lagOf(m.detector, now));
  // a process that was ever late repeats its delay now and then, as a heartbeat may be lost
  const isTold = m.detector.lag.millis === 0 || now < m.beats.lastHeartbeat + lastResort(m);
  return isTold && Math.abs(lag - m.beats.toldLag) < m.options.heartbeat;
}

function dueAt(m: Control, now: Millis): Millis {
  if (m.beats.news) return -Infinity;
  const { heartbeat, timeout } = m.options;
  // if polls are late, the others must still have heard this node lately enough for its death to count (D15)
  if (isSilent(m, now))
    return Math.max(m.relay.namedAt, m.beats.lastMulticast) + timeout - heartbeatsToConfirm * heartbeat;
  const repeat = m.beats.lastHeartbeat + (m.suspects.size > 0 ? heartbeat : timeout / 2);
  return Math.min(m.beats.lastMulticast + heartbeat, repeat);
}
