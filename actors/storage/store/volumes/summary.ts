/** Sums over rows, in any order. They find accidents, not forgeries. */
import type { Row, Summary } from '../volume.js';
import { checksumIn, encodeValue, sizeIn } from './encoding.js';

const modulus = 2 ** 48;

/** The summary of no rows. */
export const emptySummary: Summary = { rows: 0, bytes: 0, digest: '0' };

/** A summary that rows enter and leave, by their marks. */
export class Tally {
  #rows: number;
  #bytes: number;
  #digest: number;

  constructor(start = emptySummary) {
    this.#rows = start.rows;
    this.#bytes = start.bytes;
    this.#digest = parseInt(start.digest, 16);
  }

  get summary(): Summary {
    return { rows: this.#rows, bytes: this.#bytes, digest: this.#digest.toString(16) };
  }

  replace(old: string | undefined, mark: string | undefined): void {
    if (old !== undefined) this.#count(old, -1);
    if (mark !== undefined) this.#count(mark, 1);
  }

  #count(mark: string, sign: number): void {
    // CRCs are linear: unmixed, the sum would too often miss two rows that swap their values
    const product = Math.imul(checksumIn(mark), 0x85ebca6b);
    const mixed = Math.imul(product ^ (product >>> 15), 0xc2b2ae35) >>> 0;
    this.#rows += sign;
    this.#bytes += sign * sizeIn(mark);
    this.#digest = (this.#digest + sign * mixed + modulus) % modulus;
  }
}

/** The summary of these rows together with those of `start`. */
export function summaryOf(rows: Iterable<Row>, start = emptySummary): Summary {
  const tally = new Tally(start);
  for (const [key, value] of rows) tally.replace(undefined, encodeValue(key, value).mark);
  return tally.summary;
}

/** True if both stand for the same rows. */
export function isSameSummary(a: Summary, b: Summary): boolean {
  return a.rows === b.rows && a.bytes === b.bytes && a.digest === b.digest;
}
