/** One attempt at a job: calls the user's function, enforces the time limit, and reports the outcome. */
import { LateSignal } from '../base/late-signal.js';
import { pack, type Packed, sizeOf, unpack } from '../../storage/codec/packed.js';
import { ignore } from '../base/waiting.js';
import type { ToolLink } from '../link/link.js';
import { stackOf, summaryOf, thrownFor } from '../../storage/codec/thrown.js';
import { packDetails } from './results.js';
import { type JobPool, UnfitModule, Unsendable } from './pool/pool.js';
import type { End, RunJob } from './records.js';
import type { JobState } from './state.js';
import type { JobContext } from './types.js';

/** The function of a queue. */
export type JobWork = (data: unknown, context: JobContext) => unknown;

/** How an attempt has ended. */
export type AttemptOutcome = readonly [how: End[2], outcome: Packed, details: Packed];

/** The outcome of an attempt that must be repeated. It does not count as a failure. */
export const interrupted: AttemptOutcome = ['interrupted', '', ''];

/** A function that was cancelled or has timed out keeps its concurrency slot for this long, in milliseconds. */
const graceMillis = 2000;
/** The most progress reports in flight. Beyond that, only the newest report is kept. */
const progressWindow = 64;

/** One run of a job in this process. */
export class Attempt extends LateSignal {
  readonly id: string;
  readonly ticket: number;
  readonly addedAt: number;
  /** The session to which the group has assigned this attempt; undefined if it has taken the job back. */
  session: string | undefined;
  /** Set if the job has not begun, since its module does not load. */
  unfit: UnfitModule | undefined;
  /** True if the function has read its `signal`. */
  #hasSignal = false;
  /** Set when the time limit is over. */
  #overtime: Error | undefined;
  #end: ((ending: AttemptOutcome) => void) | undefined;
  #cancelTimer = ignore;
  #progressUnderWay = 0;
  #newestProgress: Packed | undefined;

  constructor(
    private readonly link: ToolLink<JobState>,
    private readonly notice: RunJob,
  ) {
    super();
    [, , this.id, , , this.ticket, this.addedAt] = notice;
    this.session = link.session;
  }

  /** True if the function knows that it has to stop. */
  get isStopping(): boolean {
    return this.loss !== undefined && this.#hasSignal;
  }

  /** Calls `end` once: when the function has ended, or when it is given up. `timeLimit` applies if the job has none. */
  run(f: JobWork | JobPool, timeLimit: number, end: (ending: AttemptOutcome) => void): void {
    const { env } = this.link;
    const [, , id, data, attempt, , , ownLimit] = this.notice;
    const limit = ownLimit || timeLimit;
    this.#end = end;
    if (limit > 0 && limit < Infinity) {
      this.#cancelTimer = env.after(limit, () => {
        this.#overtime = new DOMException(`the job has run for ${limit} ms, which is its timeLimit`, 'TimeoutError');
        this.giveUp(this.#overtime);
      });
    }
    const takeSignal = () => ((this.#hasSignal = true), this.signal);
    const context: JobContext = {
      id,
      attempt,
      get signal() {
        return takeSignal();
      },
      progress: (value) => this.#progress(pack(env.codec, value)),
    };
    const call = (value: unknown) => (typeof f === 'function' ? f(value, context) : f.run(value, context, this.signal));
    new Promise((resolve) => resolve(call(unpack(env.codec, data)))).then(
      (result) => this.#settle(() => this.#returned(result)),
      (error: unknown) => this.#settle(() => this.#failed(error)),
    );
  }

  /** Aborts the signal. A function that ignores it loses its slot after `graceMillis`. */
  giveUp(why: Error): void {
    const { env, group } = this.link;
    this.#cancelTimer();
    this.#cancelTimer = env.after(graceMillis, () => {
      env.warn(
        `hangs ${group}`,
        `${this.#title} does not heed its signal (${why.message}); the next job begins beside it; pass the signal to what it awaits`,
      );
      this.#settle(() => interrupted);
    });
    this.lose(why);
  }

  /** Notes that the group has assigned this attempt to a new session. */
  adopt(session: string | undefined): void {
    this.session = session;
    this.#progressUnderWay = 0;
  }

  get #title(): string {
    return `attempt ${this.notice[4]} at job '${this.id}' of '${this.link.group}'`;
  }

  #settle(ending: () => AttemptOutcome): void {
    const end = this.#end;
    if (!end) return;
    if (this.#newestProgress !== undefined) this.#progress(this.#newestProgress, true);
    this.#end = undefined;
    this.#cancelTimer();
    end(this.#overtime ? this.#threw(this.#overtime) : ending());
  }

  #returned(result: unknown): AttemptOutcome {
    // a loop that leaves when its signal aborts has not done its work
    if (result === undefined && this.isStopping) return interrupted;
    const { env, group } = this.link;
    try {
      if (result instanceof Unsendable) throw new Error(result.why);
      const outcome = pack(env.codec, result);
      this.link.measure(['late', this.id, 'done', outcome, this.ticket, this.addedAt, '']);
      return ['done', outcome, ''];
    } catch (error) {
      const why = `the work is done, but its result cannot be sent: ${summaryOf(error)}`;
      env.warn(`result ${group}`, `${this.#title}: ${why}`);
      return ['done', pack(env.codec, undefined), packDetails(env.codec, why)];
    }
  }

  #failed(error: unknown): AttemptOutcome {
    if (error instanceof UnfitModule) this.unfit = error;
    return this.loss || this.unfit ? interrupted : this.#threw(error);
  }

  #threw(error: unknown): AttemptOutcome {
    const { env, group } = this.link;
    const thrown = thrownFor(env.codec, error);
    const details = packDetails(env.codec, thrown);
    env.warn(`job ${group}`, `${this.#title}: ${stackOf(thrown)}`);
    return ['threw', summaryOf(error), sizeOf(details) < env.messageBytesMax / 4 ? details : ''];
  }

  #progress(progress: Packed, isLast = false): void {
    const { link, id, ticket } = this;
    this.#newestProgress = undefined;
    if (!this.#end || this.session === undefined) return;
    if (this.#progressUnderWay >= progressWindow && !isLast) {
      link.measure(['progress', id, ticket, progress]);
      this.#newestProgress = progress;
      return;
    }
    link.tell(['progress', id, ticket, progress], () => {
      this.#progressUnderWay -= 1;
      if (this.#newestProgress !== undefined) this.#progress(this.#newestProgress);
    });
    this.#progressUnderWay += 1;
  }
}
