/**
 * Read-ahead: shows a function that is waiting for the disk which messages come next, so that it can prefetch their
 * data. The list is only a hint, and must not influence the state.
 */
import type { Deliveries, Delivery } from '../../../../lib/events.js';
import { takeOne } from '../../../../lib/multicasts/deliveries.js';
import { kindOf, kindSent } from '../../../storage/codec/internal.js';
import { prefixBytes } from '../../../storage/codec/send-batch.js';
import { messageAt } from '../../../storage/codec/trace-context.js';
import { decodePart } from '../../../storage/codec/values.js';
import type { LocalMember } from '../../host/local-member.js';
import { decodePayload, isInternal } from '../../messages/payload.js';

/** The most that one call decodes. */
const peekMax = { messages: 256, bytes: 1024 * 1024 };

/** The next messages after this one. Undefined stands for one that is not for the function, or cannot be read yet. */
export function messagesAfter(member: LocalMember, current: Delivery): unknown[] {
  const messages: unknown[] = [];
  let bytes = 0;
  for (const deliveries of waitingAfter(member, current)) {
    for (const rest = { ...deliveries }; rest.count > 0;) {
      const item = takeOne(rest);
      bytes += item.end - item.start;
      if (messages.push(peek(member, item)) >= peekMax.messages || bytes > peekMax.bytes) return messages;
    }
  }
  return messages;
}

function* waitingAfter({ mailbox, replica }: LocalMember, { among }: Delivery): Iterable<Deliveries> {
  yield among;
  for (const items of replica.stepsAhead ?? [mailbox.entries])
    for (const item of items) if (item.kind === 'deliveries' && item !== among) yield item;
}

function peek(member: LocalMember, item: Delivery): unknown {
  const { among, start, end } = item;
  try {
    if (!isInternal(item)) return decodePayload(member, item, true);
    if (kindOf(item.payload) !== kindSent) return undefined;
    return decodePart(among.bytes, member.host.refs, messageAt(among.bytes, start + prefixBytes, end), end);
  } catch {
    return undefined;
  }
}
