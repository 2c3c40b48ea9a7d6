/** Runs long checks of states in small steps, so that they hold up no message. */
import type { Host } from './host.js';

/** The delay from a change to its check, and the pause between two steps of a check, in milliseconds. */
const delayMillis = 1000;
const stepMillis = 100;

/** The checks of one node take turns. */
class Turns {
  /** When the next step of any check may begin. */
  nextAt = 0;
}

/** Runs a check some time after each change. All checks of a node together take a few percent of its time. */
export class BackgroundCheck {
  #isDue = false;
  #steps: Iterator<void> | undefined;
  /**
   * The delay before the next check. A step may block the process, as when it lists the keys of a huge object, so the
   * delay grows with the longest step.
   */
  #restMillis = delayMillis;

  constructor(
    private readonly host: Host,
    private readonly begin: () => Iterator<void>,
  ) {}

  /** Notes a change. */
  request(): void {
    if (!this.#isDue && !this.#steps) this.#stepAfter(this.#restMillis);
    this.#isDue = true;
  }

  #stepAfter(millis: number): void {
    this.host.runtime.after(millis, () => this.#step(), 'background');
  }

  #step(): void {
    const { host } = this;
    const from = host.runtime.now();
    const turns = host.extensions.get(Turns);
    const wait = turns.nextAt - from;
    if (host.life.phase !== 'running') return void this.#steps?.return?.();
    if (wait >= 1) return this.#stepAfter(wait);
    if (!this.#steps) {
      this.#steps = this.begin();
      this.#isDue = false;
      this.#restMillis = delayMillis;
    }
    const { done } = this.#steps.next();
    const took = host.runtime.now() - from;
    turns.nextAt = from + Math.max(0, wait) + Math.min(30 * took, delayMillis);
    this.#restMillis = Math.min(Math.max(this.#restMillis, took ** 2), 3_600_000);
    if (done) this.#steps = undefined;
    if (!done || this.#isDue) this.#stepAfter(done ? this.#restMillis : stepMillis);
  }
}
