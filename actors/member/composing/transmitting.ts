/**
 * Transmits the released sends of one log to their target, as requests: a sliding window with go-back-N.
 *
 * The target replies with the number up to which it has applied the sends. Requests are uniform, and a durable target
 * replies only when its disks have them, so one reply is enough.
 */
import { requestsMax } from '../../../lib/limits.js';
import { partIn } from '../../../lib/shard-names.js';
import { forkMark } from '../../../lib/trace/format.js';
import { codecOf } from '../../codec/codec.js';
import { decode } from '../../codec/decoder.js';
import { type BatchHeader, isCount, packBatch } from '../../codec/send-batch.js';
import { noRefs } from '../../codec/wire-format.js';
import { messageOf } from '../../../transport/errors.js';
import { ifPossible } from '../../disk/failures.js';
import type { RelayLink } from '../../host/replica/effect-state.js';
import { isBacklogged } from '../../host/replica/system-state.js';
import { type Host, type LocalMember, tell } from '../../host/host.js';
import { noteOf } from '../../host/registry.js';
import { sendRequest } from '../../messages/requesting.js';
import { type PendingRequest, rangeOf, type RequestEnd } from '../../queues/requests.js';
import { causeIn, type SendLog } from '../../queues/send-log.js';
import { areSpans, compare } from './forks.js';
import { holderOf, obstacleBefore } from './obstacles.js';
import { traceOutbox } from './tracing.js';

/** The bytes of a batch, and the batches of one log that may be under way. */
const batchBytes = 48 * 1024;
const windowBatches = 8;
/** The sends of the first batch after a failure. */
const trialSendsMax = 16;
/** The time for an answer, in milliseconds. It is short, because an open request holds up later ones of its node. */
const timeout = 5000;
/** The first and the longest pause after a failure, in milliseconds. */
const pauseMillisMin = 10;
const pauseMillisMax = 250;
/** The log reports a target that has confirmed nothing for this long, in milliseconds. */
const patienceMillis = 10_000;

/** For each hold at a node: what waits for its end. */
const holds = new WeakMap<Host, Set<Map<object, () => void>>>();

/** Until the result is called, the node's durable groups transmit nothing and hear no confirmation. */
export function holdSends(host: Host): () => void {
  const waiting = new Map<object, () => void>();
  holds.set(host, (holds.get(host) ?? new Set<typeof waiting>()).add(waiting));
  return () => {
    if (holds.get(host)?.delete(waiting)) for (const run of waiting.values()) run();
  };
}

/** Where to wait for the end of a hold, if there is one. */
export function holdOn({
  host,
  isDurable,
}: Pick<LocalMember, 'host' | 'isDurable'>): Map<object, () => void> | undefined {
  return isDurable ? holds.get(host)?.values().next().value : undefined;
}

/** Fills the window. Calls `wake` whenever the link has changed. */
export function transmit(member: LocalMember, target: string, log: SendLog, link: RelayLink, wake: Wake): void {
  const channel = { member, membership: member.membership, target, log, link, wake };
  while (!link.isPaused && link.sent < link.released && link.underway < windowOf(member, link)) {
    const hold = holdOn(member);
    if (hold) return void hold.set(link, () => member.membership === channel.membership && wake(member, target, log));
    const obstacle = obstacleBefore(member, target);
    if (obstacle !== undefined) return goBack(channel, obstacle);
    try {
      sendBatch(channel);
    } catch (error) {
      return goBack(channel, messageOf(error));
    }
  }
}

/** The batches that may be under way. Half of the room for the node's requests stays for those of its program. */
function windowOf({ host }: LocalMember, { failures, isCompared }: RelayLink): number {
  return failures > 0 || !isCompared || 2 * host.incarnation.requests.bytes > host.options.queueBytesMax
    ? 1
    : windowBatches;
}

type Wake = (member: LocalMember, target: string, log: SendLog) => void;

/** A log on its way to its target. */
interface Channel {
  readonly member: LocalMember;
  readonly membership: LocalMember['membership'];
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
  // during a comparison only displaced sends leave, and an empty batch asks about the next ones
  const end = link.isCompared ? link.released : Math.min(link.released, link.displaced);
  const { bytes, count } = log.after(link.sent, link.failures > 0 ? Math.min(end, trialEnd(log, link)) : end, bytesMax);
  const holder = holderOf(host, target);
  const header = {
    source: group,
    epoch: link.isCompared || count === 0 ? log.epoch : `${log.epoch}${forkMark}${String(log.end?.successor)}`,
    isDurable,
    floor: link.confirmed,
    first: link.sent + 1,
    count,
    part: partIn(holder, target),
    ...originOf(channel),
  };
  const payload = packBatch(header, bytes);
  if (payload.length > messageBytesMax)
    throw new Error(
      `the next needs ${payload.length} bytes: raise limits.messageBytesMax from ${messageBytesMax} at all nodes`,
    );
  const { round } = link;
  const last = link.sent + count;
  const hear = (ended: RequestEnd, reply: readonly unknown[]): void => {
    const hold = holdOn(member);
    if (hold) hold.set(header, () => hear(ended, reply));
    else if (link.round === round) batchEnded(channel, header, reply, ended);
  };
  relayRequest(member, holder, payload, hear);
  link.sent = last;
  link.underway += 1;
}

