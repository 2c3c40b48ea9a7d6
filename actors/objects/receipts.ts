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

/** The receipts of calls that have not committed belong to this owner, who gets only so much of the table. */
const uncommitted = { owner: '\0uncommitted', share: 1 / 8 };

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
    const known = this.#drafted.get(id) ?? own?.calls.get(id) ?? receipts?.byUser.get(uncommitted.owner)?.calls.get(id);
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
      const taken = hasCommitted ? 0 : (term.shared.receipts?.byUser.get(uncommitted.owner)?.bytes ?? 0);
      if (taken >= (uncommitted.share * rememberBytesMax) / kind.shards)
        return end(coordinator.busy(key, tooManyRemembered));
      const receipt = { digest, answer, until: Math.ceil(rememberFor / tickMillis) };
      this.#drafted.set(id, receipt);
      end({ answer, effects: [...effects, ['receipt', hasCommitted ? owner : uncommitted.owner, id, receipt]] });
      coordinator.whenConfirmed(() => this.#drafted.delete(id));
    });
  }
}
