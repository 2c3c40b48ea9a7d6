/** What both rooms for receipts need beside the replicas' counts: the receipts that are under way, and a way to count seldom. */
import type { Environment } from '../../groups/api/index.js';
import { assert } from '../model/assert.js';

/** While a room is nearly empty, a count holds for so long, and for so many new bytes. */
export const recount = { millis: 50, bytes: 128 * 1024 };

/** The running count of one room of one type. */
export class RoomCount {
  /** Those of receipts whose commits are not confirmed yet. */
  draftedBytes = 0;
  #credit = { bytes: 0, until: 0 };

  /** Counts a receipt that no replica has yet. A negative number takes that back. */
  draft(bytes: number): void {
    this.draftedBytes += bytes;
    this.#credit.bytes -= Math.max(0, bytes);
    assert(this.draftedBytes >= 0, 'a draft is taken back once');
  }

  /** True while the last count shows that every user has room. */
  hasCredit(env: Environment): boolean {
    return this.#credit.bytes > 0 && env.elapsed() < this.#credit.until;
  }

  /** Takes the result of a count: the bytes up to half of the room, below which no user can be at the limit. */
  noteSpare(env: Environment, bytes: number): void {
    if (bytes > 8 * recount.bytes) this.#credit = { bytes: recount.bytes, until: env.elapsed() + recount.millis };
  }
}
