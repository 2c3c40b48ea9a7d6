/**
 * Keeps removed objects out of a backup. The stored results of their calls are erased in the background, so a backup
 * waits until a member has erased those of earlier removals. See storage/store/keeping/leftovers.ts.
 */
import { siblingOf } from '../../../../lib/shard-names.js';
import { countQuestions, nextErasing, nextLead } from '../../../storage/store/keeping/leftovers.js';
import { partingShard, servedTablets, tabletsIn } from '../../../storage/store/keeping/stored-state.js';
import type { TabletData } from '../../../storage/store/tablet-types.js';
import { type LocalMember, schedule } from '../../host/local-member.js';

const pollMillis = 25;
/**
 * Other objects' methods may still need some results. The wait for those ends when their number has not fallen for so
 * many milliseconds.
 */
const neededMillis = 2000;

/** The wait at one member. Later removals cannot prolong it indefinitely. */
export class ErasureWait {
  /** True once the shards that the member serves have nothing left to erase. */
  isDone = false;
  /**
   * Shards that a split has frozen erase nothing. If they have such results, the backup must take them from this new
   * group.
   */
  neededChild: string | undefined;

  constructor(
    private readonly member: LocalMember,
    private readonly isOver: () => boolean,
    private readonly onProgress: () => void,
  ) {}

  /** Resolves with true when the results are erased, or with false if `isOver` ends the wait first. */
  async run(): Promise<boolean> {
    const { member } = this;
    let isBehind = true;
    member.mailbox.put({ kind: 'task', run: () => void (isBehind = false) });
    schedule(member);
    do await this.#pause();
    while (isBehind && !this.isOver());
    const waits = servedTablets(member.replica.state).map((data) =>
      this.#leads(data).then(() => this.#questions(data)),
    );
    await Promise.all(waits);
    if (!this.isOver()) this.neededChild = await this.#neededChild();
    this.isDone = !this.isOver();
    return this.isDone;
  }

  /**
   * Waits until the removed objects of a shard have had their results found. It visits each removal once, in the order
   * of the keys.
   */
  async #leads(data: TabletData): Promise<void> {
    let last: string | undefined;
    for (let mark: string | undefined; this.#has(data); await this.#pause()) {
      const tablet = this.member.host.shards.tablets.open(data);
      mark = await nextErasing(tablet, mark);
      if (mark === undefined || !this.#has(data)) return;
      const lead = await nextLead(tablet, mark, last);
      if (lead !== last) this.onProgress();
      last = lead;
    }
  }

  async #neededChild(): Promise<string | undefined> {
    const { group, host, replica } = this.member;
    const first = partingShard(replica.state);
    if (first === undefined) return undefined;
    const parting = tabletsIn(replica.state).slice(servedTablets(replica.state).length);
    const marks = await Promise.all(parting.map((data) => nextErasing(host.shards.tablets.open(data))));
    return marks.some(Boolean) ? siblingOf(group, first) : undefined;
  }

  async #questions(data: TabletData): Promise<void> {
    const { runtime, shards } = this.member.host;
    let fewest = Infinity;
    for (let end = Infinity; this.#has(data) && runtime.now() < end; await this.#pause()) {
      const count = await countQuestions(shards.tablets.open(data));
      if (count === 0) return;
      if (count >= fewest) continue;
      end = runtime.now() + neededMillis;
      fewest = count;
      this.onProgress();
    }
  }

  #has(data: TabletData): boolean {
    return !this.isOver() && servedTablets(this.member.replica.state).includes(data);
  }

  #pause(): Promise<void> {
    return this.member.host.runtime.files.sleep(pollMillis);
  }
}
