/** What the roots and the participants of one term share. */
import { randomBytes } from 'node:crypto';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { JobRunner } from '../coordinator/invocation.js';
import { Lock } from './lock.js';
import { Messenger } from './messenger.js';
import type { Tip } from '../replica/records/transactions.js';

/** That of one term. */
export class TransactionContext {
  readonly coordinator: Coordinator;
  readonly messenger: Messenger;
  /** By key. */
  readonly locks = new Map<string, Lock>();
  /** It is random, since a restore or a lost shard takes back every counter. Never sort or hash ids: simulations must repeat. */
  #prefix: string | undefined;
  #ids = 0;

  constructor(readonly executor: JobRunner) {
    this.coordinator = executor.coordinator;
    this.coordinator.runtime.report.isUsed = true;
    this.messenger = new Messenger(this.coordinator);
  }

  /** Use the result at once: a lock that nobody wants is dropped. */
  lockOf(key: string): Lock {
    const { locks } = this;
    const lock: Lock =
      locks.get(key) ?? new Lock(this.coordinator, key, () => locks.get(key) === lock && locks.delete(key));
    locks.set(key, lock);
    return lock;
  }

  /** An id for an attempt or an intent. */
  freshId(): string {
    this.#prefix ??= randomBytes(9).toString('base64url');
    return this.#prefix + (++this.#ids).toString(36);
  }

  /** Brings a safe decision to the objects that it changes, and forgets it when all have it (rule Y4). */
  async announce(id: string, tips: readonly Tip[]): Promise<void> {
    await Promise.all(tips.map(({ place, tip }) => this.messenger.insist(place, { kind: 'settle', id, tip })));
    if (!this.coordinator.isOver) this.coordinator.stageForShard({ kind: 'forget-decision', id });
  }
}
