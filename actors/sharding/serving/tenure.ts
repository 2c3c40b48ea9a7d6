/**
 * A *tenure* is the time for which this node coordinates a group's shards, like a leader's term in Raft. It begins with a
 * *claim* in the group's total order, which fences the commits of earlier coordinators. Commits have consecutive numbers,
 * so a gap voids those that were built on the missing one.
 *
 * Packets and syncs cost the same for one commit as for many. So a packed group uses group commit: the commits of all
 * shards wait until the last *round* is confirmed, and then leave together.
 */
import { Queue } from '../../../lib/queue.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import { send } from '../../groups/messages/sending.js';
import { type Deferred, deferred } from '../../groups/queues/deferred.js';
import { queuedBytes, receiptFor } from '../../groups/queues/receipts.js';
import { isToConvert } from '../shard/converting.js';
import type { ShardMessage } from '../shard/shard.js';
import { Service } from './servers.js';
import { CommitDelay } from './commit-delay.js';
import { isHeld } from '../../groups/member/composing/hold.js';

/** A round with so many commits gains nothing by waiting. */
const roundCommits = 256;
/** In a restored backup, a tenure polls this often whether an operator has released the pending work. In milliseconds. */
const holdMillis = 250;

/** A tenure of this node. */
export class Tenure extends Service {
  /** True if it has begun in a restored backup whose pending work was not yet released. */
  isHeld = false;
  /** 0 until the claim is confirmed. */
  #id = 0;
  #commits = 0;
  readonly #unsent = new Queue<ShardMessage>();
  /** The number of the last multicast, while it is sure not to have been sent yet; otherwise 0. */
  #fresh = 0;
  /** The round that has not begun, and whether it is about to. */
  #next: Deferred<boolean> | undefined;
  #isDue = false;
  #underway = 0;
  #confirmed = Promise.resolve(true);
  readonly #shard = this.sharding.heads.find(({ group }) => group === this.member.group);
  readonly #delay = new CommitDelay(this.member.host.runtime, () => this.#pace());

  /** Resolves with true if the tenure has begun. */
  async claim(): Promise<boolean> {
    const converts = isToConvert(this.member, this.sharding.settings);
    this.#send(converts ? [null, 'claim', true] : [null, 'claim']);
    if (!(await this.#round())) return false;
    const { term } = this.state;
    this.#id = term?.id ?? 0;
    this.isHeld = isHeld(this.member);
    if (this.isHeld) this.#endWithHold();
    return this.check(term?.node === this.member.host.incarnation.id);
  }

  /** Ends this tenure at the release. The next one starts the work that was held back. */
  #endWithHold(): void {
    if (this.check(isHeld(this.member)))
      this.member.host.runtime.after(holdMillis, () => this.#endWithHold(), 'background');
  }

  override check(isWanted = true): boolean {
    return super.check(isWanted) && super.check(this.#id === 0 || this.state.term?.id === this.#id);
  }

  /** Replicates a commit. `offset` is the shard's place in the group. */
  commit(offset: number, key: string, commit: unknown): void {
    const number = ++this.#commits;
    const message: ShardMessage =
      offset > 0 ? [key, commit, undefined, this.#id, number, offset] : [key, commit, undefined, this.#id, number];
    if (!this.sharding.settings.isPacked) return this.#send(message);
    this.#unsent.push(message);
    void this.confirmed();
  }

  /**
   * Resolves with true when the commits so far are safe from any crash, and this node was still the coordinator at the
   * call.
   */
  confirmed(): Promise<boolean> {
    if (!this.sharding.settings.isPacked) return this.#round();
    this.#next ??= deferred();
    this.#pace();
    return this.#next.promise;
  }

  #pace(): void {
    const next = this.#next;
    if (!next || this.#isDue || (this.#underway > 0 && (this.#unsent.length < roundCommits || !this.#hasRoom))) return;
    if (this.#delay.holds(this.#unsent.length)) return;
    this.#isDue = true;
    this.member.host.loop.beforeSend(() => {
      this.#next = undefined;
      this.#isDue = false;
      void this.#round().then(next.resolve);
    });
  }

  #round(): Promise<boolean> {
    const commits = this.#commits;
    const { isDurable, host } = this.member;
    const since = host.runtime.now();
    const { length } = this.#unsent;
    const end = (isProven: boolean): boolean => {
      this.#underway -= 1;
      const waiting = this.#unsent.length;
      if (isDurable && length + waiting < roundCommits) this.#delay.begin(length, waiting, host.runtime.now() - since);
      this.#pace();
      return this.check(isProven) && this.check((this.state.term?.commits ?? 0) >= commits);
    };
    this.#underway += 1;
    this.#confirmed = Promise.all([this.#confirmed, this.#prove(commits), length > 0 && this.#braked(since)]).then(
      () => end(true),
      () => end(false),
    );
    return this.#confirmed;
  }

  /** Prolongs a round while a joiner has asked for a throttle, since the commits outrun its fetch of the rows. */
  #braked(now: number): Promise<void> | undefined {
    const millis = this.#shard?.brake.millisAt(now);
    return millis === undefined ? undefined : sleep(this.member.host.runtime, millis);
  }

  /**
   * Sends the commits up to this one, and checks that this node still leads. The delivery of a commit that leaves now
   * proves that. Without one, it takes a lease or a round trip.
   */
  #prove(commits: number): Promise<unknown> {
    const { multicasts, isDurable } = this.member;
    const unsent = this.#unsent;
    for (let each = unsent.shift(); each; each = this.#hasRoom ? unsent.shift() : undefined) this.#send(each);
    if (this.signal.aborted) return Promise.resolve();
    const receipt = this.#fresh > 0 ? receiptFor(multicasts, this.#fresh) : undefined;
    this.#fresh = 0;
    const proof = receipt?.[isDurable ? 'durable' : 'delivered'] ?? this.readSafely(() => undefined);
    return this.#commits - unsent.length >= commits ? proof : proof.then(() => this.#prove(commits));
  }

  /** Requests may take half of the member's queue. A quarter stays free. */
  get #hasRoom(): boolean {
    const { multicasts, host } = this.member;
    const { queueLengthMax } = this.member.props;
    return (
      4 * (multicasts.last - multicasts.accepted) < 3 * queueLengthMax &&
      4 * queuedBytes(multicasts) < 3 * host.options.queueBytesMax
    );
  }

  #send(message: ShardMessage): void {
    if (this.#fresh === 0 && !this.check()) return;
    if (this.#fresh === 0) void Promise.resolve().then(() => (this.#fresh = 0));
    try {
      this.#fresh = send(this.member, message, 'total', true, true);
    } catch (error) {
      this.#fresh = 0;
      this.member.log.info(`the coordinator of '${this.member.group}' begins anew: ${summaryOf(error)}`);
      this.check(false);
    }
  }
}
