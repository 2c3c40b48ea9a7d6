/** When a client gives a request up, and how long it waits before the next. */

/** A try may be silent for so many milliseconds where nothing promises an earlier sign of life. */
export const patienceMillis = 12_000;
/** Where heartbeats come, a try may be silent for so many of them. */
export const beatsMax = 1.6;
/** A gateway begins its answer 750 ms after `allow` at the latest. So long a client waits while it suspects a freeze. */
export const shortMillis = 1200;
/** A silence may last so many times as long as answers have lately taken. */
export const slack = 2.5;
/** A refused subscription stays so for this long, or a component would ask again as it shows the error. In milliseconds. */
export const refusalMillis = 1000;
/** The longest pause before the first repetition, and before any. */
const firstPauseMillis = 400;
const lastPauseMillis = 2000;
/** After a stall of this program, its timers run before it has read what has come. So it looks again after so long. */
const secondLookMillis = 50;

type Timer = ReturnType<typeof setTimeout> | undefined;

type Scheduling = { scheduler?: { postTask?(task: () => unknown): object } };

/**
 * The timer for all waits in loops. In a long hidden tab, Chromium runs a chain of timers only once a minute. A task of
 * another kind breaks the chain.
 */
export function later(run: () => unknown, millis: number): Timer {
  return setTimeout(() => (globalThis as Scheduling).scheduler?.postTask?.(run) ?? run(), millis);
}

/** An attempt that ends with any of some signals, at a deadline, or after a silence. */
export class Attempt {
  readonly #controller = new AbortController();
  readonly signal: AbortSignal = this.#controller.signal;
  /** As `signal.aborted`, which is too slow for each event. */
  isOver = false;
  #deadline: Timer;
  #watchdog: Timer;
  #heardAt = 0;

  constructor(private readonly others: readonly (AbortSignal | undefined)[]) {
    for (const each of others) each?.addEventListener('abort', this.end);
    if (others.some((each) => each?.aborted)) this.end();
  }

  /** Ends it after so long, unless this is called again. */
  endIn(millis: number): void {
    clearTimeout(this.#deadline);
    if (!this.isOver) this.#deadline = later(this.end, Math.min(millis, 2 ** 31 - 1));
  }

  /** From now on, a silence of so many milliseconds ends it. The number may grow meanwhile. */
  allow(silence = (): number => patienceMillis): void {
    const look = (wasLate: boolean): void => {
      const left = this.#heardAt + silence() - performance.now();
      if (this.isOver || (wasLate && left <= 0)) return this.end();
      const next = (): unknown => this.#watchdog === timer && look(left <= 0);
      const timer = later(next, left > 0 ? Math.min(left, patienceMillis) : secondLookMillis);
      this.#watchdog = timer;
    };
    clearTimeout(this.#watchdog);
    this.hear();
    look(false);
  }

  /** Notes a sign of life. */
  hear(): void {
    this.#heardAt = Math.floor(performance.now());
  }

  /** For an attempt that has nothing under way. An abort is costly even then. */
  release(): void {
    clearTimeout(this.#deadline);
    clearTimeout(this.#watchdog);
    this.#watchdog = undefined;
    for (const each of this.others) each?.removeEventListener('abort', this.end);
  }

  readonly end = (): void => {
    this.isOver = true;
    this.release();
    this.#controller.abort();
  };
}

/** A random time, so that the clients of a dead gateway do not all come at once. */
export function backoff(failures: number): number {
  return Math.random() * Math.min(lastPauseMillis, firstPauseMillis * 1.5 ** failures);
}

/** Waits for so long. A signal cuts it short. */
export function pause(millis: number, signals: readonly (AbortSignal | undefined)[]): Promise<unknown> {
  const wait = new Attempt(signals);
  wait.endIn(Math.max(0, millis));
  return untilAbort(wait.signal);
}

/** Waits for a promise, but no longer than {@link pause} would. True if it has resolved. */
export async function within(
  promise: Promise<unknown> | undefined,
  millis: number,
  signals: readonly (AbortSignal | undefined)[],
): Promise<boolean> {
  const wait = new Attempt(signals);
  wait.endIn(Math.max(0, millis));
  await Promise.race([promise, untilAbort(wait.signal)]);
  wait.release();
  return !wait.isOver;
}

/** Resolves when the signal has aborted. */
export function untilAbort(signal: AbortSignal): Promise<undefined> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(undefined);
    else signal.addEventListener('abort', () => resolve(undefined));
  });
}
