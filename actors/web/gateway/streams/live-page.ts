/** Brings the pages of a query to one subscription. It judges one window at a time, so no page overtakes a later one. */
import type { Environment } from '../../../groups/api/index.js';
import type { Share } from '../budget.js';
import { Problem } from '../problem.js';
import type { Query, Window } from '../queries/query.js';
import type { Follower, Windows } from '../queries/windows.js';
import { Frame } from './frames.js';
import { pauseAfter } from './retries.js';
import type { Views, ViewSubscription } from './views.js';

/** It has one watcher, since the same path means another range for another user. */
export class LivePage implements Views, Follower {
  #watcher!: ViewSubscription;
  /** Ends the following, or the pause before the next try. */
  #cancel: (() => void) | undefined;
  /** The newest window that has not been judged. */
  #due: Window | undefined;
  #isJudging = false;
  #tries = 0;

  constructor(
    private readonly env: Environment,
    private readonly windows: Windows,
    private readonly query: Query,
    readonly path: string,
    readonly share: Share,
  ) {}

  join(watcher: ViewSubscription): void {
    this.#watcher = watcher;
    if (this.#cancel) void this.#judge();
    else this.#follow();
  }

  leave(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#due = undefined;
  }

  next(window: Window): void {
    this.#due = window;
    void this.#judge();
  }

  /** An index that is being built, a failed look-up or a lack of bytes holds up only this subscription. */
  error(error: unknown): void {
    if (this.query.shrinksAfter(error)) return this.#follow();
    const problem = this.query.problemOf(error);
    const isFinal = Problem.is(error) ? error.code !== 'too-many' : problem?.code === 'too-large';
    if (isFinal) return this.#watcher.fail(problem ?? error);
    this.leave();
    this.#tries += 1;
    this.#cancel = this.env.after(pauseAfter(this.#tries), () => this.#follow());
    this.#watcher.delay(problem ?? error, this.#tries);
  }

  #follow(): void {
    this.leave();
    try {
      this.#cancel = this.windows.follow(this.query, this);
    } catch (error) {
      this.#watcher.fail(error);
    }
  }

  async #judge(): Promise<void> {
    if (this.#isJudging) return;
    const watcher = this.#watcher;
    this.#isJudging = true;
    while (this.#due && watcher.wants()) {
      const [window, cancel] = [this.#due, this.#cancel];
      try {
        const json = await watcher.context.runInAsyncScope(() => this.query.pageIn(window));
        if (cancel !== this.#cancel) continue;
        if (json === undefined) this.#follow();
        else if (watcher.wants()) this.#show(window, json);
      } catch (error) {
        if (cancel === this.#cancel) this.error(error);
      }
    }
    this.#isJudging = false;
  }

  #show(window: Window, json: string): void {
    if (this.#due === window) this.#due = undefined;
    this.#tries = 0;
    this.#watcher.show(new Frame(this.path, json));
  }
}
