/**
 * The timers of keyed actors are timers of their shard's group. An index by key lets `ctx.remove` cancel them:
 * otherwise a timer would bring a removed actor back.
 */
import { createHash } from 'node:crypto';
import { timerNameLengthMax } from '../../../lib/limits.js';

/** The name that an actor gave a timer, or a number if it gave none. */
export type TimerName = string | number;

/** The pending timers of each key. Most actors have one at most, which needs no set. */
export type TimerIndex = Map<string, TimerName | Set<TimerName>>;

/** The name of an actor's timer among those of the whole shard. */
export function nameInShard(key: string, name: TimerName): string {
  if (typeof name === 'number') return `#${name}`;
  const whole = `${key.length}:${key}${name}`;
  return whole.length <= timerNameLengthMax ? whole : `=${createHash('sha256').update(whole).digest('base64')}`;
}

/** The pending timers of an actor. */
export function timersOf(index: TimerIndex, key: string): Iterable<TimerName> {
  const names = index.get(key);
  return names instanceof Set ? names : names === undefined ? [] : [names];
}

/** The pending timers of all actors, by their names in the shard. */
export function namesInShard(index: TimerIndex): string[] {
  return [...index.keys()].flatMap((key) => Array.from(timersOf(index, key), (name) => nameInShard(key, name)));
}

/** Notes a timer as pending. */
export function addTimer(index: TimerIndex, key: string, name: TimerName): void {
  const names = index.get(key);
  if (names instanceof Set) names.add(name);
  else index.set(key, names === undefined || names === name ? name : new Set([names, name]));
}

/** Notes that a timer has fired or was cancelled. */
export function dropTimer(index: TimerIndex, key: string, name: TimerName): void {
  const names = index.get(key);
  if (names instanceof Set ? names.delete(name) && names.size === 0 : names === name) index.delete(key);
}
