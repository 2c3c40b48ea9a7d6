/** Before a cut, each member with stored rows takes a checkpoint. So no message from before the backup is in its log. */
import { hasState } from '../../../lib/member/phase.js';
import { siblingOf } from '../../../lib/shard-names.js';
import type { Host, LocalMember } from '../../host/host.js';
import type { Journal } from '../../host/journal/journal.js';
import { hasTablets } from '../../member/durable/capturing.js';
import { checkpointNow } from '../../member/durable/snapshots.js';
import { partingShard } from '../../store/keeping/stored-state.js';
import { ErasureWait } from './erasure-wait.js';

/** A node answers within this time, even if its checkpoints go on. In milliseconds. */
export const preparingMillis = 1000;

/** That of one node for one cut. */
export class Preparation {
  readonly #begun = new Set<Journal>();
  readonly #fresh = new Set<Journal>();
  readonly #running = new Set<Promise<unknown>>();
  /** The groups at its start. */
  readonly #older: ReadonlySet<string>;
  #isOver = false;

  constructor(private readonly host: Host) {
    this.#older = new Set(host.incarnation.domain?.groups.keys());
  }

  /** Gives up the checkpoints that have not begun. */
  end(): void {
    this.#isOver = true;
  }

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

  /** True for a new group during the split that makes it. It has begun with rows that its parent's log has too. */
  #isChild({ group }: LocalMember): boolean {
    if (this.#older.has(group)) return false;
    return [...this.host.members.values()].filter(hasTablets).some((parent) => {
      const first = partingShard(parent.membership.state);
      return first !== undefined && siblingOf(parent.group, first) === group;
    });
  }

  #begin(member: LocalMember, journal: Journal): void {
    const work = new ErasureWait(member, () => this.#isOver || journal.isOver)
      .run()
      .then((isErased) => isErased && checkpointNow(member))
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
