/**
 * The receiving end of `ctx.send`. A batch of sends comes as a request to one member of the target group, the
 * *contact*. That member checks the sends and multicasts them one by one (storage/codec/send-batch.ts). The target
 * drops duplicates by their numbers, so it does no harm if the contact gets only half-way.
 */
import type { RequestHead } from '../../../lib/events.js';
import { nameOf, type NodeId } from '../../../lib/ids.js';
import { internal, kindClose, kindOpen, kindSent } from '../../storage/codec/internal.js';
import { unpackInquiry } from '../../storage/codec/precedents.js';
import {
  packHeader,
  prefixBytes,
  sectionsOf,
  type SendBatch,
  shortened,
  unpackBatch,
} from '../../storage/codec/send-batch.js';
import { messageAt } from '../../storage/codec/trace-context.js';
import { decodePart } from '../../storage/codec/values.js';
import { messageOfThrown, summaryOf } from '../../storage/codec/thrown.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { GroupFull } from '../errors/errors.js';
import { queuedBytes } from '../queues/receipts.js';
import { apart, isPromise } from '../host/callbacks/calls.js';
import type { LocalMember } from '../host/local-member.js';
import { noteOf } from '../host/registry.js';
import type { SystemState } from '../host/replica/system-state.js';
import { roomOf, sendInMembership } from './sending.js';

/**
 * The sends of a batch that may go to the group. A refused send becomes an empty one, which only uses up its number.
 */
export class AdmittedBatch {
  readonly payloads: Uint8Array[] = [];

  constructor(readonly batch: SendBatch) {}
}

const nothing = new Uint8Array(0);

/** Checks a batch. Returns the reason if the group cannot take it now; the source tries again later. */
export function judgeBatch(member: LocalMember, client: NodeId, payload: Uint8Array): BatchVerdict {
  if (member.merging) return "a group with whenCut: 'both' takes no sends";
  try {
    const batch = unpackBatch(payload);
    // sends from a restored backup would overtake those that the target still holds back from the same backup
    if (batch.header.isOfBackup && member.replica.systemState?.held)
      return 'it holds the work from the backup: see nact-groups hold show';
    const width = member.replica.systemState?.width ?? 1;
    // the replicas check this again at delivery; the early check saves work, and hides such sends from `accept`
    if (sectionsOf(batch.header).some(({ part }) => part >= width)) return `'${member.group}' does not hold that shard`;
    return judgeRest(member, client, new AdmittedBatch(batch));
  } catch (error) {
    return messageOfThrown(error);
  }
}

type BatchVerdict = AdmittedBatch | string | Promise<AdmittedBatch | string>;

/** Judges the sends that are not admitted yet, one after the other. */
function judgeRest(member: LocalMember, client: NodeId, admitted: AdmittedBatch): BatchVerdict {
  const { payloads, header } = admitted.batch;
  const take = (verdict: unknown): boolean => {
    if (verdict instanceof GroupFull) return false;
    const payload = payloads[admitted.payloads.length] as Uint8Array;
    admitted.payloads.push(verdict === true ? payload : refused(member, header.source, verdict));
    return true;
  };
  const full = () => (admitted.payloads.length > 0 ? admitted : 'it is full');
  while (admitted.payloads.length < payloads.length) {
    const verdict = judgeSend(member, client, payloads[admitted.payloads.length] as Uint8Array);
    if (isPromise(verdict))
      return verdict.catch(verdictOn).then((later) => (take(later) ? judgeRest(member, client, admitted) : full()));
    if (!take(verdict)) return full();
  }
  return admitted;
}

function judgeSend({ behavior, host }: LocalMember, id: NodeId, payload: Uint8Array): unknown {
  const { accept } = behavior;
  if (!accept || payload.length === prefixBytes) return true;
  try {
    const message = decodePart(payload, host.refs, messageAt(payload, prefixBytes, payload.length), payload.length);
    return apart(() => accept({ message, from: { name: nameOf(id), id } }));
  } catch (error) {
    return verdictOn(error);
  }
}

/** An `accept` that throws {@link GroupFull} makes the send wait. Any other error refuses it. */
function verdictOn(error: unknown): GroupFull | string {
  return error instanceof GroupFull ? error : `accept threw: ${summaryOf(error)}`;
}

function refused(member: LocalMember, source: string, verdict: unknown): Uint8Array {
  const why = typeof verdict === 'string' ? verdict : 'accept said no';
  noteOf(member, 'error', 'refused send', `a send of '${source}' to '${member.group}' is dropped: ${why}`);
  return internal(kindSent, nothing);
}

/**
 * Multicasts as much of a batch as the queue takes. Throws {@link GroupFull}, {@link GroupWedged}, {@link NotAMember},
 * {@link MessageTooLarge}.
 */
export function passOnBatch(member: LocalMember, request: RequestHead, { batch, payloads }: AdmittedBatch): void {
  const { host, multicasts, group } = member;
  const { queueBytesMax, messageBytesMax } = host.options;
  const queued = queuedBytes(multicasts);
  // half of the room stays for the member's own multicasts
  const most = Math.min(payloads.length, Math.max(1, Math.floor(roomOf(member) / 2) - 2));
  let bytes = payloads[0]?.length ?? 0;
  if (queued > 0 && queued + bytes > queueBytesMax)
    throw new GroupFull(group, multicasts.last - multicasts.accepted, queued);
  let count = Math.min(most, 1);
  for (; count < most; count++) {
    const { length } = payloads[count] as Uint8Array;
    if (length > messageBytesMax || queued + 2 * (bytes += length) > queueBytesMax) break;
  }
  sendInMembership(member, internal(kindOpen, packHeader(shortened(batch.header, count))));
  for (let i = 0; i < count; i++) sendInMembership(member, payloads[i] as Uint8Array);
  sendInMembership(member, internal(kindClose, nothing), request);
}

/**
 * Tells a group that was split off which of this group's sends from before the split are confirmed. Its own sends wait
 * for those (rule M14).
 */
export function answerInquiry(systemState: SystemState | undefined, body: Uint8Array): string {
  const inquiry = ifPossible(() => unpackInquiry(body));
  if (!inquiry) return 'it is malformed';
  // a replica that lags may not even have made these sends
  if (!systemState || inquiry.part < systemState.width) return 'its contact has not applied the split';
  const { held, outboxes } = systemState;
  const logsFor = (target: string) => [...(held?.get(target) ?? []), ...(outboxes.get(target) ?? [])];
  const marks = inquiry.precedents.map(([target, , epoch, number]) =>
    logsFor(target).some((log) => log.epoch === epoch && log.confirmed < number) ? '0' : '1',
  );
  return marks.join('');
}
