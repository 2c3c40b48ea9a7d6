/** The lifecycle of a node: its phase, the error that has stopped it, and its graceful leave. */
import type { Leftover } from '../../types/domain.js';
import { type Deferred, deferred, unwatched } from '../../queues/deferred.js';

/**
 * A node is `opening` until its disk and transport are open, and then `running`. It is `leaving` until its members have
 * ended. It ends as `left`, or as `refused` if an error has ended it. No phase comes twice.
 */
export type NodePhase = 'opening' | 'running' | 'leaving' | 'left' | 'refused';

/** A node remembers for so long that a bug has ended one of its incarnations, in milliseconds. */
const bugsMillis = 60_000;

/** The phase of a node, and the promises that report its start and its end. */
export class NodeLife {
  /** Resolves when the node is in its domain for the first time. */
  readonly ready: Deferred = deferred();
  /** Resolves when the node has ended, and has closed its files and sockets. */
  readonly left: Deferred = unwatched();
  readonly departure = new GracefulLeave();
  /** For `readiness`: the checks added with `Environment.onReadiness`, and whether the node has ever been ready. */
  readonly readiness = { probes: new Set<() => string | undefined>(), wasReady: false };
  #phase: NodePhase = 'opening';
  #isFinishing = false;
  #isReadyAwaited = false;
  #failure: Error | undefined;
  #diskFailure: Error | undefined;
  #bugTimes: number[] = [];

  get phase(): NodePhase {
    return this.#phase;
  }

  /** True until the node begins to leave its groups. */
  get isActive(): boolean {
    return this.#phase === 'opening' || this.#phase === 'running';
  }

  get hasEnded(): boolean {
    return this.#phase === 'left' || this.#phase === 'refused';
  }

  /** True from the call of `leaveDomain` on. The node goes on running while its work ends. */
  get isFinishing(): boolean {
    return this.#isFinishing;
  }

  /** True once the program has called `ready`. */
  get isReadyAwaited(): boolean {
    return this.#isReadyAwaited;
  }

  /** Why the node stops, unless its program has asked for that. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  /** Set if the node stops because its disk has failed. All its members end with this error. */
  get diskFailure(): Error | undefined {
    return this.#diskFailure;
  }

  /** Notes that the disk and the transport are open. */
  becomeRunning(): void {
    this.#phase = 'running';
  }

  /** Notes that the node's members are leaving their groups. */
  becomeLeaving(): void {
    this.#phase = 'leaving';
  }

  /** `error` is the reason if the node has not left gracefully. */
  becomeEnded(error: Error | undefined): void {
    this.#phase = error ? 'refused' : 'left';
  }

  /** Notes that the program has called `leaveDomain`. */
  beginFinishing(): void {
    this.#isFinishing = true;
  }

  /** The promise for a program that calls `ready`. */
  awaitReady(): Promise<void> {
    this.#isReadyAwaited = true;
    return this.ready.promise;
  }

  /** Notes why the node is about to stop. Only the first cause counts, and none once the program has told it to leave. */
  noteFailure(error: Error): void {
    if (this.isActive && !this.#isFinishing) this.#failure ??= error;
  }

  /** Notes that the node's disk has failed. Only the first error counts. */
  noteDiskFailure(error: Error): void {
    this.#diskFailure ??= error;
  }

  /** Notes that a bug has ended an incarnation. Returns how often that has happened within the last minute. */
  countBug(now: number): number {
    this.#bugTimes = [...this.#bugTimes.filter((at) => now - at < bugsMillis), now];
    return this.#bugTimes.length;
  }
}

/** A shutdown hook: tells work to end because its node leaves. Returns a promise if some is still running. */
export type Finish = () => Promise<unknown> | undefined;

/** What a graceful leave waits for, for how long, and what it has left behind. node/finishing.ts carries it out. */
export class GracefulLeave {
  /** The functions that tools have added with `Environment.onLeave`. */
  readonly finishers = new Set<Finish>();
  #deadline = Infinity;
  #progress = 0;
  #leftovers: Leftover[] = [];

  /** The time when the node stops waiting for a graceful leave, by the monotonic clock. */
  get deadline(): number {
    return this.#deadline;
  }

  /** Counts the progress of state transfers and of draining sends. A node that leaves waits while it rises. */
  get progress(): number {
    return this.#progress;
  }

  /** The groups whose last replica the node could not hand over. Empty until it has left. */
  get leftovers(): Leftover[] {
    return this.#leftovers;
  }

  /** Sets or moves {@link deadline}. */
  setDeadline(at: number): void {
    this.#deadline = at;
  }

  /** Raises {@link progress}. */
  noteProgress(): void {
    this.#progress += 1;
  }

  /** Sets {@link leftovers}, at the end of the leave. */
  report(leftovers: Leftover[]): void {
    this.#leftovers = leftovers;
  }
}
