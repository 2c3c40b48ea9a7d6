/**
 * What a coordinator remembers of calls with an idempotency key (rule B7). The commit of such a call holds a *receipt*,
 * which answers each repetition from any process. A receipt stays until its client has closed the call, or else for its
 * whole time. So where there is no room, calls are refused. The receipts of lasting keys have a room of their own.
 */
import type { Packed } from '../../storage/codec/packed.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { StagedRows } from '../coordinator/staged-rows.js';
import { isError } from '../model/answer.js';
import { CallFailed } from '../model/errors.js';
import { isLasting } from '../model/lasting.js';
import { digestOf, type KeyedOrigin } from '../model/origin.js';
import { isClosed } from '../model/serial.js';
import { callName, closedBy, recordId } from '../replica/client-records.js';
import { lastingBytesOf, lastingHolderOf, lastingReceiptIn } from '../replica/lasting-receipts.js';
import { bytesOf, receiptIn, uncommittedPrefix } from '../replica/receipts.js';
import type { Receipt } from '../replica/records/receipts.js';
import { type Effect, tickMillis } from '../replica/records/shard.js';
import { failure, type Outcome } from '../run/outcome.js';
import type { LastingBudget } from './lasting-budget.js';
import type { ReceiptBudget } from './receipt-budget.js';
import type { RoomCount } from './room-count.js';

/** The receipts of calls that have not committed get only so much of the room. */
const uncommittedShare = 1 / 8;

/** The failure of a repetition that must not run as its user. A gateway knows it by its cause. */
function ofOtherUser(title: string): CallFailed {
  const why = `another user may have made this call of ${title}, so it is not repeated: make a new one`;
  return new CallFailed('conflict', why, false, { cause: 'other-user' });
}

/** What a repetition must have in common with the first call. */
export function fingerprintOf(call: Packed, origin: KeyedOrigin): string {
  return origin.digest ?? digestOf(call, 12);
}

/** The receipts of one shard. `origin.id` stands for a call's user, its object and its idempotency key. */
export class Receipts {
  /** Those whose commits are not confirmed yet. */
  readonly #drafted = new Map<string, Receipt>();
  /** Their bytes, by the room that counts them. */
  readonly #draftedBytes = new Map<RoomCount, number>();
  /** See `Tables.authors`. */
  readonly #authors: StagedRows<string>;

