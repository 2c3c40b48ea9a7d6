/**
 * A cursor is `SERIES.COUNT`. The count is the shard's. It may go back when a new epoch begins, so the series is a hash
 * of the epoch, and of the object. A cursor of another series says nothing about this one.
 */
import { createHash } from 'node:crypto';

/** The cursors of one object in one epoch. */
export class Cursors {
  readonly #prefix: string;

  constructor(name: string, key: string, epoch: string) {
    const hash = createHash('sha256').update(JSON.stringify([name, key, epoch]));
    this.#prefix = `${hash.digest('base64url').slice(0, 11)}.`;
  }

  at(count: number): string {
    return `${this.#prefix}${count}`;
  }

  /** Undefined unless the cursor is of this series. */
  countIn(cursor: string): number | undefined {
    const digits = cursor.slice(this.#prefix.length);
    return cursor.startsWith(this.#prefix) && /^\d{1,15}$/.test(digits) ? Number(digits) : undefined;
  }
}

/** The text if it has the form of a cursor, or else a cursor of no series. Either is safe in a header or a URL. */
export function asCursor(text: string): string {
  return /^[\w.-]{1,64}$/.test(text) ? text : 'none';
}
