/**
 * The scheduler, clocks, timers, random numbers and files of a node. They normally come from the system. In the test
 * kit they come from a virtual clock and a seed.
 *
 * A node's timers all go through this interface, except for the poll of a key file and nact's own timers (for
 * `shutdownAfter`, and for a `query` within one system).
 */
import { randomInt } from 'node:crypto';
import { statSync } from 'node:fs';
import { uptime } from 'node:os';
import type { FileSystem } from '../../../storage/disk/file-system.js';
import { systemFiles } from '../../../storage/disk/system-files.js';
import { createIncarnations } from './incarnations.js';
import { type Letterbox, openLetterbox, postLetter } from './letterbox.js';
import { isDead, ownProcess } from './process-identity.js';
import { afterCallback, type Scheduler } from './run-loop.js';

/** A timer; opaque. */
export type Timer = object;

/** The longest delay of a timer in Node.js, in milliseconds. nact has the same limit for timeouts. */
export const delayMax = 2 ** 31 - 1;

/**
 * What a timer is for, if it is no timeout. The test kit needs that to skip idle time.
 *
 * - `tick`: the core's next tick.
 * - `background`: a regular poll or a retry, which may come late. It does not keep the process alive.
 * - `user`: a timer of `environment().after`. It does not keep the process alive either.
 */
export type TimerKind = 'tick' | 'background' | 'user';

/** The source of a node's time, randomness and files. */
export interface Runtime {
  /** True in the test kit, whose nodes leave no files on the real machine. */
  readonly isVirtual?: boolean;
  /** The name of a simulated machine. */
  readonly machine?: string;
  /** Only in the test kit: its time stands still until the promise has settled. */
  readonly hold?: (promise: Promise<unknown>) => void;
  readonly scheduler: Scheduler;
  /** The monotonic clock, in milliseconds. */
  now(): number;
  /** A monotonic clock in nanoseconds, for traces. All processes of a machine share its starting point. */
  nanos(): number;
  /** The wall clock, in milliseconds since 1970. */
  wall(): number;
  /** Rises by the milliseconds for which the machine sleeps. The monotonic clock may stand still then. */
  slept(): number;
  /** Calls `run` after so many milliseconds. */
  after(millis: number, run: () => void, kind?: TimerKind): Timer;
  cancel(timer: Timer | undefined): void;
  /** A random whole number from 0 up to, but not including, `limit`. */
  random(limit: number): number;
  /** A new number for an incarnation of a node: see incarnations.ts. */
  incarnation(): number;
  /** The identity of this process, with which other processes can ask whether it is dead; '' to prevent that. */
  readonly process: string;
  /** True if the process with this identity is certainly dead. */
  isDead(process: string): boolean;
  /** Opens a letterbox for this process, and leaves a letter in that of another: see letterbox.ts. */
  openLetterbox(take: (letter: Uint8Array) => void): Promise<Letterbox>;
  postLetter(address: string, letter: Uint8Array): Promise<void>;
  /** The same text for all paths that lead to this directory, and another for a copy of it. */
  identify(directory: string): string;
  /** The files of the node's machine. */
  readonly files: FileSystem;
}

/** All nodes of the process share this, so that their numbers differ. */
const newIncarnation = createIncarnations(() => Date.now(), randomInt);

/** The clocks, timers and random numbers of the system. */
export function systemRuntime(): Runtime {
  const own = ownProcess();
  return {
    scheduler: {
      clock: () => performance.now(),
      inline: afterCallback,
      defer: (run) => void setImmediate(run),
    },
    now: () => performance.now(),
    // exact to some tens of nanoseconds
    nanos: () => Number(process.hrtime.bigint()),
    wall: () => Date.now(),
    slept: () => 1000 * uptime() - performance.now(),
    after(millis, run, kind) {
      const timer = setTimeout(run, millis);
      if (kind === 'background' || kind === 'user') timer.unref();
      return timer;
    },
    cancel: (timer) => clearTimeout(timer as NodeJS.Timeout | undefined),
    random: (limit) => randomInt(limit),
    incarnation: newIncarnation,
    process: own,
    isDead: (identity) => isDead(identity, own),
    openLetterbox,
    postLetter,
    identify(directory) {
      const { dev, ino } = statSync(directory, { bigint: true });
      return `${dev}:${ino}`;
    },
    files: systemFiles,
  };
}
