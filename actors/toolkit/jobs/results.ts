/** The callers in one process that wait for the results of jobs. They go on waiting across an exclusion. */
import { JobFailed } from '../base/errors.js';
import { unpack } from '../../common/packing.js';
import type { Settler } from '../base/waiting.js';
import type { ToolLink } from '../link/link.js';
import type { ToolListener } from '../link/listener.js';
import { unpackDetails } from './describing.js';
import { revive, stackOf } from '../../common/thrown.js';
import { cancelled, type JobNotice } from './records.js';
import type { JobState } from './state.js';

/** The waiting callers, by the id of their job. */
export class Results implements ToolListener {
  readonly #waiting = new Map<string, Settler<unknown>[]>();

  constructor(private readonly link: ToolLink<JobState>) {}

  /** `isWatched`: the group already knows that this session waits for the job. */
  add(id: string, settler: Settler<unknown>, isWatched: boolean): void {
    const others = this.#waiting.get(id);
    if (others) others.push(settler);
    else this.#waiting.set(id, [settler]);
    if (!isWatched) this.link.tell(['watch', id]);
  }

  delete(id: string, settler: Settler<unknown>): void {
    const others = this.#waiting.get(id)?.filter((other) => other !== settler) ?? [];
    if (others.length > 0) this.#waiting.set(id, others);
    else this.#waiting.delete(id);
  }

  opened(): void {
    for (const id of this.#waiting.keys()) this.link.tell(['watch', id]);
  }

  notice(notice: JobNotice): void {
    if (notice[0] !== 'over') return;
    const [, id, how, outcome, details] = notice;
    const { codec } = this.link.env;
    for (const settler of this.#waiting.get(id) ?? []) {
      const thrown = unpackDetails(codec, details);
      if (how !== 'done') {
        const options = thrown === undefined ? {} : { cause: revive(thrown) };
        settler.reject(new JobFailed(id, outcome === cancelled ? 'cancelled' : how, String(outcome), options));
      } else if (thrown === undefined) settler.resolve(unpack(codec, outcome));
      else settler.reject(new JobFailed(id, 'unsendable', stackOf(thrown)));
    }
    this.#waiting.delete(id);
  }

  /** A durable job survives the loss of all replicas, so its callers wait until the link ends. */
  ended(why: Error): void {
    for (const settlers of this.#waiting.values()) for (const settler of settlers) settler.reject(why);
    this.#waiting.clear();
  }
}
