/**
 * Lets a round wait for the callers that the last round has answered, like `commit_delay` of PostgreSQL. Busy callers
 * otherwise fall into two halves that take turns, and each half pays for its own packets and syncs.
 *
 * Invariant: a round waits no longer than the last one took. That is what a caller would lose by missing it.
 */
import { Backoff } from '../../../lib/backoff.js';
import type { Runtime, Timer } from '../../groups/host/runtime/runtime.js';

/** No round waits after one with fewer commits. */
const commitsMin = 8;
/** The round begins with this share of the commits that it expects. */
const share = 0.9;
/** The bounds of a wait, in milliseconds. No timer can keep a shorter one. */
const waitMillis = { least: 1, most: 20 };
/** A wait has failed unless half of the callers come back. Then so many rounds skip it. The number doubles each time. */
const pauseRounds = { least: 1, most: 64 };

/** The delay of one coordinator's rounds of group commit. */
export class CommitDelay {
  #expected = 0;
  #worthwhile = 0;
  #commits = 0;
  #timer: Timer | undefined;
  readonly #backoff = new Backoff(pauseRounds.least, pauseRounds.most);
  #pausedFor = 0;

  constructor(
    private readonly runtime: Pick<Runtime, 'after' | 'cancel'>,
    private readonly onTimeUp: () => void,
  ) {}

  /** A round has `answered` so many commits after so many milliseconds, and so many are `waiting` for the next. */
  begin(answered: number, waiting: number, millis: number): void {
    if (this.#timer || answered < commitsMin || millis < waitMillis.least) return;
    this.#pausedFor -= 1;
    if (this.#pausedFor >= 0) return;
    this.#expected = share * (answered + waiting);
    this.#worthwhile = waiting + answered / 2;
    this.#commits = waiting;
    this.#timer = this.runtime.after(Math.min(millis, waitMillis.most), () => this.#giveUp());
  }

  /** True if a round with so many commits has to wait. Otherwise the wait is over. */
  holds(commits: number): boolean {
    if (!this.#timer) return false;
    this.#commits = commits;
    if (commits < this.#expected) return true;
    this.#end();
    return false;
  }

  #end(): void {
    const isInVain = this.#commits < this.#worthwhile;
    this.runtime.cancel(this.#timer);
    this.#timer = undefined;
    if (isInVain) this.#pausedFor = this.#backoff.next();
    else this.#backoff.reset();
  }

  #giveUp(): void {
    this.#end();
    this.onTimeUp();
  }
}