/** After a failure, the sends of one message find out how far the target is: it may only be slow. */
function trialEnd(log: SendLog, { sent }: RelayLink): number {
  let end = sent + 1;
  while (end < sent + trialSendsMax && causeIn(log.tagAt(end + 1)) === causeIn(log.tagAt(end))) end++;
  return end;
}

/** See forks.ts. A view's last multicasts may be applied when others are already out of it, so the domain's word counts. */
function originOf({ member, membership, target, log }: Channel): Pick<BatchHeader, 'origin' | 'inherited'> {
  if (log.end) return { origin: log.end.successor, inherited: log.last };
  const applied = membership.viewInfo?.id ?? 0;
  const origin = member.host.incarnation.core?.domain?.groups.get(member.group)?.view ?? applied;
  return { origin, inherited: origin === applied ? (membership.inherited?.get(target) ?? 0) : log.last };
}

/** Sends a request of the relay. `end` gets the cells of the first reply, or none. */
export function relayRequest(
  { host }: LocalMember,
  group: string,
  payload: Uint8Array,
  end: (ended: RequestEnd, reply: readonly unknown[]) => void,
): void {
  let cells: readonly unknown[] | undefined;
  const pending: PendingRequest = {
    bytes: payload.length,
    answer: (_from, reply) => (cells ??= cellsIn(reply)),
    end: (ended) => end(ended, cells ?? []),
  };
  const outside = { host, group, codec: codecOf(undefined, host.refs), timeout, renewal: undefined };
  sendRequest(outside, pending, payload, 1);
}

/** The cells of a reply; undefined if it is malformed. */
function cellsIn(reply: Uint8Array): readonly unknown[] | undefined {
  return ifPossible(() => [decode(reply, noRefs)].flat());
}

function batchEnded(channel: Channel, header: BatchHeader, reply: readonly unknown[], ended: RequestEnd): void {
  const { why, outcome, maybeDone } = ended;
  const { member, membership, target, log, link, wake } = channel;
  if (member.membership !== membership) return;
  link.underway -= 1;
  if (outcome === 'timeout' && !maybeDone) clearWay(member, holderOf(member.host, target));
  const [taken, reported, spans] = reply;
  if (typeof reported === 'string') link.reported = reported;
  // the target has more than this relay has sent if its predecessor came further
  let confirmed = isCount(taken) ? Math.min(taken, log.last) : 0;
  if (isCount(taken) && header.count === 0) confirmed = compare(log, link, taken, areSpans(spans) ? spans : []);
  const hasMoved = confirmed > link.confirmed;
  if (hasMoved && link.failures > 0) traceOutbox(member, 'moving', target, log);
  if (hasMoved) Object.assign(link, { confirmed, failures: 0, why: undefined, since: member.host.runtime.now() });
  link.sent = Math.max(link.sent, link.confirmed);
  if (header.count === 0 ? !isCount(taken) : link.confirmed < header.first + header.count - 1)
    goBack(channel, hasMoved ? undefined : why || 'it has not taken the last batch');
  wake(member, target, log);
}

/**
 * A node's requests to one group may be only `requestsMax` numbers apart. If that stops a batch, the old requests may be
 * waiting for these very sends. So their callers get an error.
 */
function clearWay({ host, group, membership }: LocalMember, target: string): void {
  const { core, requests } = host.incarnation;
  const lowest = [...(core?.asks.queues.get(target) ?? [])].find(({ expected }) => !expected)?.number ?? Infinity;
  if (isBacklogged(membership.systemState) && rangeOf(requests, target).next - lowest > requestsMax)
    tell(host, { kind: 'abandon', group: target, why: `too many calls wait ahead of the sends of '${group}'` });
}

/** Gives up the batches under way. With a reason, the next attempt waits. */
function goBack({ member, membership, target, log, link, wake }: Channel, why: string | undefined): void {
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
    if (member.membership === membership) wake(member, target, log);
  };
  runtime.after(Math.min(pauseMillisMax, pauseMillisMin * 2 ** link.failures++), resume, 'background');
}
