/**
 * Turns the messages of a group into bytes and back.
 *
 * Two kinds of messages travel in a group: those for the user's function, and internal ones, by which the library talks
 * to the other members. Messages for the function are encoded with the group's table of *structures*, the lists of keys
 * that its objects often have. If the user gave the group a codec, there is no such table, because only that codec
 * knows what the bytes mean.
 */
import type { Delivery } from '../../../lib/events.js';
import type { NodeId } from '../../../lib/ids.js';
import { largeMulticastBytes } from '../../../lib/limits.js';
import { isSending, isSettled } from '../../../lib/member-phase.js';
import type { Order } from '../../../lib/membership/configuration.js';
import { copyOf, isShared, sharedOf } from '../../storage/codec/pool.js';
import { bodyOf, guarded, kindOf, kindSent, kindStructure, unguarded } from '../../storage/codec/internal.js';
import { copyTable, define, StructureTable } from '../../storage/codec/structures.js';
import { decodeWith, encodeValue, encodeWith } from '../../storage/codec/values.js';
import { prefixBytes } from '../../storage/codec/send-batch.js';
import { contextAt, contextIfFits, isTraced, messageAt, tracedBytes } from '../../storage/codec/trace-context.js';
import { FirstByte, type RefCodec } from '../../storage/codec/wire-format.js';
import { MessageTooLarge, NotEncodable } from '../errors/errors.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';

/** Encodes the message of a multicast. Throws {@link NotEncodable}. */
export function encodePayload(member: LocalMember, message: unknown, order: Order): Uint8Array {
  const { codec, host } = member;
  const { structures } = member.replica;
  if (!structures) return detached(guarded(codec.encode(message)));
  // a FIFO multicast may overtake the message that defines its structures
  if (order === 'fifo' || !canAllRead(member, structures)) return codec.encode(message);
  return encodeWith(structures, message, host.refs);
}

/** Checks the length of an encoded message, and adds its trace context. Throws {@link MessageTooLarge}, {@link NotEncodable}. */
export function finished({ options }: Host, bytes: Uint8Array, context?: Uint8Array): Uint8Array {
  const { messageBytesMax } = options;
  if (bytes.length > messageBytesMax) throw new MessageTooLarge(bytes.length, messageBytesMax);
  if (bytes.length === 0) throw new NotEncodable('message', 'the codec gave no bytes');
  return context === undefined ? bytes : contextIfFits(context, bytes, messageBytesMax);
}

/**
 * Copies a large payload. The sender delivers such a message from these very bytes, and a user's codec may reuse them.
 */
function detached(payload: Uint8Array): Uint8Array {
  return payload.length < largeMulticastBytes ? payload : copyOf(payload);
}

/** True if all members will have this table of structures when they get a message that is sent now. */
function canAllRead(member: LocalMember, structures: StructureTable): boolean {
  return structures.epoch > 0 && isSending(member) && isSettled(member);
}

/**
 * Decodes the message of a multicast. Set `isShown` if the message is only displayed here and will be delivered later.
 *
 * Throws {@link NotDecodable}. If one member cannot decode some bytes, no member can.
 */
export function decodePayload(member: LocalMember, item: Delivery, isShown = false): unknown {
  const { codec, host } = member;
  const { structures } = member.replica;
  const { bytes } = item.among;
  const start = bytes[item.start] === FirstByte.internal ? messageAt(bytes, item.start, item.end) : item.start;
  if (structures && bytes[start] === FirstByte.raw)
    return isShown ? copyOf(bytes, start + 1, item.end) : bytesOf(member, item, start + 1);
  if (!structures) return codec.decode(unguarded(bytes.subarray(start, item.end)));
  return decodeWith(structures, bytes, host.refs, start, item.end);
}

/**
 * Re-encodes an own multicast that was never sent, for another membership or another incarnation of this node. The result
 * uses no structures of the former membership. Its refs to this node's actors lead to the present incarnation, where
 * they led to the incarnation `former`. Most payloads need no change.
 *
 * Throws {@link NotDecodable}, {@link NotEncodable}, {@link MessageTooLarge}.
 */
