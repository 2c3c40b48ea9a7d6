/**
 * Transmits the released sends of one log to their target, as requests: a sliding window with go-back-N.
 *
 * The target replies with the number up to which it has applied the sends. Requests are uniform, and a durable target
 * replies only when its disks have them, so one reply is enough.
 */
import { codecOf } from '../../codec/codec.js';
import { decode } from '../../codec/decoder.js';
import { isCount, packBatch } from '../../codec/send-batch.js';
import { noRefs } from '../../codec/wire-format.js';
import { messageOf } from '../../../transport/errors.js';
import type { RelayLink } from '../../host/effect-state.js';
import type { LocalMember } from '../../host/host.js';
import { noteOf } from '../../host/registry.js';
import { sendRequest } from '../../messages/requesting.js';
import type { PendingRequest, RequestEnd } from '../../queues/requests.js';
import type { SendLog } from '../../queues/send-log.js';
import { traceOutbox } from './tracing.js';

/** The bytes of a batch, and the batches of one log that may be under way. */
const batchBytes = 48 * 1024;
const windowBatches = 8;
/** The time for an answer, in milliseconds. It is short, because an open request holds up later ones of its node. */
const timeout = 5000;
/** The first and the longest pause after a failure, in milliseconds. */
const pauseMillisMin = 10;
const pauseMillisMax = 250;
/** The log reports a target that has confirmed nothing for this long, in milliseconds. */
const patienceMillis = 10_000;

/** Why sends cannot go to a group; undefined if it has a member. */
export function absenceOf({ host }: LocalMember, target: string): string | undefined {
  const members = host.domain.value?.groups.get(target)?.members.length ?? 0;
  return members > 0 ? undefined : `no node of domain '${host.options.domain}' has a member of it`;
}

/** Fills the window. Calls `wake` whenever the link has changed. */
export function transmit(member: LocalMember, target: string, log: SendLog, link: RelayLink, wake: Wake): void {
  const channel = { member, stay: member.membership, target, log, link, wake };
  while (!link.isPaused && link.sent < link.released && link.underway < windowOf(member, link)) {
    const absence = absenceOf(member, target);
    if (absence !== undefined) return goBack(channel, absence);
    try {
      sendBatch(channel);
    } catch (error) {
      return goBack(channel, messageOf(error));
    }
  }
}

/** The batches that may be under way. Half of the room for the node's requests stays for those of its program. */
function windowOf({ host }: LocalMember, { failures }: RelayLink): number {
  return failures > 0 || 2 * host.incarnation.requests.bytes > host.options.queueBytesMax ? 1 : windowBatches;
}

type Wake = (member: LocalMember, target: string, log: SendLog) => void;

/** A log on its way to its target. */
interface Channel {
  readonly member: LocalMember;
  readonly stay: LocalMember['membership'];
  readonly target: string;
  readonly log: SendLog;
  readonly link: RelayLink;
  readonly wake: Wake;
}

function sendBatch(channel: Channel): void {
  const { member, target, log, link } = channel;
  const { host, group, isDurable } = member;
  const { messageBytesMax, queueBytesMax } = host.options;
  const bytesMax = Math.min(batchBytes, messageBytesMax / 2, queueBytesMax / (2 * windowBatches));
  // after a failure one send finds out how far the target is: it may only be slow
  const { bytes, count } = log.after(link.sent, link.released, link.failures > 0 ? 0 : bytesMax);
  const header = {
    source: group,
    founding: log.founding,
    isDurable,
    floor: link.confirmed,
    first: link.sent + 1,
    count,
  };
  const payload = packBatch(header, bytes);
  if (payload.length > messageBytesMax)
    throw new Error(
      `the next needs ${payload.length} bytes: raise limits.messageBytesMax from ${messageBytesMax} at all nodes`,
    );
  const { round } = link;
  const last = link.sent + count;
  let answer: number | undefined;
  const pending: PendingRequest = {
    bytes: payload.length,
    phase: 'waiting',
    begin: () => undefined,
    answer: (_from, reply) => (answer ??= numberIn(reply)),
    end: (ended) => link.round === round && batchEnded(channel, last, answer, ended),
  };
  const outside = { host, group: target, codec: codecOf(undefined, host.refs), timeout, renewal: undefined };
  sendRequest(outside, pending, payload, 1, outside);
  // a later incarnation of this node must not send it: its member gets the outbox with the state
  pending.event = undefined;
  link.sent = last;
  link.underway += 1;
}

function numberIn(reply: Uint8Array): number | undefined {
  try {
    const said = decode(reply, noRefs);
    return isCount(said) ? said : undefined;
  } catch {
    return undefined;
  }
}

function batchEnded(channel: Channel, last: number, answer: number | undefined, { why }: RequestEnd): void {
  const { member, stay, target, log, link, wake } = channel;
  if (member.membership !== stay) return;
  link.underway -= 1;
  // the target has more than this relay has sent if its predecessor came further
  const confirmed = Math.min(answer ?? 0, log.last);
  const hasMoved = confirmed > link.confirmed;
  if (hasMoved && link.failures > 0) traceOutbox(member, 'moving', target, log);
  if (hasMoved) Object.assign(link, { confirmed, failures: 0, why: undefined, since: member.host.runtime.now() });
  link.sent = Math.max(link.sent, link.confirmed);
  if (link.confirmed < last) goBack(channel, hasMoved ? undefined : why || 'it has not taken the last batch');
  wake(member, target, log);
}

/** Gives up the batches under way. With a reason, the next attempt waits. */
function goBack({ member, stay, target, log, link, wake }: Channel, why: string | undefined): void {
  Object.assign(link, { round: link.round + 1, underway: 0, sent: link.confirmed, why });
  if (why === undefined) return;
  const { runtime } = member.host;
  if (runtime.now() - link.since >= patienceMillis && !link.isReported) {
    link.isReported = true;
    noteOf(member, 'warn', 'sends wait', `the sends of '${member.group}' to '${target}' wait: ${why}`);
  }
  if (link.failures === 0) traceOutbox(member, 'held', target, log);
  link.isPaused = true;
  const resume = (): void => {
    link.isPaused = false;
    if (member.membership === stay) wake(member, target, log);
  };
  runtime.after(Math.min(pauseMillisMax, pauseMillisMin * 2 ** link.failures++), resume, 'background');
}
