/** The share of a group's system state that follows some of its shards into another group. */
import type { LocalMember } from '../../host/host.js';
import { PendingTimer } from '../../queues/timers.js';
import { cancelTimer, systemStateOf } from './effects.js';
import { traceTimer } from './tracing.js';

/** It is plain data, and never changes. */
export interface Bequest {
  /** In the order of their making. */
  readonly timers: readonly (readonly [at: number, name: string, message: string, every: number | undefined])[];
}

/** Takes what belongs to the shards with these addresses out of the system state. */
export function bequeath(member: LocalMember, _addresses: readonly string[], timerNames: Iterable<string>): Bequest {
  const { timers } = systemStateOf(member);
  const leaving = [...timerNames].flatMap((name) => timers.named(name) ?? []);
  leaving.sort((one, other) => one.number - other.number);
  for (const { name = '' } of leaving) cancelTimer(member, name);
  return { timers: leaving.map(({ at, name = '', message, every }) => [at, name, message, every]) };
}

/** Puts it into the system state of a new group. */
export function inherit(member: LocalMember, bequest: Bequest): void {
  const { timers } = systemStateOf(member);
  for (const [at, name, message, every] of bequest.timers) {
    const timer = new PendingTimer(at, ++timers.made, name, message, every);
    timers.add(timer);
    traceTimer(member, 'set', timer);
  }
}
