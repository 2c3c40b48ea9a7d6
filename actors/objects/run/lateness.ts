/** The error of a run that has met its time limit. It says where the time went. */
import { CallFailed } from '../model/errors.js';
import type { Waits } from './waits.js';

/** What is known of such a run. */
export interface Lateness {
  /** The method and its user. */
  readonly title: string;
  readonly timeLimit: number;
  /** The milliseconds since its start. */
  readonly millis: number;
  readonly waits: Waits | undefined;
  readonly isStream: boolean;
  /** What the targets of its calls, and its own coordinator, have said of their delays. */
  readonly causes: readonly (string | undefined)[];
  /** Describes the node's recent pauses for checkpoints. */
  readonly pauses: string | undefined;
}

function whereTimeWent({ millis, waits, causes }: Lateness): string {
  const own = millis - (waits?.millis ?? 0);
  const longest = waits?.longest;
  if (!longest || own > millis / 2)
    return `the method itself has taken ${Math.round(own)} ms, to compute or to await what is not the library's`;
  const rest = Math.round(millis - own - longest.millis);
  const others = rest > millis / 10 ? `, and ${rest} ms for others` : '';
  const known = causes.filter((cause) => cause !== undefined).join('; ');
  return `it has waited ${Math.round(longest.millis)} ms for ${longest.describe()}${others}${known && `: ${known}`}`;
}

/** The error for the run's caller. */
export function tooLate(lateness: Lateness): CallFailed {
  const { title, timeLimit, isStream, pauses } = lateness;
  const usual = isStream
    ? 'the whole stream counts, so raise timeLimit in the options of spawnObjects'
    : 'raise timeLimit, or use a jobs queue';
  const remedy = pauses === undefined ? usual : `at its node, ${pauses}; if the method itself is slow, ${usual}`;
  const what = `${title} has taken more than ${timeLimit} ms, and commits nothing`;
  return new CallFailed('time-limit', `${what}: ${whereTimeWent(lateness)}; ${remedy}`);
}
