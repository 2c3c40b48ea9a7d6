/** One call of `listen`. It keeps the order of `start`, `next` and `end`, and keeps their throws from other listeners. */
import type { Listener } from '../model/event-types.js';
import type { Emitted } from '../model/types.js';
import { asCursor } from './event-cursors.js';

/** A listener, and how far it has come. */
export class ListenerPosition {
  /** It has had all up to here. Undefined for a new listener without `after`. */
  cursor: string | undefined;
  hasStarted = false;
  isOver = false;
  #isStopped = false;

  constructor(
    private readonly listener: Listener<unknown>,
    private readonly onOver: () => void,
  ) {
    this.cursor = listener.after === undefined ? undefined : asCursor(listener.after);
  }

  /** Does nothing the second time. */
  start(present: string): void {
    if (this.hasStarted || this.isOver) return;
    this.hasStarted = true;
    this.cursor ??= present;
    try {
      this.listener.start?.(this.cursor);
    } catch (error) {
      this.#fail(error);
    }
  }

  next(item: Emitted<unknown>, cursor: string): void {
    if (this.isOver) return;
    this.cursor = cursor;
    try {
      this.listener.next(item, cursor);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Tells the listener a moment later, since `listen` may not have returned yet. */
  end(error: Error | undefined): void {
    if (this.isOver) return;
    this.isOver = true;
    this.onOver();
    queueMicrotask(() => {
      if (!this.#isStopped) this.listener.end(error);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.end(undefined);
  }

  #fail(cause: unknown): void {
    this.end(cause instanceof Error ? cause : new Error('a listener has thrown', { cause }));
  }
}
