/**
 * Describes a text by pieces of its predecessor. The common head and tail come off first. In the rest it looks up a
 * rolling hash among the blocks of the old text, as rsync does, and extends each match both ways.
 *
 * In repetitive data a block occurs in many places, and most of them match only for a short way. So a pass with long
 * blocks comes first, and passes with shorter ones get only what it has left. Each pass takes linear time.
 */

/** New text, or `before.slice(from, to)`. */
export type Piece = string | [from: number, to: number];

/** The part of the new text from `start` to `end` equals the old text at `start + shift`. */
interface Match {
  readonly start: number;
  readonly end: number;
  readonly shift: number;
}

/** The length of the shortest block. A shorter match would cost about as much as its text. */
const unit = 24;
const blockLengths = [256 * unit, 40 * unit, 6 * unit, unit];
/** So many characters are sent as they are, rather than hashing the whole old text for them. */
const leftoverMax = 256;
/** A change in place is expected to end within so many characters. */
const nearMax = 256;
/** The length of a nearby match. More than so many of them suggest similar rows, matched with the wrong ones. */
const sureLength = 512;
const nearMatchesMax = 12;
const multiplier = 0x01_00_01_93;

/** Pieces that give `after` when they are joined. No piece begins or ends within a surrogate pair. */
export function deltaOf(before: string, after: string): Piece[] {
  const shorter = Math.min(before.length, after.length);
  const head = commonLength(before, 0, after, 0, shorter, 1);
  const tail = commonLength(before, before.length, after, after.length, shorter - head, -1);
  const first = { start: 0, end: head, shift: 0 };
  const last = { start: after.length - tail, end: after.length, shift: before.length - after.length };
  let matches = [first, ...matchesNear(before, after, first, last.start), last];
  let hashes: Int32Array | undefined;
  for (const length of blockLengths) {
    const leftover = matches.reduce((sum, { start, end }) => sum - (end - start), after.length);
    if (leftover <= leftoverMax) break;
    hashes ??= unitHashesOf(before);
    const blocks = new Blocks(before, hashes, length);
    matches = matches.flatMap((match, at, all) => [match, ...blocks.matchesIn(after, match, all[at + 1]?.start ?? 0)]);
  }
  return piecesOf(after, matches);
}

/** For how many characters two texts agree, forwards or backwards from these places. Slices compare natively. */
function commonLength(a: string, atA: number, b: string, atB: number, most: number, direction: 1 | -1): number {
  let length = 0;
  let isGrowing = true;
  for (let step = 16; step >= 1; step = isGrowing ? step * 2 : step / 2) {
    const from = direction === 1 ? length : -length - step;
    const to = from + step;
    if (length + step <= most && a.slice(atA + from, atA + to) === b.slice(atB + from, atB + to)) length += step;
    else isGrowing = false;
  }
  return length;
}

/** The longest match with this shift around `at`, between `start` and `end`. */
function matchAround(before: string, after: string, at: number, shift: number, start: number, end: number): Match {
  const source = at + shift;
  return {
    start: at - commonLength(before, source, after, at, Math.min(at - start, source), -1),
    end: at + commonLength(before, source, after, at, Math.min(end - at, before.length - source), 1),
    shift,
  };
}

/** The quick way for small changes that are far apart: it looks for what follows each, near its old place. */
function matchesNear(before: string, after: string, last: Match, end: number): Match[] {
  const matches: Match[] = [];
  for (let at = last.end + nearMax; at + sureLength <= end; at = last.end + nearMax) {
    const from = last.end + last.shift;
    const found = before.slice(from, from + 4 * nearMax + sureLength).indexOf(after.slice(at, at + sureLength));
    if (found < 0 || matches.length === nearMatchesMax) return [];
    last = matchAround(before, after, at, from + found - at, last.end, end);
    matches.push(last);
  }
  return matches;
}

/** The hashes of the shortest blocks. Those of longer ones follow from them. */
function unitHashesOf(text: string): Int32Array {
  const hashes = new Int32Array(Math.floor(text.length / unit));
  for (let at = 0; at < hashes.length; at++) hashes[at] = hashOf(text, at * unit, unit);
  return hashes;
}