export function renewed({ replica, host }: LocalMember, payload: Uint8Array, former: NodeId): Uint8Array {
  const { structures } = replica;
  if (!structures) return payload;
  const start = messageAt(payload, 0, payload.length);
  const hasRecords = payload[start] === FirstByte.record || payload[start] === FirstByte.records;
  return hasRecords ? rewritten(host, payload, former, structures) : renewedRequest(host, payload, former);
}

/** As {@link renewed}, for a request to a group that uses the library's codec. Requests never use structures. */
export function renewedRequest(host: Host, payload: Uint8Array, former: NodeId): Uint8Array {
  const isSame = former === host.incarnation.id || payload[messageAt(payload, 0, payload.length)] === FirstByte.raw;
  const { buffer, byteOffset, length } = payload;
  return isSame || !Buffer.from(buffer, byteOffset, length).includes(former)
    ? payload
    : rewritten(host, payload, former);
}

function rewritten(host: Host, payload: Uint8Array, former: NodeId, structures = new StructureTable()): Uint8Array {
  const start = messageAt(payload, 0, payload.length);
  const refs: RefCodec = {
    ...host.refs,
    unpack: (packed) => host.refs.unpack(redirected(packed, former, host.incarnation.id)),
  };
  const message = encodeValue(decodeWith(structures, payload.subarray(start), refs), host.refs);
  return finished(host, message, start === 0 ? undefined : contextAt(payload, 0));
}

/** The same packed ref, but to the incarnation `to` of its node if it led to the incarnation `from`. */
function redirected(packed: unknown, from: NodeId, to: NodeId): unknown {
  return Array.isArray(packed) ? packed.map((part: unknown) => (part === from ? to : part)) : packed;
}

/** Decodes a request from outside the group, for `accept`. Throws what the codec throws. */
export function decodeRequest({ replica, codec }: LocalMember, payload: Uint8Array): unknown {
  const message = payload.subarray(messageAt(payload, 0, payload.length));
  return codec.decode(replica.structures ? message : unguarded(message));
}

/**
 * The message of a multicast that is a plain byte array. The receiver may change it.
 *
 * The bytes usually stay in the frame in which they came or went: nobody else uses that frame, because the library copies what it keeps
 * for other nodes. If the transport still has to send the frame, the receiver gets a copy.
 */
function bytesOf({ host }: LocalMember, { among, end, fromRank, view }: Delivery, start: number): Uint8Array {
  const isBusy = fromRank === view.rank && !isShared(among.bytes) && host.network.beingSent.has(among.bytes.buffer);
  return isBusy ? copyOf(among.bytes, start, end) : sharedOf(among.bytes, start, end);
}

/** The trace context that came with a multicast or a send, if one did. */
export function traceContextOf({ among: { bytes }, start, end }: Delivery): Uint8Array | undefined {
  const at = bytes[start] === FirstByte.internal && bytes[start + 1] === kindSent ? start + prefixBytes : start;
  return at + tracedBytes < end && isTraced(bytes, at) ? contextAt(bytes, at) : undefined;
}

/** True for an internal message, which the user's function does not see. */
export function isInternal({ among: { bytes }, start, end }: Delivery): boolean {
  return start === end || (bytes[start] === FirstByte.internal && kindOf(bytes.subarray(start, end)) !== 0);
}

/** Handles an internal message. Throws {@link NotDecodable}. */
export function takeInternal(member: LocalMember, { payload }: Delivery): void {
  const { structures } = member.replica;
  if (structures && kindOf(payload) === kindStructure) define(structures, bodyOf(payload));
}

/** Decodes messages that wait for the actor, in their order. Leaves out those that cannot be decoded, as the actor will do later. */
export function waitingMessages(member: LocalMember): unknown[] {
  const { replica } = member;
  const structures = replica.structures && copyTable(replica.structures);
  const ahead = { ...member, replica: replica.copy({ structures }) };
  const messages: unknown[] = [];
  for (const item of member.mailbox.deliveries().filter(({ request }) => !request?.repeated)) {
    try {
      if (!isInternal(item)) messages.push(decodePayload(ahead, item, true));
      else takeInternal(ahead, item);
    } catch {
      continue;
    }
  }
  return messages;
}
