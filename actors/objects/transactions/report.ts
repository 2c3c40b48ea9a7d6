/** What operators learn of the transactions of one type of objects in this process. */
import type { ShardClient } from '../client/shard-client.js';
import type { ObjectType } from '../model/definition.js';
import { listed } from '../model/errors.js';
import type { Notices } from '../model/notices.js';
import { lockTag } from '../replica/records/claims.js';
import type { Shared } from '../replica/records/shard.js';
import type { Attempt, ObjectId, RestartReason } from '../replica/records/transactions.js';

/** `explain` names a lock whose transaction is so old. Doubts are gathered for so long, since the log drops bursts. */
const millis = { old: 1000, gathering: 100 };

/** The counts and the sentences for one type in one process. */
export class TransactionReport {
  /** The atomic calls that have ended here, and the attempts that have given way. */
  readonly ends = { committed: 0, aborted: 0 };
  readonly reruns: Partial<Record<RestartReason['why'], number>> = {};
  /** Why a message that is being repeated has failed last. */
  readonly obstacles = new Map<{ readonly kind: string; readonly id: string }, string>();
  readonly #doubts = new Set<string>();
  #isUsed = false;

  constructor(
    private readonly type: ObjectType,
    private readonly notices: Notices,
    private readonly clientAt: (place: ObjectId) => ShardClient | undefined,
  ) {}

  /** True once a coordinator here has had to do with a transaction. */
  get isUsed(): boolean {
    return this.#isUsed;
  }

  noteUse(): void {
    this.#isUsed = true;
  }

  /** The old locks of a replica, and the decisions that its coordinator cannot announce. */
  waiting({ locks, decisions }: Pick<Shared, 'locks' | 'decisions'>): string[] {
    if (!locks?.size && !decisions?.size) return [];
    const { type } = this;
    const obstacles = new Map(Array.from(this.obstacles, ([message, why]) => [`${message.kind} ${message.id}`, why]));
    const lines: string[] = [];
    for (const [key, { attempt }] of locks ?? []) {
      const age = type.env.now() - attempt.since;
      if (age < millis.old) continue;
      const why = obstacles.get(`inquiry ${attempt.id}`);
      const lock = this.describeLock(key, attempt);
      lines.push(why === undefined ? lock : `${lock}; its outcome is unknown: ${why}`);
    }
    for (const [id, { tips }] of decisions ?? []) {
      const why = obstacles.get(`settle ${id}`);
      if (why === undefined) continue;
      const objects = listed(tips.map(({ place }) => this.#nameOf(place)));
      lines.push(`a committed transaction has not reached all of ${objects}: ${why}`);
    }
    return lines;
  }

  /** Names a lock and its holder. */
  describeLock(key: string, holder: Attempt): string {
    const seconds = Math.floor((this.type.env.now() - holder.since) / 1000);
    return `${this.titleOfLock(key)} is locked by ${this.#titleOf(holder)}, which began ${seconds} s ago`;
  }

  /** What the lock of this key stands for. */
  titleOfLock(key: string): string {
    return key.startsWith(lockTag) ? `a unique value of '${this.type.name}'` : this.type.title(key);
  }

  /** Logs that an object drops intents which a lost shard may have committed. */
  noteDoubt(key: string, attempt: Attempt): void {
    const { type } = this;
    if (this.#doubts.size === 0) type.env.after(millis.gathering, () => this.#logDoubts());
    this.#doubts.add(`${type.title(key)} by ${this.#titleOf(attempt)} of ${new Date(attempt.since).toISOString()}`);
  }

  #logDoubts(): void {
    const what = 'transactions are in doubt, since the shard that decides them was lost or left out of a backup';
    const remedy = 'Other objects may have their part, so check these changes, which are dropped';
    this.notices.warn(`doubt ${this.type.env.now()}`, `${what}. ${remedy}: ${[...this.#doubts].join(', ')}`);
    this.#doubts.clear();
  }

  #titleOf({ root, method }: Attempt): string {
    return `${this.#nameOf(root)}.${method}`;
  }

  /** Only a process that has spawned a type knows how its keys may be shown. */
  #nameOf(place: ObjectId): string {
    return this.clientAt(place)?.type.title(place.key) ?? `${place.kind}.of(...)`;
  }
}
