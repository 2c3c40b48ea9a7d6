/**
 * A coordinator's term (rule Z12). It begins with a claim in the shard's order, which voids all later commits of earlier
 * terms. Commits have consecutive numbers, so one that is left out voids those that were built on it.
 */
import { sendsBytesMax, sendsMax } from '../../../lib/limits.js';
import type { LocalMember } from '../../host/host.js';
import { addressOf, systemStateOf } from '../../member/composing/effects.js';
import { isActor } from '../../messages/references.js';
import { send } from '../../messages/sending.js';
import { receiptFor } from '../../queues/receipts.js';
import type { Receipt } from '../../types/multicasts.js';
import type { Connection, Term } from '../layer.js';
import type { Sharding } from '../node/sharding.js';
import type { ShardMessage } from '../shard/shard.js';
import type { ShardState } from '../shard/state.js';
import { Service } from './servers.js';

/** A term of this node. */
export class OwnTerm extends Service implements Term<unknown, unknown, unknown> {
  onConnection?: (connection: Connection) => void;
  onApply?: (key: string) => void;
  /** 0 until the claim is confirmed. */
  #id = 0;
  #commits = 0;
  /** The number of the last multicast, while it is sure not to have left. */
  #fresh = 0;
  #confirmed = Promise.resolve(true);

  constructor(
    sharding: Sharding,
    member: LocalMember,
    readonly shard: number,
  ) {
    super(sharding, member);
  }

  get #state(): ShardState {
    return this.membership.state as ShardState;
  }

  get epoch(): string {
    return systemStateOf(this.member).epoch;
  }

  get version(): number {
    return this.membership.version;
  }

  get shared(): unknown {
    return this.#state.shared;
  }

  get backlog(): number {
    const { unconfirmed = 0, unconfirmedWeight = 0 } = this.membership.systemState ?? {};
    return 2 * Math.max(unconfirmed / sendsMax, unconfirmedWeight / sendsBytesMax);
  }

  /** Resolves with true if the term has begun. */
  async claim(): Promise<boolean> {
    this.#send([null, 'claim']);
    if (!(await this.confirmed())) return false;
    const { term } = this.#state;
    this.#id = term?.id ?? 0;
    return this.check(term?.node === this.member.host.incarnation.id);
  }

  override check(isWanted = true): boolean {
    return super.check(isWanted) && super.check(this.#id === 0 || this.#state.term?.id === this.#id);
  }

  stateOf(key: string): unknown {
    return this.#state.actors.get(key);
  }

  addressOf(target: unknown, message: unknown): ReturnType<typeof addressOf> {
    return isActor(target) ? { group: '', message: [target, message] } : addressOf(this.member.host, target, message);
  }

  commit(key: string, commit: unknown): void {
    this.#send([key, commit, undefined, this.#id, ++this.#commits]);
  }

  /** A commit that leaves after this call proves the term. Without one, a lease or a round trip has to. */
  confirmed(): Promise<boolean> {
    const commits = this.#commits;
    const receipt: Receipt | undefined = this.#fresh > 0 ? receiptFor(this.member.outbox, this.#fresh) : undefined;
    this.#fresh = 0;
    const proof = receipt?.[this.member.isDurable ? 'durable' : 'delivered'] ?? this.readSafely(() => undefined);
    return (this.#confirmed = Promise.all([this.#confirmed, proof]).then(
      () => this.check() && this.check((this.#state.term?.commits ?? 0) >= commits),
      () => this.check(false),
    ));
  }

  #send(message: ShardMessage): void {
    if (this.#fresh === 0 && !this.check()) return;
    if (this.#fresh === 0) void Promise.resolve().then(() => (this.#fresh = 0));
    try {
      this.#fresh = send(this.member, message, 'total', true, true);
    } catch (error) {
      this.#fresh = 0;
      this.member.log.warn(`the coordinator of '${this.member.group}' begins anew: ${String(error)}`);
      this.check(false);
    }
  }
}
