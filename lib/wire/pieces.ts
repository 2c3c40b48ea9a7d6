/**
 * Fragments sections that are too large for one small datagram, because a path may drop large datagrams, and streams
 * too.
 *
 * A fragment, or *piece*, names its section by a digest of the content, not by a number. So the pieces of a
 * retransmission, on whatever route, add to those that came before, and even a lossy path lets any section through in
 * the end.
 *
 * Piece: digest (8 bytes), section kind (1 byte), length of the whole, offset, bytes.
 */
import type { Incarnation, Millis } from '../ids.js';
import { pieceOverheadBytes, piecesBytesMax, piecesKeptFor, sectionInPiecesBytesMax } from '../limits.js';
import { createDigest, digest, spellDigest, update } from './digest.js';
import { type Reader, Malformed, Writer, owned } from './bytes.js';
import { readU32, writeU32 } from './packet.js';

/** The most bytes of a piece before those of its section. */
export const pieceHeaderBytesMax = 8 + 1 + 4 + 4;

/** Where the kind of the section stands in a piece. */
export const pieceKindAt = 8;

/** Cuts a section's body into the bodies of pieces, each of at most `bytesMax` bytes. */
export function* cutIntoPieces(kind: number, body: Uint8Array, bytesMax: number): Generator<Uint8Array> {
  const name = createDigest();
  update(name, body);
  const share = bytesMax - pieceHeaderBytesMax;
  for (let at = 0; at < body.length; at += share) {
    const w = new Writer(bytesMax);
    for (const word of [name.a, name.b]) writeU32(w, word);
    w.u8(kind);
    w.varint(body.length);
    w.varint(at);
    w.raw(body.subarray(at, at + share));
    yield w.take();
  }
}

/** A section of which pieces came in. */
interface Partial {
  readonly kind: number;
  readonly length: number;
  /** The pieces that are there, by offset. */
  readonly pieces: Map<number, Uint8Array>;
  /** Bytes of the section that have come. */
  got: number;
  lastAt: Millis;
}

/** Sections that came in part, by source and digest, the oldest first. */
export class Pieces {
  readonly partial = new Map<string, Partial>();
  bytes = 0;
}

/** Takes in a piece. Returns the whole section if that was its last piece, else null. */
export function takePiece(
  all: Pieces,
  source: Incarnation,
  r: Reader,
  now: Millis,
): { readonly kind: number; readonly body: Uint8Array } | null {
  const key = `${source} ${spellDigest({ a: readU32(r), b: readU32(r) })}`;
  const kind = r.u8();
  const length = r.varint();
  const at = r.varint();
  const bytes = r.raw(r.left);
  if (length > sectionInPiecesBytesMax || at + bytes.length > length || bytes.length === 0) {
    throw new Malformed(`a piece of ${bytes.length} bytes at ${at} of ${length}`);
  }
  const one = all.partial.getOrInsertComputed(key, (): Partial => ({
    kind,
    length,
    pieces: new Map(),
    got: 0,
    lastAt: now,
  }));
  if (one.kind !== kind || one.length !== length) throw new Malformed('pieces of two sections under one name');
  one.lastAt = now;
  if (one.pieces.has(at)) return null;
  // memory is taken only for what has come, not for what is announced
  one.pieces.set(at, owned(bytes));
  one.got += bytes.length;
  all.bytes += bytes.length + pieceOverheadBytes;
  if (one.got < length) {
    for (const oldest of all.partial) {
      if (all.bytes <= piecesBytesMax) break;
      forget(all, ...oldest);
    }
    return null;
  }
  forget(all, key, one);
  const body = new Uint8Array(length);
  for (const [offset, piece] of one.pieces) body.set(piece, offset);
  // pieces that overlap may make another section
  if (key !== `${source} ${digest(body)}`) throw new Malformed('pieces that do not make what they name');
  return { kind, body };
}

function forget(all: Pieces, key: string, { got, pieces }: Partial): void {
  all.bytes -= got + pieces.size * pieceOverheadBytes;
  all.partial.delete(key);
}

/** Forgets sections of which nothing more has come for a while. If somebody still wants them, they are sent again. */
export function forgetPieces(all: Pieces, now: Millis): void {
  for (const [key, one] of all.partial) if (now - one.lastAt > piecesKeptFor) forget(all, key, one);
}
