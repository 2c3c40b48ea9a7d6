/** Before a cut, each member with stored rows takes a checkpoint. So no message from before the backup is in its log. */
import { hasState } from '../../../lib/member/phase.js';
import { siblingOf } from '../../../lib/shard-names.js';
import type { Host, LocalMember } from '../../host/host.js';
import type { Journal } from '../../host/journal/journal.js';
import { hasTablets } from '../../member/durable/capturing.js';
import { checkpointNow } from '../../member/durable/snapshots.js';
import { isErasing } from '../../store/keeping/leftovers.js';
import { partingShard, servedTablets } from '../../store/keeping/stored-state.js';

/** A node answers within this time, even if its checkpoints go on. In milliseconds. */
export const preparingMillis = 1000;
/** Steady removals never let the erasing end, so a checkpoint waits for that only so long. */
const erasingMillis = { poll: 25, most: 2000 };

/** That of one node for one cut. */
export class Preparation {
  readonly #begun = new Set<Journal>();
  readonly #fresh = new Set<Journal>();
  readonly #running = new Set<Promise<unknown>>();

  constructor(private readonly host: Host) {}

  /** Begins the checkpoints that are missing. Resolves with the number of those that go on. */
  async advance(): Promise<number> {
    const { disk, members, runtime } = this.host;
    for (const [group, journal] of disk?.journals ?? []) {
      const member = members.get(group);
      if (member && hasState(member) && hasTablets(member) && !this.#begun.has(journal)) this.#begin(member, journal);
    }
    await new Promise<void>((resolve) => {
      runtime.after(preparingMillis, resolve, 'background');
      void Promise.all(this.#running).then(() => resolve());
    });
    return this.#running.size;
  }

  /** True if this log needs a checkpoint, and has had none. */
  isStale(member: LocalMember, journal: Journal): boolean {
    return hasTablets(member) && !this.#fresh.has(journal) && (this.#begun.has(journal) || !this.#isChild(member));
  }

  /** True during the split that makes this group. It has begun with rows that its parent's log has too. */
  #isChild({ group }: LocalMember): boolean {
    return [...this.host.members.values()].filter(hasTablets).some((parent) => {
      const first = partingShard(parent.membership.state);
      return first !== undefined && siblingOf(parent.group, first) === group;
    });
  }

  #begin(member: LocalMember, journal: Journal): void {
    const work = erased(member, journal)
      .then(() => checkpointNow(member))
      // the member reports a failure of its disk itself
      .catch(() => false)
      .then((isDone) => {
        if (isDone) this.#fresh.add(journal);
        this.#running.delete(work);
      });
    this.#begun.add(journal);
    this.#running.add(work);
  }
}

/** Waits until the results of the objects that were removed so far have left the state. */
async function erased({ host, membership }: LocalMember, journal: Journal): Promise<void> {
  const { runtime, tablets } = host;
  const logged = journal.current?.cursor.position ?? 0;
  const end = runtime.now() + erasingMillis.most;
  for (let isBusy = true; isBusy && !journal.isOver && runtime.now() < end;) {
    const isBehind = membership.position < logged;
    const found = await Promise.all(servedTablets(membership.state).map((data) => isErasing(tablets.open(data))));
    isBusy = isBehind || found.includes(true);
    // also after the last look: callers give their answers up a round later
    await runtime.files.sleep(erasingMillis.poll);
  }
}
