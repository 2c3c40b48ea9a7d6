/** Runs a user's function for the jobs that the group gives to this process. */
import { thrownText } from '../base/errors.js';
import { LateSignal } from '../base/late-signal.js';
import { nextNumber } from '../base/numbers.js';
import { pack, type Packed, sizeOf, unpack } from '../base/packing.js';
import { ignore } from '../base/waiting.js';
import type { Link } from '../link/link.js';
import type { Listener } from '../link/listener.js';
import type { End, Notice } from './records.js';
import type { JobState } from './state.js';
import type { JobContext } from './types.js';

class Attempt extends LateSignal implements JobContext {
  constructor(
    readonly id: string,
    readonly attempt: number,
  ) {
    super();
  }
}

/** See the top of this file. */
export class Worker implements Listener {
  readonly #number: number;
  /** The running attempts, with the session in which each began. */
  readonly #running = new Map<Attempt, string | undefined>();
  #idle = ignore;

  constructor(
    private readonly link: Link<JobState>,
    private readonly f: (data: unknown, context: JobContext) => unknown,
    private concurrency: number,
  ) {
    this.#number = nextNumber(link.env);
  }

  /** Offers the group its free places. Attempts of earlier sessions fill places that the group does not know of. */
  opened(): void {
    const stale = [...this.#running.values()].filter((session) => session !== this.link.session).length;
    this.link.tell(['work', this.#number, Math.max(0, this.concurrency - stale)], 0);
  }

  notice(notice: Notice): void {
    if (notice[0] !== 'run' || notice[1] !== this.#number) return;
    const [, , id, data, attempt] = notice;
    if (this.concurrency > 0) void this.#run(new Attempt(id, attempt), data);
    else this.link.tell(['end', id, 'interrupted', ''], id.length);
  }

  cut(why: Error): void {
    for (const attempt of this.#running.keys()) attempt.lose(why);
  }

  /** Takes no more jobs. Resolves when the running ones have ended. */
  async retire(): Promise<void> {
    this.concurrency = 0;
    this.opened();
    if (this.#running.size > 0) await new Promise<void>((resolve) => (this.#idle = resolve));
  }

  async #run(attempt: Attempt, data: Packed): Promise<void> {
    const { link, f } = this;
    const { session, env } = link;
    const { id } = attempt;
    const report = (how: End[2], outcome: Packed) => {
      if (link.session === session) link.tell(['end', id, how, outcome], id.length + sizeOf(outcome));
    };
    this.#running.set(attempt, session);
    let hasReturned = false;
    try {
      const context = {
        id,
        attempt: attempt.attempt,
        get signal() {
          return attempt.signal;
        },
      };
      const result = await f(unpack(env.codec, data), context);
      hasReturned = true;
      report('done', pack(env.codec, result));
    } catch (error) {
      const text = `${hasReturned ? 'the work is done, but its result cannot be sent: ' : ''}${thrownText(error)}`;
      if (!attempt.loss) env.warn('job', `attempt ${attempt.attempt} at a job of '${link.group}': ${text}`);
      if (hasReturned) report('unsendable', text);
      else report(attempt.loss ? 'interrupted' : 'threw', text);
    }
    this.#running.delete(attempt);
    if (link.session !== session) this.opened();
    if (this.#running.size === 0) this.#idle();
  }
}
