/**
 * The messages of the admin RPC, by which an operator asks one node to read or change data. The operator need not be in
 * the domain.
 *
 * Operator and node first open a *session* with a key agreement. Requests and answers are numbered, and encrypted under
 * the session's key. A node executes each number once, and never revives a session that it has forgotten. So a repeated
 * or replayed request takes effect at most once.
 *
 * Both travel over streams, in parts. The operator retransmits its last message until the node replies, and the node
 * only ever replies. So a node keeps no retransmission timer for an operator who has vanished. See `actors/groups/admin/`
 * for both ends.
 */
import { metadataBytesMax, nameBytesMax, reasonBytesMax } from '../limits.js';
import { type PacketHeader, Section, packetOf } from '../wire/packet.js';
import { type Of, blob, struct, text, uint, union, encode } from '../wire/schema.js';

/** The bytes of a request or an answer in one message. A larger part would hold up other messages on the stream. */
export const partBytesMax = 256 * 1024;

const share = blob(32);
/** Each number gives two nonces, which have 48 bits. */
const number = uint(2 ** 46);
/** The `bytes` that begin `at` an offset of a whole of this `length`. */
const part = { length: uint(), at: uint(), bytes: blob(partBytesMax) };

/** One message of either end. The operator numbers its sessions. `proof` is as in an observer's question. */
export const adminRpc = struct({
  proof: uint(),
  session: uint(),
  said: union({
    hello: struct({ name: text(nameBytesMax), metadata: text(metadataBytesMax), share }),
    /** A part of a request. `has`: the bytes of the answer that have arrived. */
    call: struct({ number, has: uint(), ...part }),
    bye: struct({}),
    welcome: struct({ share }),
    /** A part of an answer, whose `length` is 0 until there is one. `has`: the request's bytes that have arrived. */
    reply: struct({ number, has: uint(), ...part }),
    refused: struct({ why: text(reasonBytesMax) }),
    /** The node does not know the session. */
    gone: struct({}),
  }),
});

/** A message of an operator to a node, or back. */
export type AdminRpc = Of<typeof adminRpc>;

/** What one end says. */
export type Said<Kind = AdminRpc['said']['kind']> = Extract<AdminRpc['said'], { readonly kind: Kind }>;

/** True for the messages of an operator. */
export function isOfOperator(said: Said): said is Said<'hello' | 'call' | 'bye'> {
  return said.kind === 'hello' || said.kind === 'call' || said.kind === 'bye';
}

/** A packet with one message. */
export function adminRpcPacket(header: PacketHeader, message: AdminRpc): Uint8Array {
  return packetOf(header, [Section.adminRpc, encode(adminRpc, message)]);
}