/** The factor that a hash gets from so many further characters. */
function weightOf(length: number): number {
  let weight = 1;
  for (let power = 0; power < length; power++) weight = Math.imul(weight, multiplier);
  return weight;
}

function hashOf(text: string, start: number, length: number): number {
  let hash = 0;
  for (let at = start; at < start + length; at++) hash = (Math.imul(hash, multiplier) + text.charCodeAt(at)) | 0;
  return hash;
}

/** The blocks of the old text, by their hashes. The first block in a slot keeps it, so a look-up takes one step. */
class Blocks {
  /** Each slot has a hash, and the end of its block or 0. Made at the first use. */
  #slots: Int32Array | undefined;
  readonly #bits: number;
  readonly #weight: number;

  constructor(
    private readonly before: string,
    private readonly unitHashes: Int32Array,
    private readonly length: number,
  ) {
    this.#bits = 35 - Math.clz32(before.length / length);
    this.#weight = weightOf(length);
  }

  /** The matches between the end of `last` and `end`. */
  matchesIn(after: string, last: Match, end: number): Match[] {
    const matches: Match[] = [];
    for (let match = this.#next(after, last, end); match; match = this.#next(after, match, end)) matches.push(match);
    return matches;
  }

  #next(after: string, last: Match, end: number): Match | undefined {
    const { before, length } = this;
    for (let from = last.end; from + length <= end;) {
      const hit = this.#scan(after, from, end);
      if (!hit) return undefined;
      const match = matchAround(before, after, hit.start, hit.shift, last.end, end);
      if (match.end >= hit.end) return match;
      // texts can be made to collide, so the comparison must be paid for
      from = hit.end;
      last = { ...last, end: hit.start };
    }
    return undefined;
  }

  /** The first part with the hash of a block. */
  #scan(after: string, from: number, end: number): Match | undefined {
    this.#slots ??= this.#index();
    const slots = this.#slots;
    const { length } = this;
    let hash = hashOf(after, from, length);
    for (let at = from + length; ; at++) {
      const slot = this.#slotOf(hash);
      if (slots[slot] === hash && slots[slot + 1] !== 0)
        return { start: at - length, end: at, shift: (slots[slot + 1] as number) - at };
      if (at === end) return undefined;
      const leaving = Math.imul(after.charCodeAt(at - length), this.#weight);
      hash = (Math.imul(hash, multiplier) + after.charCodeAt(at) - leaving) | 0;
    }
  }

  #index(): Int32Array {
    const { before, length } = this;
    const weight = weightOf(unit);
    const slots = new Int32Array(2 << this.#bits);
    for (let end = length; end <= before.length; end += length) {
      let hash = 0;
      for (let at = (end - length) / unit; at < end / unit; at++)
        hash = (Math.imul(hash, weight) + (this.unitHashes[at] as number)) | 0;
      const slot = this.#slotOf(hash);
      if (slots[slot + 1] !== 0) continue;
      slots[slot] = hash;
      slots[slot + 1] = end;
    }
    return slots;
  }

  #slotOf(hash: number): number {
    return 2 * (Math.imul(hash, 0x9e_37_79_b1) >>> (32 - this.#bits));
  }
}

function piecesOf(after: string, matches: readonly Match[]): Piece[] {
  const pieces: Piece[] = [];
  let done = 0;
  for (const match of matches) {
    const start = match.start + Number(isWithinPair(after, match.start));
    const end = match.end - Number(isWithinPair(after, match.end));
    if (end - start < unit) continue;
    if (start > done) pieces.push(after.slice(done, start));
    pieces.push([start + match.shift, end + match.shift]);
    done = end;
  }
  if (done < after.length) pieces.push(after.slice(done));
  return pieces;
}

function isWithinPair(text: string, at: number): boolean {
  return (text.codePointAt(at - 1) ?? 0) > 0xff_ff;
}
