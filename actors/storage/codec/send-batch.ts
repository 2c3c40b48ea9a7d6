/**
 * The bytes of `ctx.send`. A source keeps each send as an *entry*, and transmits entries in batches:
 *
 *     batch   = marker · kindBatch · length (u32) · header (CBOR) · entry*
 *     entry   = length (u32) · payload
 *     payload = marker · kindSent · trace context? · message
 *
 * The member that gets a batch multicasts its header, then each payload, then a closing request. So each send has a
 * position of its own, and carries two bytes beyond its message. Integers are big-endian.
 */
import { concat } from '../../../lib/wire/bytes.js';
import { NotDecodable } from './errors.js';
import { decode } from './decoder.js';
import { encode } from './encoder.js';
import { kindBatch, kindSent } from './internal.js';
import { FirstByte, noRefs } from './wire-format.js';

/** The bytes of a length. */
export const lengthBytes = 4;
/** The bytes of a payload's marker and kind. */
export const prefixBytes = 2;

/** Says which sends follow. */
export interface BatchHeader {
  /** The group that has sent them. */
  readonly source: string;
  /** Names the part of the source's history in which these numbers count. */
  readonly epoch: string;
  readonly isDurable: boolean;
  /** The source never transmits a send up to this number again. */
  readonly floor: number;
  /** The number of the first send. */
  readonly first: number;
  readonly count: number;
  /**
   * The source's view in which the batch leaves, or the successor of an ended epoch; and the last send that was made
   * before that. An old log may have neither. See member/composing/forks.ts.
   */
  readonly origin?: number | string;
  readonly inherited?: number;
  /** Their shard is so far behind the group's first (rule M13). */
  readonly part?: number;
  /** The sends for other shards of the same group, which follow these. */
  readonly more?: readonly Section[];
  /** True for sends from the backup of a restored copy (rule P20). */
  readonly isOfBackup?: boolean;
}

/** The sends of a batch that are for one shard. */
export type Section = Required<Pick<BatchHeader, 'part' | 'floor' | 'first' | 'count' | 'inherited'>>;

const sectionCells = 5;
/** The bytes of a further section in a header, at most. */
export const sectionBytes = 9 * sectionCells;

/** All sections of a batch, in their order. */
export function sectionsOf(header: Required<BatchHeader>): Section[] {
  return [header, ...header.more];
}

/** The header for the first so many sends of a batch. */
export function shortened(header: Required<BatchHeader>, sends: number): BatchHeader {
  const more: Section[] = [];
  let left = sends - header.count;
  for (const section of header.more) {
    if (left > 0) more.push({ ...section, count: Math.min(left, section.count) });
    left -= section.count;
  }
  return { ...header, count: Math.min(sends, header.count), more };
}

/** A contact answers a probe by refusing it with one of these reasons. */
export const probeAnswers = { backlogged: 'its sends pile up', free: 'its sends flow', stays: 'it stays' } as const;

/**
 * The first byte of a leaving node's probe: does a replica stay, or how many sends has the target applied? The latter goes
 * on with the key of the source's counters and its epoch, as text. A probe without a body asks whether sends pile up.
 */
export const ProbeQuestion = {
  stays: 1,
  applied: 2,
  /** Admit my requests up to the number that follows, in decimal. */
  urgent: 3,
  /** Which of the sends that follow are confirmed? See precedents.ts. */
  confirmed: 4,
} as const;

/** A batch that has been read. */
export interface SendBatch {
  readonly header: Required<BatchHeader>;
  readonly payloads: readonly Uint8Array[];
}

/** The length that stands at this place. */
export function lengthAt(bytes: Uint8Array, at: number): number {
  let length = 0;
  for (let i = at; i < at + lengthBytes; i++) length = length * 256 + (bytes[i] as number);
  return length;
}

