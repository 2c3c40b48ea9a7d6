/** The public types of `listen`. */
import type { Emitted } from './types.js';

/**
 * What `listen` calls, never before it has returned. A cursor has up to 64 letters, digits, `_`, `.` and `-`.
 *
 * @example
 * ```ts
 * const printer: Listener<string> = { next: (item, cursor) => console.log(cursor, item), end: console.error };
 * ```
 */
export interface Listener<Event> {
  /** Resumes behind this cursor, which any process may have given. Any text that cannot be resumed gives a gap. */
  readonly after?: string | undefined;
  /** Called once, before any `next`, with `after` or the present cursor. Each later event comes, or a gap for it. */
  start?(cursor: string): void;
  /** Do not change the item: the listeners of a process share it. */
  next(item: Emitted<Event>, cursor: string): void;
  /** The shard is lost or refuses this process, or `start` or `next` has thrown. Without an error, this process leaves. */
  end(error?: Error): void;
}

/**
 * The result of `listen`.
 *
 * @example
 * ```ts
 * const pause = (listening: Listening) => (listening.stop(), listening.cursor);
 * ```
 */
export interface Listening {
  /** How far the listener has come; undefined before `start`. It also advances while only other objects emit. */
  readonly cursor: string | undefined;
  /** Nothing is called after this. */
  stop(): void;
}
