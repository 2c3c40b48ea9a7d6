/** A backup's wait until the results of the objects that were removed before it are out of a member's state. */
import { type LocalMember, schedule } from '../../host/host.js';
import { countQuestions, nextErasing } from '../../store/keeping/leftovers.js';
import { tabletsIn } from '../../store/keeping/stored-state.js';
import type { TabletData } from '../../store/tablet-types.js';

const pollMillis = 25;
/** Results for other objects' methods count as needed once their number has not fallen for so many milliseconds. */
const neededMillis = 2000;

/** That of one member. Later removals cannot prolong it without end. */
export class ErasureWait {
  constructor(
    private readonly member: LocalMember,
    private readonly isOver: () => boolean,
  ) {}

  /** Resolves with false if it is over first. */
  async run(): Promise<boolean> {
    const { member } = this;
    let isBehind = true;
    member.mailbox.put({ kind: 'task', run: () => void (isBehind = false) });
    schedule(member);
    do await this.#pause();
    while (isBehind && !this.isOver());
    const waits = tabletsIn(member.membership.state).map((data) => this.#leads(data).then(() => this.#questions(data)));
    await Promise.all(waits);
    return !this.isOver();
  }

  /** It passes each mark once. One in a parting stays until the split has ended. */
  async #leads(data: TabletData): Promise<void> {
    for (let mark: string | undefined; this.#has(data); await this.#pause()) {
      mark = await nextErasing(this.member.host.tablets.open(data), mark);
      if (mark === undefined) return;
    }
  }

  async #questions(data: TabletData): Promise<void> {
    const { runtime, tablets } = this.member.host;
    let fewest = Infinity;
    for (let end = Infinity; this.#has(data) && runtime.now() < end; await this.#pause()) {
      const count = await countQuestions(tablets.open(data));
      if (count === 0) return;
      if (count < fewest) end = runtime.now() + neededMillis;
      fewest = Math.min(fewest, count);
    }
  }

  #has(data: TabletData): boolean {
    return !this.isOver() && tabletsIn(this.member.membership.state).includes(data);
  }

  #pause(): Promise<void> {
    return this.member.host.runtime.files.sleep(pollMillis);
  }
}