/** Writes a length at this place. */
export function writeLength(bytes: Uint8Array, at: number, length: number): void {
  for (let i = 0; i < lengthBytes; i++) bytes[at + i] = length >>> (8 * (lengthBytes - 1 - i));
}

/** Encodes a header. */
export function packHeader(header: BatchHeader): Uint8Array {
  const { source, epoch, isDurable, floor, first, count, origin, inherited, part = 0, more = [] } = header;
  const cells = [source, epoch, isDurable, floor, first, count, origin, inherited];
  if (part > 0 || more.length > 0) cells.push(part);
  for (const each of more) cells.push(each.part, each.floor, each.first, each.count, each.inherited);
  if (header.isOfBackup) cells.push(true);
  return encode(cells, noRefs);
}

/** No name of a group or an epoch is longer. */
const nameLengthMax = 2048;

/** Decodes a header. Throws {@link NotDecodable}. */
export function unpackHeader(bytes: Uint8Array): Required<BatchHeader> {
  const said = decode(bytes, noRefs);
  const cells = Array.isArray(said) ? (said as unknown[]) : [];
  const isOfBackup = cells.at(-1) === true;
  if (isOfBackup) cells.pop();
  const [source, epoch, isDurable, floor, first, count, origin = 0, inherited = 0, part = 0, ...rest] = cells;
  const more = sectionsIn(rest);
  if (isName(source) && isName(epoch) && typeof isDurable === 'boolean' && (isCount(origin) || isName(origin))) {
    if (isCount(floor) && isCount(first) && isCount(count) && isCount(inherited) && isCount(part))
      return { source, epoch, isDurable, floor, first, count, origin, inherited, part, more, isOfBackup };
  }
  throw new NotDecodable('malformed header of sends');
}

function sectionsIn(cells: readonly unknown[]): Section[] {
  if (cells.length % sectionCells !== 0 || !cells.every(isCount)) throw new NotDecodable('malformed header of sends');
  const sections: Section[] = [];
  for (let at = 0; at < cells.length; at += sectionCells) {
    const [part = 0, floor = 0, first = 0, count = 0, inherited = 0] = cells.slice(at, at + sectionCells);
    sections.push({ part, floor, first, count, inherited });
  }
  return sections;
}

function isName(value: unknown): value is string {
  return typeof value === 'string' && value.length <= nameLengthMax;
}

/** True for a whole number from 0. */
export function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** The request for these entries. */
export function packBatch(header: BatchHeader, ...entries: Uint8Array[]): Uint8Array {
  const head = packHeader(header);
  const start = Uint8Array.of(FirstByte.internal, kindBatch, 0, 0, 0, 0);
  writeLength(start, prefixBytes, head.length);
  return concat([start, head, ...entries]);
}

/** Reads a request with a batch. The payloads share its bytes. Throws {@link NotDecodable}. */
export function unpackBatch(bytes: Uint8Array): SendBatch {
  const [head, ...payloads] = blocksOf(bytes, prefixBytes);
  const header = unpackHeader(head ?? bytes.subarray(0, 0));
  const sends = sectionsOf(header).reduce((sum, { count }) => sum + count, 0);
  if (payloads.length !== sends || !payloads.every(isSent)) throw new NotDecodable('malformed batch of sends');
  return { header, payloads };
}

/** A client must not get other internal messages into a group. */
function isSent(payload: Uint8Array): boolean {
  return payload[0] === FirstByte.internal && payload[1] === kindSent;
}

/** Splits the bytes from `at` on into blocks that begin with their length. Throws {@link NotDecodable}. */
export function blocksOf(bytes: Uint8Array, at = 0): Uint8Array[] {
  const blocks: Uint8Array[] = [];
  while (at < bytes.length) {
    const start = at + lengthBytes;
    at = start > bytes.length ? Infinity : start + lengthAt(bytes, at);
    if (at > bytes.length) throw new NotDecodable('a list of sends is cut off');
    blocks.push(bytes.subarray(start, at));
  }
  return blocks;
}
