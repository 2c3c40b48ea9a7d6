/**
 * Measures for how long a node's actors are throttled until a checkpoint has written their changes to disk (rule CP6),
 * so that `explain`, the log and errors can name that cause. All times are in milliseconds, by the monotonic clock.
 */

/** Pauses are summed up in steps of this length, and kept for so long. */
const stepMillis = 100;
const keptMillis = 10_000;
/** Pauses are worth naming if they take this share of the time. */
const notableShare = 1 / 4;
/** `explain` looks back so far. */
const explainedMillis = 2000;
/** The log warns this often at most. */
const warnEveryMillis = 60_000;

/** The recent pauses of one node. Time in which several actors pause counts once. */
export class CheckpointPauses {
  /** The paused time, by the start of its step. The oldest step comes first. */
  readonly #steps = new Map<number, number>();
  /** When the last pause has ended, by the name of the objects. */
  readonly #endedAt = new Map<string, number>();
  #countedUntil = -Infinity;
  #warnAt = -Infinity;

  constructor(
    private readonly cacheBytesMax: number,
    private readonly now: () => number,
    private readonly warn: (text: string) => void,
  ) {}

  /** Notes that an actor of the named objects has paused from `since` until now. */
  note(name: string, since: number): void {
    const now = this.now();
    const step = now - (now % stepMillis);
    const sum = this.#steps.get(step);
    this.#steps.set(step, (sum ?? 0) + now - Math.max(since, this.#countedUntil));
    this.#countedUntil = now;
    this.#endedAt.set(name, now);
    if (sum !== undefined) return;
    for (const start of this.#steps.keys()) if (start < now - keptMillis) this.#steps.delete(start);
    const text = now >= this.#warnAt ? this.within(keptMillis) : undefined;
    if (text === undefined) return;
    this.#warnAt = now + warnEveryMillis;
    this.warn(text);
  }

  /** Describes the pauses of the last `millis`, with their remedy. Undefined if they explain no delay. */
  within(millis: number): string | undefined {
    const span = Math.min(millis, keptMillis);
    const from = this.now() - span;
    const paused = [...this.#steps].reduce((sum, [start, part]) => (start + stepMillis > from ? sum + part : sum), 0);
    if (paused < notableShare * span) return undefined;
    const names = [...this.#endedAt].flatMap(([name, at]) => (at > from ? `'${name}'` : [])).join(', ');
    return (
      `${names} paused for checkpoints during ${Math.round(Math.min(paused, span))} of the last ${span} ms, ` +
      `since changes fill the cache faster than the disk takes them: raise limits.cacheBytesMax ` +
      `(now ${this.cacheBytesMax}), write less, or use a faster disk`
    );
  }

  /** What `explain` says of the named objects; undefined if pauses do not hold them up. */
  explain(name: string): string | undefined {
    const isRecent = (this.#endedAt.get(name) ?? -Infinity) > this.now() - explainedMillis;
    return isRecent ? this.within(explainedMillis) : undefined;
  }
}
