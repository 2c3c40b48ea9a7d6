/** What replicas tell each other in the rounds of rounds.ts, as JSON. */
import { isStep, type Path } from '../../../storage/codec/fingerprint.js';
import type { ResultRange } from '../../queues/results.js';

/**
 * The leader's request for a round: the paths in the state to compare, and the group time at which to stop for that.
 */
export interface Plan {
  readonly round: number;
  readonly time: number;
  readonly lead: number;
  /** What the fingerprints are taken of: see `basisOf` in recording.ts. */
  readonly basis: number;
  readonly paths: readonly Path[];
  /** True to compare whole results of the user's `snapshot` instead, because the raw states differ at these paths. */
  readonly isWhole: boolean;
}

/**
 * A member's answer to a plan. It lacks `results` if the member cannot take part now, and `hashes` if it compares no
 * state.
 */
export interface Report {
  readonly round: number;
  readonly results?: ResultRange;
  readonly hashes?: readonly number[];
}

/** `differs` tells a member where its replica differs from the oldest member's. */
export type Message = { plan: Plan } | { report: Report } | { differs: string };

/** Reads a message. Throws a `SyntaxError` or a `TypeError` if it is malformed. */
export function messageIn(payload: Uint8Array): Message {
  const message = JSON.parse(Buffer.from(payload).toString()) as Message;
  if (!isSound(message)) throw new TypeError('malformed message');
  return message;
}

function isSound(message: Message): boolean {
  if ('plan' in message) {
    const { round, time, lead, paths } = message.plan;
    return [round, time, lead].every(Number.isFinite) && lead > 0 && paths.every((path) => path.every(isStep));
  }
  if (!('report' in message)) return typeof message.differs === 'string';
  const { results = { from: 0, to: 0, cells: [] }, hashes = [] } = message.report;
  return [hashes, [results.from, results.to], results.cells].every((list) => list.every(Number.isInteger));
}
