/**
 * Before a backup, each member with stored rows takes a checkpoint. So its WAL holds no older message, which might have
 * data of removed objects.
 */
import { hasState } from '../../../../lib/member-phase.js';
import { siblingOf } from '../../../../lib/shard-names.js';
import { partingShard } from '../../../storage/store/keeping/stored-state.js';
import type { Host } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import type { WriteAheadLog } from '../../host/wal/write-ahead-log.js';
import { hasTablets } from '../../member/compaction/capturing.js';
import { checkpointNow } from '../../member/compaction/snapshots.js';
import { ErasureWait } from './erasure-wait.js';

/** A node answers within this time, even if its checkpoints go on. In milliseconds. */
export const preparingMillis = 1000;

/** The checkpoints of one node for one backup. */
export class Preparation {
  readonly #begun = new Set<WriteAheadLog>();
  readonly #waits = new Map<LocalMember, ErasureWait>();
  readonly #fresh = new Set<WriteAheadLog>();
  readonly #running = new Set<Promise<unknown>>();
  /** The groups that existed when the preparation began. */
  readonly #older: ReadonlySet<string>;
  #progress = 1;
  #isOver = false;

  constructor(private readonly host: Host) {
    this.#older = new Set(host.incarnation.domain?.groups.keys());
  }

  /** Gives up the checkpoints that have not begun. */
  end(): void {
    this.#isOver = true;
  }

  /** Begins the checkpoints that are missing. Resolves with 0 if none goes on, or else with a number that rises with progress. */
  async advance(): Promise<number> {
    const { disk, members, runtime } = this.host;
    for (const [group, wal] of disk?.wals ?? []) {
      const member = members.get(group);
      if (member && hasState(member) && hasTablets(member) && !this.#begun.has(wal)) this.#begin(member, wal);
    }
    await new Promise<void>((resolve) => {
      runtime.after(preparingMillis, resolve, 'background');
      void Promise.all(this.#running).then(() => resolve());
    });
    return this.#running.size === 0 ? 0 : this.#progress;
  }

  /** True if this log needs a checkpoint, and has had none. */
  isStale(member: LocalMember, wal: WriteAheadLog): boolean {
    return hasTablets(member) && !this.#fresh.has(wal) && (this.#begun.has(wal) || !this.#isChild(member));
  }

  /** Why a member has not taken its checkpoint, and the remedy. */
  whyStale(member: LocalMember): string {
    return this.#waits.get(member)?.isDone === false
      ? 'makes no progress in erasing the results of removed objects; see whether the group serves calls, and try again'
      : 'has not written a checkpoint in time; see its log, and try again';
  }

  /** See {@link ErasureWait.neededChild}. */
  childNeededBy(member: LocalMember): string | undefined {
    return this.#waits.get(member)?.neededChild;
  }

  /** True for a new group during the split that makes it. It has begun with rows that its parent's log has too. */
  #isChild({ group }: LocalMember): boolean {
    if (this.#older.has(group)) return false;
    return [...this.host.members.values()].filter(hasTablets).some((parent) => {
      const wait = this.#waits.get(parent);
      // the child is not exempt while its rows may hold results of removed objects
      if (wait && (!wait.isDone || wait.neededChild === group)) return false;
      const first = partingShard(parent.replica.state);
      return first !== undefined && siblingOf(parent.group, first) === group;
    });
  }

  #begin(member: LocalMember, wal: WriteAheadLog): void {
    const onProgress = (): void => void (this.#progress += 1);
    const wait = new ErasureWait(member, () => this.#isOver || wal.isOver, onProgress);
    const work = wait
      .run()
      .then((isErased) => isErased && checkpointNow(member))
      // the member reports a failure of its disk itself
      .catch(() => false)
      .then((isDone) => {
        if (isDone) this.#fresh.add(wal);
        if (this.#older.has(member.group)) onProgress();
        this.#running.delete(work);
      });
    this.#waits.set(member, wait);
    this.#begun.add(wal);
    this.#running.add(work);
  }
}
