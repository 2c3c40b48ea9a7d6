/**
 * The log of recent configuration changes, without a gap, the latest last. It serves nodes that are behind, and shows
 * whether a change has overtaken an offer or a request.
 */
import { assert } from '../assert.js';
import type { ConfigNumber, Incarnation } from '../ids.js';
import { configChangesPerMessageMax, logLengthMax, messageBytesMax } from '../limits.js';
import { bytesOf, forms } from './forms.js';
import type { Change, ConfigChange } from './configuration.js';

type Log = readonly ConfigChange[];

/** Appends the next configuration change and forgets the oldest above the limit. */
export function append(log: ConfigChange[], configChange: ConfigChange): void {
  const last = log.at(-1);
  assert(last === undefined || configChange.number === last.number + 1, 'the log has no gap');
  log.push(configChange);
  if (log.length > logLengthMax) log.shift();
}

/** True if the log has every configuration change after `number`, up to `current`. */
export function covers(log: Log, number: ConfigNumber, current: ConfigNumber): boolean {
  return number >= current || (log[0] !== undefined && log[0].number <= number + 1);
}

/** What the log has after `number`. */
export function loggedSince(log: Log, number: ConfigNumber): Log {
  return log.slice(Math.max(0, number + 1 - (log[0]?.number ?? 0)));
}

/** The configuration changes after `number`, as many as one message takes. None if the log has dropped the next. */
export function configChangesAfter(log: Log, number: ConfigNumber): readonly ConfigChange[] {
  return covers(log, number, Infinity) ? forOneMessage(loggedSince(log, number)) : [];
}

/** The latest configuration changes, as many as one message takes. */
export function tail(log: Log): readonly ConfigChange[] {
  return forOneMessage(log.slice(-configChangesPerMessageMax).reverse()).reverse();
}

/** The first of these, and as many more as one message takes. */
function forOneMessage(configChanges: readonly ConfigChange[]): ConfigChange[] {
  const found: ConfigChange[] = [];
  let bytes = 0;
  for (const configChange of configChanges.slice(0, configChangesPerMessageMax)) {
    bytes += bytesOf(forms.configChange, configChange);
    if (found.length > 0 && bytes > messageBytesMax) break;
    found.push(configChange);
  }
  return found;
}

/** True if a configuration change after `number` makes a change of this sort. */
export function changedSince(log: Log, number: ConfigNumber, sort: (change: Change) => boolean): boolean {
  return loggedSince(log, number).some(({ changes }) => changes.some(sort));
}

/** True if a configuration change after `number` admits this incarnation. */
export function hasJoined(log: Log, number: ConfigNumber, incarnation: Incarnation): boolean {
  return changedSince(log, number, (change) => change.kind === 'join' && change.incarnation === incarnation);
}
