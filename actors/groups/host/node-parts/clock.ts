/**
 * Keeps the core's wall clock in step with the system's. The core counts time by the monotonic clock, plus an offset.
 * The system's wall clock jumps when it is set, or after the machine has slept.
 */
import { setClock } from '../../../../lib/group/clock.js';
import { clockSkewMax } from '../../../../lib/limits.js';
import { wake } from '../../../../lib/membership/control.js';
import { hasStalled, noteSleep } from '../../../../lib/membership/detector.js';
import type { Node } from '../../../../lib/state/node.js';
import type { LimitedLog } from '../logging/log-limit.js';
import type { Runtime } from '../runtime/runtime.js';
import type { Ticker } from '../runtime/ticker.js';

/**
 * The core gets the new wall-clock time when that has moved by more than this against the monotonic clock. In
 * milliseconds.
 */
const wallDriftMillis = 10;

/** The time of one node. */
export class NodeClock {
  #wall = 0;
  /** What `runtime.slept` gave when {@link wall} was set. */
  #slept = 0;
  #stall = { at: -Infinity, wall: 0 };

  constructor(
    private readonly runtime: Runtime,
    private readonly notes: LimitedLog,
    /** The timer for the core's ticks. */
    readonly ticker: Ticker,
  ) {}

  /** The time of the wall clock when the monotonic clock was zero, as last given to the core. */
  get wall(): number {
    return this.#wall;
  }

  /** When the last stall of this process was noticed, by the monotonic clock and by the wall clock. */
  get stall(): { readonly at: number; readonly wall: number } {
    return this.#stall;
  }

  /** Reads the clocks for a new core. */
  start(): void {
    this.#wall = this.runtime.wall() - this.runtime.now();
    this.#slept = this.runtime.slept();
  }

  /** For the test kit, which moves the system's wall clock and that of the core alike. */
  shift(millis: number): void {
    this.#wall += millis;
  }

  /**
   * Tells the core and the log if the wall clock has moved against the monotonic one, and notes a stall of this process.
   * Call it before the core is stepped. It may also be called between turns.
   */
  follow(core: Node | undefined, attempts = 3): void {
    const { runtime } = this;
    const now = runtime.now();
    const wall = runtime.wall() - now;
    const step = wall - this.#wall;
    if (!core) return;
    this.#noteStall(core, now, step);
    if (Math.abs(step) <= wallDriftMillis) return;
    // a stall between the two readings falsifies the step, so they are taken again
    if (runtime.now() - now > wallDriftMillis) return attempts > 1 ? this.follow(core, attempts - 1) : undefined;
    this.#wall = wall;
    const sleptBefore = this.#slept;
    this.#slept = runtime.slept();
    for (const each of [core, core.partition.component?.core]) {
      if (!each) continue;
      setClock(each, wall);
      // the machine has slept, so a tick is overdue, as after any stall
      if (noteSleep(each.membership.detector, Math.min(step, this.#slept - sleptBefore)))
        wake(each.membership, each.now);
    }
    if (Math.abs(step) > clockSkewMax) this.#logJump(step);
  }

  /**
   * Records a stall here, so that it outlasts an exclusion. A sleep of the machine counts too: it shows only as a `step`
   * of the wall clock.
   */
  #noteStall({ membership }: Node, now: number, step: number): void {
    const { detector } = membership;
    const noted = Math.max(0, this.#stall.at - detector.awakeAt);
    if (hasStalled(detector, now - noted + Math.max(0, step))) this.#stall = { at: now, wall: this.runtime.wall() };
  }

  #logJump(step: number): void {
    const by = `${(Math.abs(step) / 1000).toFixed(1)} s`;
    const fields = { stepMs: Math.round(step) };
    const ahead = `the clock has jumped ahead by ${by}: the machine slept, or the clock was set. Check that it is right`;
    const back = `the clock was set back by ${by}: the time of the groups runs on. Check the clocks of all machines`;
    if (step > 0) this.notes.note('warn', 'clock ahead', ahead, fields);
    else this.notes.note('warn', 'clock back', back, fields);
  }
}
