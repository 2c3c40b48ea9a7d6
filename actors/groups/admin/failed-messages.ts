/**
 * Lets an operator see, retry and remove failed messages, a group's dead-letter queue: see
 * member/composing/failed-messages.ts.
 */
import { isSettled } from '../../../lib/member-phase.js';
import { retrySource } from '../../../lib/trace/format.js';
import { bodyOf, internal, kindOf, kindOpen, kindSent } from '../../storage/codec/internal.js';
import { packHeader, prefixBytes } from '../../storage/codec/send-batch.js';
import { messageAt } from '../../storage/codec/trace-context.js';
import { encodeValue } from '../../storage/codec/values.js';
import { OwnReceipt } from '../queues/own-receipt.js';
import type { FailedMessage } from '../host/replica/system-state.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import { type FailedEntry, isFenced, type LayerBacklog } from '../host/node-parts/shard-route.js';
import { whyHeld } from '../messages/backpressure.js';
import { checkLength, checkReady, sendInMembership } from '../messages/sending.js';
import { type AdminActions, type FailedRow, RequestFailed } from './requests.js';

/** A page of the list is full at about this size. */
const pageBytes = 256 * 1024;

/** Only the oldest member serves, so that two operators cannot retry one message twice. */
function oldestOf(host: Host, group: string): LocalMember {
  const member = host.members.get(group);
  if (member?.replica.view?.rank === 0 && isSettled(member) && !isFenced(member)) return member;
  throw new RequestFailed('missing', `the oldest member of '${group}' is not ready`);
}

/** One page of a group's failed messages, the oldest first. */
export async function listFailed(
  host: Host,
  group: string,
  offset: number,
): Promise<AdminActions['failed.list']['answer']> {
  const { messages, dropped = 0 } = oldestOf(host, group).replica.failed ?? {};
  const own = [...(messages?.values() ?? [])].map(failureOf);
  const layer = host.shards.routes.get(group)?.backlog();
  const rows: FailedRow[] = [];
  let bytes = 0;
  for await (const failure of failuresFrom(offset, own, layer)) {
    const row = { id: failure.id, ...failure.row() };
    if ((bytes += row.message.length + row.why.length) > pageBytes && rows.length > 0) break;
    rows.push(row);
  }
  return { rows, count: own.length + (layer?.failedCount() ?? 0), dropped };
}

function failureOf([id, time, why, wasAsked, payload]: FailedMessage): FailedEntry {
  const start = messageAt(payload, prefixBytes, payload.length);
  // the operator lacks a group's own codec, and gets its bytes
  const message = () => (kindOf(payload) === kindSent ? payload.subarray(start) : encodeValue(bodyOf(payload)));
  return { id, row: () => ({ time, why, wasAsked, message: message() }) };
}

async function* failuresFrom(
  offset: number,
  own: FailedEntry[],
  layer: LayerBacklog | undefined,
): AsyncIterable<FailedEntry> {
  yield* own.slice(offset);
  if (layer) yield* layer.failed(Math.max(0, offset - own.length));
}

/**
 * Gives a failed message to the group's function again, or removes it. Resolves when the group has committed the step.
 */
export async function settleFailed(
  host: Host,
  group: string,
  id: string,
  step: 'retry' | 'afresh' | 'remove',
): Promise<AdminActions['failed.retry']['answer']> {
  const inLayer = await host.shards.routes.get(group)?.backlog()?.failure(id);
  const member = oldestOf(host, group);
  if (inLayer?.settle) return inLayer.settle(step);
  const { replica, multicasts } = member;
  const failed = replica.failed?.messages.get(id);
  if (!failed || replica.composing.retried?.has(failed)) return 'unknown';
  const payload = step !== 'remove' ? failed[4] : internal(kindSent, new Uint8Array(0));
  checkReady(member, 'total');
  checkLength(member, payload);
  // the queue needs room for both the header and the message
  if (multicasts.last - multicasts.accepted + 2 > host.options.queueLengthMax) return 'busy';
  if (step !== 'remove' && whyHeld(member) !== undefined) return 'busy';
  (replica.composing.retried ??= new WeakSet()).add(failed);
  const header = { source: retrySource, epoch: id, isDurable: false, floor: 0, first: 1, count: 1 };
  sendInMembership(member, internal(kindOpen, packHeader(header)));
  const receipt = new OwnReceipt(multicasts, sendInMembership(member, payload));
  multicasts.receipts.add(receipt.number, receipt);
  await (member.isDurable ? receipt.durable : receipt.delivered);
  return 'done';
}
