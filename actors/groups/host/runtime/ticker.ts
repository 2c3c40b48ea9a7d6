/**
 * The timer for the core's ticks. A late tick shows that the process has stalled.
 *
 * After a process has stalled, its timers are overdue before it has read the packets that are queued. It would suspect
 * nodes whose packets merely wait in its sockets. So after an overdue tick the node is *behind*, and suspects nobody,
 * until a turn has brought no more packets (E6). Everything else that a tick does goes on: a node that reads a lot must
 * still be heard.
 */
import type { Runtime, Timer } from './runtime.js';

/** A tick that is late by more than this shows that the process has stalled. In milliseconds. */
const overdueMillis = 50;
/** After this time the node has read what the sockets' buffers held, even if packets keep coming. In milliseconds. */
const behindMillisMax = 250;

/** The ticks of one node. */
export class Ticker {
  /** The delay of the last tick, in milliseconds. */
  lag = 0;
  /** The time since which old packets may still wait in the sockets. */
  behindSince: number | undefined;
  #timer: Timer | undefined;
  #due = Infinity;

  constructor(
    private readonly runtime: Runtime,
    private readonly wake: () => void,
  ) {}

  /** Called once in each turn. `due` is the time of the next tick. True if the node is behind. */
  isBehind(due: number, now: number, hasPackets: boolean): boolean {
    if (this.behindSince === undefined) {
      if (now < due) return false;
      this.lag = now - due;
      if (this.lag <= overdueMillis) return false;
      this.behindSince = now;
    } else if (!hasPackets || now - this.behindSince > behindMillisMax) {
      this.behindSince = undefined;
      return false;
    }
    // asks for another turn, after the event loop has read the sockets
    this.wake();
    return true;
  }

  /**
   * Asks for a turn at `due`. Keeps a timer that is set for an earlier time, because one needless turn costs less than
   * a new timer in each turn. Replaces a timer that was already due at `now`.
   */
  arm(due: number, now: number): void {
    if (this.#due <= due + 0.5 && this.#due > now) return;
    this.cancel();
    if (due === Infinity) return;
    this.#due = due;
    this.#timer = this.runtime.after(Math.max(0, Math.ceil(due - this.runtime.now())), this.#ring, 'tick');
  }

  readonly #ring = (): void => {
    this.#due = Infinity;
    this.wake();
  };

  /** Stops the timer. */
  cancel(): void {
    this.runtime.cancel(this.#timer);
    this.#timer = undefined;
    this.#due = Infinity;
  }
}
