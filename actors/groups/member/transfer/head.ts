/**
 * The header (*head*) of a state transfer, at the start of its first chunk: a length, and the table of object shapes
 * (*structures*) by which the group's codec shortens messages (storage/codec/structures.ts). A plain member sends no
 * state, but it sends the head too. In a partitionable group the state's version vector (*ancestry*) follows, with a
 * length of its own.
 *
 * The state's version and the system state (timers and unconfirmed sends) come in chunks before the one with the head:
 * see composing/system-pages.ts.
 */
import { concat } from '../../../../lib/wire/bytes.js';
import { decode } from '../../../storage/codec/decoder.js';
import { encode } from '../../../storage/codec/encoder.js';
import type { SnapshotChunk, SnapshotEncoder } from '../../../storage/codec/snapshot.js';
import { packTable, unpackTable } from '../../../storage/codec/structures.js';
import { versionPage } from '../../../storage/codec/version-marks.js';
import { noRefs } from '../../../storage/codec/wire-format.js';
import { NotDecodable } from '../../errors/errors.js';
import type { LocalMember } from '../../host/local-member.js';
import { Ancestry } from '../../host/replica/merging.js';
import { pagesOf } from '../composing/system-pages.js';
import { traceSaved } from '../composing/tracing.js';
import { asContents, asNames } from '../merging/ancestry.js';

const lengthBytes = 4;

/** Puts the system state and the head before the chunks of an encoder. Both are captured at this call. */
export function withHeads(member: LocalMember, encoder: SnapshotEncoder): SnapshotEncoder {
  const { systemState, failed, version } = member.replica;
  const pages = pagesOf(systemState, failed);
  const whole = behind(headOf(member), encoder, systemState ? traceSaved(member, systemState, pages) : pages);
  return version === 0 ? whole : behind(new Uint8Array(0), whole, [versionPage(version)]);
}

/** Puts whole chunks before those of an encoder, and a head before its first one. */
export function behind(head: Uint8Array, encoder: SnapshotEncoder, chunks: Iterable<Uint8Array> = []): SnapshotEncoder {
  const before = chunks[Symbol.iterator]();
  let isFirst = true;
  const headed = ({ chunk, last }: SnapshotChunk): SnapshotChunk => {
    isFirst = false;
    return { chunk: concat([head], chunk), last };
  };
  return {
    next() {
      if (!isFirst) return encoder.next();
      const page = before.next();
      if (!page.done) return { chunk: page.value, last: false };
      const first = encoder.next();
      return first instanceof Promise ? first.then(headed) : headed(first);
    },
    cancel: () => encoder.cancel(),
  };
}

/** Returns the head with the current structures. */
function headOf({ replica }: LocalMember): Uint8Array {
  const { structures, ancestry } = replica;
  const table = withLength(structures ? packTable(structures) : new Uint8Array(0));
  return ancestry ? concat([table], withLength(encode([ancestry.contents, ancestry.missing], noRefs))) : table;
}

function withLength(block: Uint8Array): Uint8Array {
  const bytes = concat([new Uint8Array(lengthBytes)], block);
  new DataView(bytes.buffer).setUint32(0, block.length);
  return bytes;
}

/** Takes in the head of a first chunk and returns the rest. Throws {@link NotDecodable}. */
export function takeHead({ replica, merging }: LocalMember, chunk: Uint8Array): Uint8Array {
  const [table, rest] = firstBlock(chunk);
  if (replica.structures) unpackTable(replica.structures, table);
  if (!merging) return rest;
  const [block, state] = firstBlock(rest);
  const said = decode(block, noRefs);
  const [contents, missing] = Array.isArray(said) ? (said as unknown[]) : [];
  replica.ancestry = Object.assign(new Ancestry(), { contents: asContents(contents), missing: asNames(missing) });
  return state;
}

/** Splits a chunk into its leading length-prefixed block and the rest. Throws {@link NotDecodable}. */
export function firstBlock(chunk: Uint8Array): [block: Uint8Array, rest: Uint8Array] {
  const view = new DataView(chunk.buffer, chunk.byteOffset, chunk.length);
  const end = lengthBytes + (chunk.length < lengthBytes ? Infinity : view.getUint32(0));
  if (end > chunk.length) throw new NotDecodable('the head of the state is cut off');
  return [chunk.subarray(lengthBytes, end), chunk.subarray(end)];
}
