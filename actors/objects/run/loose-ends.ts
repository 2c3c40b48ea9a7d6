/**
 * Keeps a forgotten `await` from committing half of a transaction (rule Y3).
 *
 * A *run* is one execution of a method. It does not end while a promise that the library has given it is pending, and an
 * unhandled rejection makes it fail. The library's own promises report their rejections to the run. For all others, such
 * as that of an async helper, the run depends on the process's `unhandledRejection` event. Where that event may not
 * reach it, a run fails if its method returns while any such promise is pending.
 */
import type { Environment } from '../../groups/api/index.js';
import { nextTurn } from '../../groups/host/runtime/sleep.js';

/** The unique values that a run has yet to claim. */
export interface Claims {
  readonly isDue: boolean;
  claim(): Promise<void>;
}

/** What one run has begun and may not have awaited. */
export class LooseEnds {
  /** By their promises: the errors that nothing has handled so far. */
  readonly unhandled = new Map<unknown, unknown>();
  readonly #open = new Set<Promise<unknown>>();
  /** Whenever the method's code has run it may have thrown, and the process tells only after the turn whether that is handled. */
  #hasNews = true;

  constructor(
    private readonly env: Pick<Environment, 'soon'>,
    private readonly claims?: Claims,
  ) {}

  /** True if the run may return. */
  get isEmpty(): boolean {
    return this.#open.size + this.unhandled.size === 0 && !this.#hasNews && !this.claims?.isDue;
  }

  /** Notes a promise that the library gives to the method. */
  add(promise: Promise<unknown>): void {
    this.#open.add(promise);
    const end = (): void => {
      this.#open.delete(promise);
      this.#hasNews = true;
    };
    promise.then(end, end);
  }

  /** Waits for those promises, and for what the code behind them begins. Rejects with an error that stays unhandled. */
  async tieUp(): Promise<void> {
    do {
      await Promise.allSettled(this.#open);
      this.#hasNews = false;
      await nextTurn(this.env);
    } while (this.#open.size > 0 || this.#hasNews);
    if (this.unhandled.size > 0) throw this.unhandled.values().next().value;
    if (this.claims) await this.claims.claim();
  }
}
