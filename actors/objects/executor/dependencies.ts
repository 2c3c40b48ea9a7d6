/** A process may get work before it has spawned and provided everything. Its runs wait for the rest (rule NM2). */
import { sleep } from '../../groups/host/runtime/sleep.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Dependency } from '../run/run.js';

/** A waiting run looks again after so many milliseconds. */
const pollMillis = 20;

/** What the runs of one term have missed. */
export class Dependencies {
  /** By the dependency's text. All runs share one wait, so that a mistake in the program does not block keys for good. */
  readonly #deadlines = new Map<string, number>();

  constructor(private readonly coordinator: Coordinator) {}

  /** Resolves with false if the time is up first, or the term is over. */
  async untilProvided({ why, isProvided }: Dependency): Promise<boolean> {
    const { coordinator } = this;
    const { env, type } = coordinator;
    // the caller, which may be a method, should learn the cause before its own time is up
    const deadline =
      this.#deadlines.get(why) ?? env.elapsed() + Math.min(type.limits.timeLimit, type.limits.timeout) / 2;
    this.#deadlines.set(why, deadline);
    while (!coordinator.isOver && env.elapsed() < deadline) {
      await sleep(env, pollMillis);
      if (isProvided()) return !coordinator.isOver;
    }
    if (!coordinator.isOver) env.warn(`lack ${type.name}`, `methods of '${type.name}' fail, since ${why}`);
    return false;
  }
}
