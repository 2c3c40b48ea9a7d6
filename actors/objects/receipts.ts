/**
 * A coordinator's part in calls with an idempotency key. The commit of such a call holds a *receipt*, which answers each
 * repetition from any process. A receipt stays for its whole time, so a full table refuses calls.
 */
import { type Packed, unpack } from '../common/packing.js';
import type { Activation, Coordinator } from './coordinator.js';
import { CallFailed } from './errors.js';
import { digestOf, type Origin } from './nesting.js';
import type { Receipt } from './replica.js';
import { failure, type Outcome } from './run.js';
import { tickMillis } from './sweeping.js';

/** Why a call is refused. */
export const tooManyRemembered = 'its shard remembers too many calls; try again later, or raise rememberBytesMax';

/** The owner of a receipt has this prefix if its call has not committed. All those get only so much of the table. */
const uncommitted = { prefix: '\0', share: 1 / 8 };

/** The receipts of one shard. */
export class Receipts {
  /** Those whose commits are not confirmed yet. */
  readonly #drafted = new Map<string, Receipt>();

  constructor(private readonly coordinator: Coordinator) {}

  /** Answers a call from its receipt, or runs it. `origin.id` stands for its user, its object and its idempotency key. */
  run(activation: Activation, call: Packed, origin: Origin, end: (outcome: Outcome) => void): Promise<void> | void {
    const { coordinator } = this;
    const { kind, term } = coordinator;
    const { rememberFor, rememberBytesMax } = kind.limits;
    const [{ id, owner = '', isRepetition }, { key }, { receipts }] = [origin, activation, term.shared];
    const digest = origin.digest ?? digestOf(call, 12);
    const own = receipts?.byUser.get(owner);
    const known =
      this.#drafted.get(id) ?? own?.calls.get(id) ?? receipts?.byUser.get(uncommitted.prefix + owner)?.calls.get(id);
    if (known?.digest === digest) return end({ answer: known.answer, effects: [] });
    if (known) {
      const why = `another call of ${kind.title(key)} has had this idempotency key: give each call its own`;
      return end(failure(kind, new CallFailed('conflict', why)));
    }
    // a user gets no more than is still free, so none can fill the table for the others
    if ((own?.bytes ?? 0) + (receipts?.bytes ?? 0) >= rememberBytesMax / kind.shards)
      return end(coordinator.busy(key, tooManyRemembered));
    return coordinator.run(activation, call, origin, (outcome, { calls }) => {
      const { answer, effects } = outcome;
      const error = answer[0] === 'error' ? (unpack(kind.env.codec, answer[1]) as { name?: string }) : undefined;
      const hasCommitted = error === undefined && effects.length + (calls?.effective ?? 0) > 0;
      // an earlier try must not commit behind this answer; but after the library's own refusals the caller tries again
      if (!hasCommitted && (!isRepetition || error?.name === 'CallFailed')) return end(outcome);
      const holder = hasCommitted ? owner : uncommitted.prefix + owner;
      if (!hasCommitted && this.#isFullFor(holder)) return end(coordinator.busy(key, tooManyRemembered));
      const receipt = { digest, answer, until: Math.ceil(rememberFor / tickMillis) };
      this.#drafted.set(id, receipt);
      end({ answer, effects: [...effects, ['receipt', holder, id, receipt]] });
      coordinator.whenConfirmed(() => this.#drafted.delete(id));
    });
  }

  /** Here too a user gets no more than is still free. One large answer counts for half of the share at most. */
  #isFullFor(holder: string): boolean {
    const { kind, term } = this.coordinator;
    const most = (uncommitted.share * kind.limits.rememberBytesMax) / kind.shards;
    let taken = 0;
    for (const [each, { bytes }] of term.shared.receipts?.byUser ?? [])
      if (each.startsWith(uncommitted.prefix)) taken += Math.min(bytes, most / 2) * (each === holder ? 2 : 1);
    return taken >= most;
  }
}
