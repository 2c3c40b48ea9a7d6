/**
 * Heartbeats: a node that has nothing to multicast says that it lives, which domain it is in, and which nodes it
 * suspects.
 *
 * Even a node that multicasts all the time sends a heartbeat now and then, for nodes that look for a domain and for
 * other domains of the same name. A node that has news sends a heartbeat at once.
 */
import type { Millis } from '../ids.js';
import { must } from '../assert.js';
import { multicast, wake } from './control.js';
import type { Membership, Outputs } from './control.js';
import { lagOf } from './detector.js';
import { isNeeded } from './holders.js';
import { lagMax, nodesMax } from '../limits.js';
import type { ControlMessageOf } from './messages.js';
import { strangersHeard } from './probation.js';
import { seasoningOf, strengthOf } from './strength.js';

/** A heartbeat as of now. */
export function heartbeatOf(m: Membership, now: Millis): ControlMessageOf<'heartbeat'> {
  const state = must(m.state, 'a state to tell of');
  const suspected = state.nodes
    .filter(({ id }) => m.suspects.has(id) && !isNeeded(m, state, id))
    .map((node) => node.incarnation);
  const lag = Math.min(lagMax, lagOf(m.detector, now));
  const strangers = [...seasoningOf(m, now), ...strangersHeard(m, now)].slice(0, nodesMax);
  return { kind: 'heartbeat', domain: state.id, number: state.number, size: strengthOf(m), suspected, lag, strangers };
}

/** Sends a heartbeat if one is due. */
export function beat(m: Membership, now: Millis, out: Outputs): void {
  if (m.phase.kind !== 'member' && m.phase.kind !== 'departing') return;
  if (now >= dueAt(m)) {
    m.news = false;
    m.lastHeartbeat = now;
    multicast(m, heartbeatOf(m, now), now, out);
  }
  wake(m, dueAt(m));
}

/**
 * The oldest node of a large domain has sent its heartbeat. This node sends its own along if that is half due. A process
 * then wakes once for many heartbeats, which costs far less than waking for each.
 */
export function beatAlong(m: Membership, now: Millis): void {
  if (now - m.lastMulticast < m.options.heartbeat / 2) return;
  m.news = true;
  wake(m, now);
}

function dueAt(m: Membership): Millis {
  if (m.news) return -Infinity;
  const { heartbeat, timeout } = m.options;
  const repeat = m.lastHeartbeat + (m.suspects.size > 0 ? heartbeat : timeout / 2);
  return Math.min(m.lastMulticast + heartbeat, repeat);
}