  constructor(
    private readonly coordinator: Coordinator,
    private readonly budget: ReceiptBudget,
    private readonly lastingBudget: LastingBudget,
  ) {
    const { rows } = coordinator;
    this.#authors = new StagedRows(coordinator, (name) => rows.authors.get(name));
    coordinator.onEnd(() => this.#draftedBytes.forEach((bytes, room) => room.draft(-bytes)));
  }

  /** Reads all rows that the other methods may need for a call: see `Rows.load`. */
  readFor(origin: KeyedOrigin): void {
    const { rows } = this.coordinator;
    const { owner, serial } = origin;
    this.#applied(origin);
    if (!serial) return;
    rows.authors.get(callName(serial, serial.number));
    rows.clients.get(recordId(owner, serial));
    closedBy(rows, recordId(owner, serial), serial);
  }

  /** The receipt of an earlier try. */
  find(origin: KeyedOrigin): Receipt | undefined {
    return this.#drafted.get(origin.id) ?? this.#applied(origin);
  }

  /** Why there is no room for a new call. A client's call with a lasting key also needs some for its serial. */
  whyFull(origin: KeyedOrigin): string | undefined {
    const { owner, serial } = origin;
    if (!isLasting(this.coordinator.type, origin)) return this.budget.whyFull(owner);
    return this.lastingBudget.whyFull(owner) ?? (serial && this.budget.whyFull(owner));
  }

  /** The outcome of a try without a receipt that must never run: a late duplicate, or the call of another user. */
  barred(key: string, { owner, serial, onlyRecalls }: KeyedOrigin): Outcome | undefined {
    const { type, rows } = this.coordinator;
    const author = serial && this.#authors.get(callName(serial, serial.number));
    if (onlyRecalls || (author ?? owner) !== owner) return failure(type, ofOtherUser(type.title(key)));
    const record = serial && rows.clients.get(recordId(owner, serial));
    if (!record || !isClosed(record.progress, serial.number)) return undefined;
    const why = `this call of ${type.title(key)} is a late duplicate: its client has closed it`;
    return failure(type, new CallFailed('conflict', why, false, { cause: 'closed' }));
  }

  /** The outcome of a call without room. It still drops what its client has closed, so the next try may find some. */
  refusal(key: string, { owner, serial }: KeyedOrigin, why: string): Outcome {
    const { coordinator } = this;
    const { type, runtime, rows } = coordinator;
    runtime.notices.warn('receipts', `${type.title(key)} has refused a call: ${why}`);
    const closesAny = (): boolean => !!serial && closedBy(rows, recordId(owner, serial), serial).length > 0;
    // at the end of a run those rows may not be at hand
    const frees = serial && rows.load(closesAny, closesAny) !== false;
    return { ...coordinator.busy(key, why), effects: frees ? [{ kind: 'serial', user: owner, serial }] : [] };
  }

  /**
   * True if a call that has not committed may have a receipt. Once the room fills, each shard has only its part of the
   * share. One large answer counts for half of that at most.
   */
  hasRoomForUncommitted({ owner }: KeyedOrigin): boolean {
    const { type, rows } = this.coordinator;
    const holder = uncommittedPrefix + owner;
    const share = uncommittedShare * this.budget.bytesMaxFor(rows);
    if (this.budget.usageFor(holder).bytes < share) return true;
    const most = share / type.shards;
    let taken = 0;
    for (const [each, { bytes }] of rows.accounts.range())
      if (each.startsWith(uncommittedPrefix)) taken += Math.min(bytes, most / 2) * (each === holder ? 2 : 1);
    return taken < most;
  }

  /** Gives `stage` the effects of an outcome together with its receipt. `isNew`: this task has found none. */
  stageWithReceipt(
    call: Packed,
    origin: KeyedOrigin,
    { answer, effects }: Outcome,
    stage: (effects: readonly Effect[]) => void,
    { hasCommitted = true, isNew = false } = {},
  ): void {
    const { coordinator } = this;
    const { id, owner, serial, isKeyChosen } = origin;
    const { type } = coordinator;
    // one that has not committed only has to bar a delayed earlier try
    const lasts = hasCommitted && isLasting(type, origin);
    const ticks = Math.ceil(type.limits.rememberFor / tickMillis);
    const until = lasts ? Math.ceil(type.lasting.millis / tickMillis) : ticks;
    const receipt = { digest: fingerprintOf(call, origin), answer, until };
    // for an error the replicas look at the call's journal, which needs a load
    const kind = isNew && !isError(answer) && coordinator.rows.expiry ? 'new-receipt' : 'receipt';
    const holder = hasCommitted ? owner : uncommittedPrefix + owner;
    const all: Effect[] = [...effects, { kind, user: lasts ? lastingHolderOf(owner) : holder, id, receipt }];
    if (serial) all.push({ kind: 'serial', user: owner, serial, kept: { id: isKeyChosen ? null : id, ticks } });
    stage(all);
    if (coordinator.isOver) return;
    if (serial) this.#authors.set(callName(serial, serial.number), owner);
    this.#drafted.set(id, receipt);
    const room = (lasts ? this.lastingBudget : this.budget).count;
    const bytes = lasts ? lastingBytesOf(receipt) : bytesOf(receipt);
    this.#draft(room, bytes);
    coordinator.whenConfirmed(() => {
      this.#drafted.delete(id);
      if (!coordinator.isOver) this.#draft(room, -bytes);
    });
  }

  /** The receipt that this replica has. A lasting key may have one of the others: see `stageWithReceipt`. */
  #applied(origin: KeyedOrigin): Receipt | undefined {
    const { env, rows, type } = this.coordinator;
    const lasting = isLasting(type, origin) ? lastingReceiptIn(env.codec, rows, origin.id) : undefined;
    return lasting ?? receiptIn(rows, origin.owner, origin.id);
  }

  #draft(room: RoomCount, bytes: number): void {
    this.#draftedBytes.set(room, (this.#draftedBytes.get(room) ?? 0) + bytes);
    room.draft(bytes);
  }
}
