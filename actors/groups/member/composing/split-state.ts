/**
 * Divides a group's system state (timers, deduplication counters and failed messages) when the group splits. The
 * *bequest* is the part that moves to the new group with the departing shards (rules M13 and M14).
 */
import { copyOfValue } from '../../../storage/codec/copying.js';
import type { Precedent } from '../../../storage/codec/precedents.js';
import { prefixBytes } from '../../../storage/codec/send-batch.js';
import { messageAt } from '../../../storage/codec/trace-context.js';
import { decodePart } from '../../../storage/codec/values.js';
import { ifPossible } from '../../../storage/disk/failures.js';
import { PendingTimer } from '../../queues/timers.js';
import type { LocalMember } from '../../host/local-member.js';
import {
  addCounter,
  addFailed,
  addPrecedent,
  type Counter,
  counterKey,
  dropStaleCursors,
  type FailedMessage,
  FailedMessages,
  outboxSharesOf,
  releaseShares,
  type SystemState,
} from '../../host/replica/system-state.js';
import { cancelTimer, systemStateOf } from './effects.js';
import { timeUnder } from './hold-deadlines.js';
import { traceTimer } from './tracing.js';

/** The part of the system state that moves to the new group. It is immutable plain data. */
export interface Bequest {
  /** In the order in which they were set. */
  readonly timers: readonly (readonly [at: number, name: string, message: string, every: number | undefined])[];
  /** The `part` of each counter is relative to the first departing shard. */
  readonly counters: readonly Counter[];
  readonly precedents: readonly Precedent[];
  readonly failed: readonly FailedMessage[];
  /** True while the work from a restored backup is suspended: see hold.ts. */
  readonly isHeld?: boolean;
}

/** Converts a bequest that was made before a hold to its form during the hold. */
export function heldBequest(bequest: Bequest): Bequest {
  return {
    ...bequest,
    isHeld: true,
    timers: bequest.timers.map(([at, ...rest]) => [timeUnder(true, at), ...rest]),
    counters: bequest.counters.map((counter) => ({ ...counter, isOfBackup: true })),
  };
}

/** Keeps the first `width` shards, and takes what belongs to the others out of the system state. The outbox stays. */
export function bequeath(
  member: LocalMember,
  width: number,
  timerNames: Iterable<string>,
  isLeaving: (key: string) => boolean,
): Bequest {
  const { group } = member;
  const systemState = systemStateOf(member);
  const leaving = [...timerNames].flatMap((name) => systemState.timers.named(name) ?? []);
  leaving.sort((one, other) => one.number - other.number);
  for (const { name = '' } of leaving) cancelTimer(member, name);
  const unconfirmed = [...systemState.outboxes].flatMap(([target, logs]) =>
    logs.map(({ epoch, last }): Precedent => [target, group, epoch, last]),
  );
  return {
    timers: leaving.map(({ at, name = '', message, every }) => [at, name, message, every]),
    counters: narrow(systemState, width),
    precedents: [...systemState.precedents.values(), unconfirmed].flat(),
    failed: takeFailed(member, isLeaving),
    ...(systemState.held && { isHeld: true }),
  };
}

/** Removes and returns the counters of the departing shards, even in the middle of an incoming batch. */
function narrow(systemState: SystemState, width: number): Counter[] {
  const leaving = [...systemState.counters.values()].flat().filter(({ part }) => part >= width);
  systemState.keptShares = outboxSharesOf(systemState);
  systemState.width = width;
  releaseShares(systemState);
  for (const counter of leaving) systemState.counters.delete(counterKey(counter));
  dropStaleCursors(systemState);
  return leaving.map((counter) => ({ ...counter, part: counter.part - width }));
}

/** Removes and returns the failed messages of departing keys: only the group that has a key can retry its messages. */
function takeFailed({ host, replica: { failed } }: LocalMember, isLeaving: (key: string) => boolean): FailedMessage[] {
  if (!failed) return [];
  const leaving: FailedMessage[] = [];
  for (const message of failed.messages.values()) {
    const [id, , , , payload] = message;
    const start = messageAt(payload, prefixBytes, payload.length);
    const key = ifPossible(() => (decodePart(payload, host.refs, start, payload.length) as unknown[])[0]);
    if (typeof key !== 'string' || !isLeaving(key)) continue;
    leaving.push(message);
    failed.messages.delete(id);
    failed.bytes -= payload.length;
  }
  return leaving;
}

/** Adds a bequest to the system state of the new group. */
export function inherit(member: LocalMember, bequest: Bequest): void {
  const systemState = systemStateOf(member);
  const { timers } = systemState;
  if (bequest.isHeld) systemState.held = new Map();
  for (const [at, name, message, every] of bequest.timers) {
    const timer = new PendingTimer(at, ++timers.made, name, message, every);
    timers.add(timer);
    traceTimer(member, 'set', timer);
  }
  for (const counter of bequest.counters) addCounter(systemState, copyOfValue(counter));
  for (const precedent of bequest.precedents) addPrecedent(systemState, precedent);
  for (const message of bequest.failed) addFailed((member.replica.failed ??= new FailedMessages()), message);
}
