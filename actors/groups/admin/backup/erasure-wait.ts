/** A backup's wait until the results of the objects that were removed before it are out of a member's state. */
import { siblingOf } from '../../../../lib/shard-names.js';
import { type LocalMember, schedule } from '../../host/local-member.js';
import { countQuestions, nextErasing, nextLead } from '../../../storage/store/keeping/leftovers.js';
import { partingShard, servedTablets, tabletsIn } from '../../../storage/store/keeping/stored-state.js';
import type { TabletData } from '../../../storage/store/tablet-types.js';

const pollMillis = 25;
/** Results for other objects' methods count as needed once their number has not fallen for so many milliseconds. */
const neededMillis = 2000;

/** That of one member. Later removals cannot prolong it without end. */
export class ErasureWait {
  /** True once the shards that the member serves have nothing left to erase. */
  isDone = false;
  /** Nothing is erased in a parting. If one has such results, the backup must take its shards from this group. */
  neededChild: string | undefined;

  constructor(
    private readonly member: LocalMember,
    private readonly isOver: () => boolean,
    private readonly onProgress: () => void,
  ) {}

  /** Resolves with false if it is over first. */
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

  /** It passes each mark once. */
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
    const { runtime } = this.member.host;
    const { tablets } = this.member.host.shards;
    let fewest = Infinity;
    for (let end = Infinity; this.#has(data) && runtime.now() < end; await this.#pause()) {
      const count = await countQuestions(tablets.open(data));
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
