/**
 * What a coordinator remembers of calls with an idempotency key (rule B7). The commit of such a call holds a *receipt*,
 * which answers each repetition from any process. A receipt stays for its whole time, so a full table refuses calls.
 */
import type { Packed } from '../../common/packing.js';
import type { Coordinator } from '../coordinator.js';
import { digestOf, type Origin } from '../origin.js';
import { type Effect, tickMillis } from '../replica/records.js';
import type { Outcome } from '../run/run.js';
import type { Receipt } from './table.js';

/** The owner of a receipt has this prefix if its call has not committed. All those get only so much of the table. */
const uncommitted = { prefix: '\0', share: 1 / 8 };

/** What a repetition must have in common with the first call. */
export function fingerprintOf(call: Packed, origin: Origin): string {
  return origin.digest ?? digestOf(call, 12);
}

/** The receipts of one shard. `origin.id` stands for a call's user, its object and its idempotency key. */
export class Receipts {
  /** Those whose commits are not confirmed yet. */
  readonly #drafted = new Map<string, Receipt>();

  constructor(private readonly coordinator: Coordinator) {}

  /** The receipt of an earlier try. */
  find({ id, owner = '' }: Origin): Receipt | undefined {
    const byUser = this.coordinator.term.shared.receipts?.byUser;
    const own = byUser?.get(owner);
    return this.#drafted.get(id) ?? own?.calls.get(id) ?? byUser?.get(uncommitted.prefix + owner)?.calls.get(id);
  }

  /** True if a new call may run. A user gets no more than is still free, so none can fill the table for the others. */
  hasRoom({ owner = '' }: Origin): boolean {
    const { kind, term } = this.coordinator;
    const { receipts } = term.shared;
    const own = receipts?.byUser.get(owner);
    return (own?.bytes ?? 0) + (receipts?.bytes ?? 0) < kind.limits.rememberBytesMax / kind.shards;
  }

  /** The same for a call that has not committed. One large answer counts for half of the share at most. */
  hasRoomForUncommitted({ owner = '' }: Origin): boolean {
    const { kind, term } = this.coordinator;
    const holder = uncommitted.prefix + owner;
    const most = (uncommitted.share * kind.limits.rememberBytesMax) / kind.shards;
    let taken = 0;
    for (const [each, { bytes }] of term.shared.receipts?.byUser ?? [])
      if (each.startsWith(uncommitted.prefix)) taken += Math.min(bytes, most / 2) * (each === holder ? 2 : 1);
    return taken < most;
  }

  /** Gives `stage` the effects of an outcome together with its receipt. */
  stageWithReceipt(
    call: Packed,
    origin: Origin,
    { answer, effects }: Outcome,
    stage: (effects: readonly Effect[]) => void,
    hasCommitted = true,
  ): void {
    const { coordinator } = this;
    const { id, owner = '' } = origin;
    const until = Math.ceil(coordinator.kind.limits.rememberFor / tickMillis);
    const receipt = { digest: fingerprintOf(call, origin), answer, until };
    stage([...effects, { kind: 'receipt', user: hasCommitted ? owner : uncommitted.prefix + owner, id, receipt }]);
    this.#drafted.set(id, receipt);
    coordinator.whenConfirmed(() => this.#drafted.delete(id));
  }
}
