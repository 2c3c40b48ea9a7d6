/** Alarms (E13): where nodes relay, one that needs the heartbeats of all asks for them. See `excuses.ts`. */
import type { Millis } from '../ids.js';
import { multicast, wake, type Membership, type Outputs, type Sender } from './control.js';
import { missesOldest, noteWanted } from './excuses.js';
import { isNeeded } from './last-copy.js';
import type { ControlMessageOf } from './messages.js';
import { nodeByIncarnation, type DomainState } from './state.js';

/** Sends an alarm each heartbeat while there is a reason. The first one waits: after a crash, a decree mostly comes sooner. */
export function alarm(m: Membership, now: Millis, out: Outputs): void {
  const { relay, state } = m;
  if (relay.since === null || state === null || m.phase.kind !== 'member' || !hasReason(m, state)) {
    relay.alarmAt = Infinity;
    return;
  }
  if (now >= relay.alarmAt) {
    const suspected = state.nodes.filter(({ id }) => m.suspects.has(id)).map(({ incarnation }) => incarnation);
    multicast(m, { kind: 'alarm', domain: state.id, suspected }, now, out);
  }
  if (now >= relay.alarmAt || relay.alarmAt === Infinity) relay.alarmAt = now + m.options.heartbeat;
  wake(m, relay.alarmAt);
}

/**
 * True if this node misses the oldest. The oldest itself has two reasons: a node on probation has to hear all (E8), or
 * others have to watch a suspect that it does not report (J8).
 */
function hasReason(m: Membership, state: DomainState): boolean {
  if (state.nodes[0]?.id !== m.id) return missesOldest(m);
  const hasProbationer = [...m.offers.values()].some(({ address }) => m.excludedFrom.has(address));
  return hasProbationer || [...m.suspects].some((id) => isNeeded(m, state, id));
}

/** Another node wants heartbeats. */
export function onAlarm(m: Membership, from: Sender, { suspected }: ControlMessageOf<'alarm'>, now: Millis): void {
  if (m.state === null || !nodeByIncarnation(m.state, from.incarnation)) return;
  noteWanted(m, now);
  for (const incarnation of suspected) {
    const peer = m.peers.get(incarnation);
    if (peer !== undefined) peer.accusedUntil = now + m.options.timeout;
  }
}
