/**
 * Splits a packet into its sections without parsing them, for encryption with a group key. That layer only has to tell
 * users' data (multicasts, point-to-point messages, states) from the protocol's own messages.
 */
import { Reader } from './bytes.js';
import { type PacketHeader, readHeader, readSection, Section } from './packet.js';
import { pieceKindAt } from './pieces.js';

/**
 * What a section is for: what users say, in the clear (`payload`) or encrypted (`sealed`), the `keys` for that, or the
 * protocol (`plain`).
 */
export type Purpose = 'payload' | 'sealed' | 'keys' | 'plain';

/** A packet, in parts that alias it. */
export interface PacketParts {
  readonly header: PacketHeader;
  /** The header as it stands in the packet. */
  readonly head: Uint8Array;
  /** Sections with their own headers, in their order; neighbours of one purpose are one part. */
  readonly parts: readonly { readonly purpose: Purpose; readonly bytes: Uint8Array }[];
}

/** Takes a packet apart. Throws {@link Malformed} if the bytes are no packet, or do not end with a section. */
export function takeApart(packet: Uint8Array): PacketParts {
  const r = new Reader(packet);
  const header = readHeader(r);
  const head = packet.subarray(0, r.at);
  const parts: { purpose: Purpose; bytes: Uint8Array }[] = [];
  while (r.left > 0) {
    const at = r.at;
    const { kind, end } = readSection(r);
    const purpose = purposeOf(kind === Section.piece ? packet[Math.min(r.at + pieceKindAt, end)] : kind);
    const neighbour = parts.at(-1)?.purpose === purpose ? parts.pop() : undefined;
    parts.push({ purpose, bytes: packet.subarray(at - (neighbour?.bytes.length ?? 0), end) });
    r.at = end;
  }
  return { header, head, parts };
}

function purposeOf(kind: number | undefined): Purpose {
  if (kind === Section.data || kind === Section.link) return 'payload';
  if (kind === Section.encrypted) return 'sealed';
  return kind === Section.groupKey ? 'keys' : 'plain';
}
