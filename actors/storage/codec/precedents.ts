/** The probe by which a group asks an ancestor about the sends from before their split (rule M14). */
import { concat } from '../../../lib/wire/bytes.js';
import { NotDecodable } from './errors.js';
import { decode } from './decoder.js';
import { encode } from './encoder.js';
import { isCount, ProbeQuestion } from './send-batch.js';
import { noRefs } from './wire-format.js';

/** The last send of one epoch of an ancestor to a target, which was unconfirmed at the split. */
export type Precedent = readonly [target: string, source: string, epoch: string, number: number];

/** The answer has a character for each precedent: 1 if it is confirmed, else 0. */
export interface Inquiry {
  /** The asker's first shard is so far behind the ancestor's. */
  readonly part: number;
  readonly precedents: readonly Precedent[];
}

/** One probe names so many at most. */
export const precedentsMax = 64;

/** The body of the probe. */
export function packInquiry({ part, precedents }: Inquiry): Uint8Array {
  return concat([Uint8Array.of(ProbeQuestion.confirmed), encode([part, ...precedents], noRefs)]);
}

/** Reads that body. Throws {@link NotDecodable}. */
export function unpackInquiry(body: Uint8Array): Inquiry {
  const said = decode(body.subarray(1), noRefs);
  const [part, ...precedents] = Array.isArray(said) ? (said as unknown[]) : [];
  if (isCount(part) && precedents.length <= precedentsMax && precedents.every(isPrecedent)) return { part, precedents };
  throw new NotDecodable('malformed probe of sends');
}

function isPrecedent(row: unknown): row is Precedent {
  if (!Array.isArray(row) || row.length !== 4) return false;
  return row.slice(0, 3).every((cell) => typeof cell === 'string') && isCount(row[3]);
}
