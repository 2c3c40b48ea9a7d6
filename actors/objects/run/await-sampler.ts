/**
 * Estimates the time for which methods compute after an `await`. Only a hook on each callback of the process can see that.
 * So the hook runs for a small share of the time, and only while the process is busy.
 */
import { createHook } from 'node:async_hooks';

/** A sample ends after so many milliseconds outside of methods, where the hook costs most, or else after a period. */
const sampleMillis = 20;
/** Samples begin at most this often, and each stands for at most so much time. In milliseconds. */
const periodMillis = 250;
const coveredMillisMax = 1000;
/** No sample is taken below this utilization of the event loop. */
const utilizationMin = 1 / 2;

/** Whose code runs, by its own clock. */
export interface Spender {
  readonly type: { readonly env: { elapsed(): number } };
  /** Takes the milliseconds for which a method has computed. */
  spend?(millis: number): void;
}

/** The sampler of a process. */
export class AwaitSampler {
  /** Bun and Deno have no such hooks. */
  #dueAt = 'bun' in process.versions || 'deno' in process.versions ? Infinity : 0;
  #endedAt = 0;
  #usage: ReturnType<typeof performance.eventLoopUtilization> | undefined;

  /** `current` gives the owner of the running code, if that is a method's. */
  constructor(private readonly current: () => Spender | undefined) {}

  /** Call it when a method has given a promise. */
  poll(): void {
    const now = performance.now();
    if (now < this.#dueAt) return;
    this.#dueAt = now + periodMillis;
    const { utilization } = performance.eventLoopUtilization(this.#usage);
    this.#usage = performance.eventLoopUtilization();
    if (utilization >= utilizationMin) this.#sample(now);
  }

  #sample(begunAt: number): void {
    const spent = new Map<Spender, number>();
    let spender: Spender | undefined;
    let since = 0;
    let inMethods = 0;
    const goOnWith = (next: Spender | undefined): void => {
      const own = spender ? spender.type.env.elapsed() - since : 0;
      if (spender && own > 0) spent.set(spender, (spent.get(spender) ?? 0) + own);
      inMethods += own;
      spender = next;
      since = next?.type.env.elapsed() ?? 0;
      const now = performance.now();
      const millis = now - begunAt;
      if (millis - inMethods < sampleMillis && millis < periodMillis) return;
      hook.disable();
      const factor = Math.max(1, Math.min(now - this.#endedAt, coveredMillisMax) / millis);
      this.#endedAt = now;
      for (const [each, sum] of spent) each.spend?.(sum * factor);
    };
    const hook = createHook({ before: () => goOnWith(this.current()), after: () => goOnWith(undefined) }).enable();
  }
}
