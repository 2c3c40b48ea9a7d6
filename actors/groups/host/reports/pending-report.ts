/**
 * What a member tells observers about its group's timers and sends. It travels with the summaries (summaries.ts).
 *
 * It has no names of timers: those are often keys.
 */
import type { PendingSends, PendingTimers } from '../../types/domain.js';

/** The most targets in a report, and the most characters in a text. */
export const targetsMax = 20;
const charsMax = 255;

/** A member's report. */
export interface PendingReport {
  readonly timers?: Omit<PendingTimers, 'nextName'>;
  /** The target with the most sends comes first. */
  readonly sends: readonly PendingSends[];
  /** The number of targets that are left out. */
  readonly targetsOmitted: number;
  /** True at the oldest member, which transmits the sends and so knows best what delays them. */
  readonly isRelay: boolean;
}

/** Reads a report of another node. Undefined if it has sent none, or a malformed one. */
export function readPendingReport(said: unknown): PendingReport | undefined {
  const { timers, sends, targetsOmitted, isRelay } = Object(said) as Record<keyof PendingReport, unknown>;
  if (!Array.isArray(sends)) return undefined;
  const { count, bytes, nextIn } = Object(timers) as Record<keyof PendingTimers, unknown>;
  return {
    ...(timers !== undefined && { timers: { count: figure(count), bytes: figure(bytes), nextIn: figure(nextIn) } }),
    sends: sends.slice(0, targetsMax).map(readSends),
    targetsOmitted: figure(targetsOmitted),
    isRelay: isRelay === true,
  };
}

function readSends(said: unknown): PendingSends {
  const { target, count, bytes, why } = Object(said) as Record<keyof PendingSends, unknown>;
  return {
    target: text(target),
    count: figure(count),
    bytes: figure(bytes),
    ...(why !== undefined && { why: text(why) }),
  };
}

const figure = (said: unknown): number => (Number.isFinite(said) ? (said as number) : 0);
const text = (said: unknown): string => (typeof said === 'string' ? said.slice(0, charsMax) : '');
