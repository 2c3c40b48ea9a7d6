/**
 * Transmits one log of the outbox to its target group, as far as relay.ts has released its sends. They travel in
 * batches, as requests: a sliding window with go-back-N. The logs for the shards of one group share their requests.
 *
 * The target replies with the number up to which it has applied the sends. Requests have uniform delivery, and a
 * durable target replies only when its disks have them, so one reply is enough.
 */
import { backoff } from '../../../../lib/backoff.js';
import { requestsMax } from '../../../../lib/limits.js';
import { partIn } from '../../../../lib/shard-names.js';
import { forkMark } from '../../../../lib/trace/format.js';
import { messageOf } from '../../../../transport/errors.js';
import { codecOf } from '../../../storage/codec/codec.js';
import { decode } from '../../../storage/codec/decoder.js';
import { type BatchHeader, isCount, packBatch, type Section, sectionBytes } from '../../../storage/codec/send-batch.js';
import { noRefs } from '../../../storage/codec/wire-format.js';
import { ifPossible } from '../../../storage/disk/failures.js';
import { type PendingRequest, rangeOf, type RequestEnd, type Requests } from '../../queues/requests.js';
import { causeIn, type SendLog } from '../../queues/send-log.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { noteOf } from '../../host/registry.js';
import type { SendProgress } from '../../host/replica/effect-state.js';
import { isBacklogged } from '../../host/replica/system-state.js';
import { sendRequest } from '../../messages/requesting.js';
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

/**
 * Fills the window. The last batch stays in `open` until {@link sendOpen}. Calls `wake` whenever the link has changed.
 */
export function transmit(member: LocalMember, stream: Stream, link: SendProgress, open: OpenBatches, wake: Wake): void {
  const { target, log } = stream;
  const channel = { member, replica: member.replica, target, log, link, wake };
  while (!link.isPaused && link.sent < link.released && link.underway < windowOf(channel, open)) {
    const pause = member.host.members.relayPauses.on(member);
    if (pause) return void pause.set(link, () => member.replica === channel.replica && wake(member, [stream]));
    const obstacle = obstacleBefore(member, target);
    if (obstacle !== undefined) return goBack(channel, obstacle);
    load(channel, open);
  }
}

/** Sends the batches that have waited for the sends to further shards. */
export function sendOpen(open: OpenBatches): void {
  for (const batch of open.values()) sendBatch(batch);
}

/**
 * The window: how many batches may be in flight. Half of the node's request queue is reserved for the user's requests.
 * All relays of the node share a quarter of the target group's backlog: with a full backlog the target's node sends no
 * request, not even one that its function awaits. Each address may always have one batch, whose answer wakes the link.
 */
function windowOf({ member: { host }, target, link }: Channel, open: OpenBatches): number {
  const { queueBytesMax, backlogBytesMax } = host.options;
  const { requests } = host.incarnation;
  if (link.failures > 0 || !link.isCompared || 2 * requests.bytes > queueBytesMax) return 1;
  const holder = holderOf(host, target);
  const bytes = (requests.relayedBytes.get(holder) ?? 0) + (open.get(holder)?.bytes ?? 0);
  return 4 * bytes > backlogBytesMax ? 1 : windowBatches;
}

/** The unconfirmed sends of one epoch to one address. */
export interface Stream {
  readonly target: string;
  readonly log: SendLog;
}

type Wake = (member: LocalMember, streams: readonly Stream[]) => void;

/** A log on its way to its target. */
interface Channel extends Stream {
  readonly member: LocalMember;
  readonly replica: LocalMember['replica'];
  readonly link: SendProgress;
  readonly wake: Wake;
}

/** What a batch has of one channel. */
interface Load extends Section {
  readonly channel: Channel;
  readonly round: number;
  readonly entries: Uint8Array;
}

/** The sends of one request. */
interface Batch extends Required<Pick<BatchHeader, 'epoch' | 'origin'>> {
  readonly holder: string;
  readonly loads: [Load, ...Load[]];
  bytes: number;
}

/** The batches that are still being filled, by target group. Sends to other shards of that group may join them. */
export type OpenBatches = Map<string, Batch>;

/** Puts a channel's next sends into a batch. After a failure they go alone, so that one shard holds up no other. */
function load(channel: Channel, open: OpenBatches): void {
  const { member, target, log, link } = channel;
  const { messageBytesMax, queueBytesMax } = member.host.options;
  const bytesMax = Math.min(batchBytes, messageBytesMax / 2, queueBytesMax / (2 * windowBatches));
  // while checking for a fork (forks.ts), only sends known to be missing leave; an empty batch asks about the next ones
  const end = link.isCompared ? link.released : Math.min(link.released, link.displaced);
  const { bytes, count } = log.after(link.sent, link.failures > 0 ? Math.min(end, trialEnd(log, link)) : end, bytesMax);
  const holder = holderOf(member.host, target);
  const epoch = link.isCompared || count === 0 ? log.epoch : `${log.epoch}${forkMark}${String(log.end?.successor)}`;
  const { origin, inherited } = originOf(channel);
  const { round, confirmed: floor, sent } = link;
  const own = {
    part: partIn(holder, target),
    floor,
    first: sent + 1,
    count,
    inherited,
    channel,
    round,
    entries: bytes,
  };
  const batch: Batch = { holder, epoch, origin, loads: [own], bytes: sectionBytes + bytes.length };
  link.sent += count;
  link.underway += 1;
  if (link.failures > 0 || !link.isCompared) return sendBatch(batch);
  const before = open.get(holder);
  if (before && canShare(before, batch, bytesMax)) {
    before.loads.push(own);
    before.bytes += batch.bytes;
    return;
  }
  if (before) sendBatch(before);
  open.set(holder, batch);
}

/** True if two batches may travel as one. Two of one shard never do. */
function canShare(one: Batch, next: Batch, bytesMax: number): boolean {
  if (one.loads.at(-1)?.part === next.loads[0].part) return false;
  return one.epoch === next.epoch && one.origin === next.origin && one.bytes + next.bytes <= bytesMax;
}

/** False once the relay has rewound the window, which makes the batches in flight obsolete. */
function isCurrent({ channel, round }: Load): boolean {
  return channel.link.round === round;
}

function sendBatch(batch: Batch): void {
  const { holder, epoch, origin, loads } = batch;
  if (!loads.some(isCurrent)) return;
  const [{ channel, part, floor, first, count, inherited }, ...more] = loads;
  const { member } = channel;
  const { host, group: source, isDurable } = member;
  const { messageBytesMax } = host.options;
  const { isOfBackup } = channel.log;
  const header = { source, epoch, isDurable, floor, first, count, origin, inherited, part, more, isOfBackup };
  const hear = (ended: RequestEnd, reply: readonly unknown[]): void => {
    const pause = member.host.members.relayPauses.on(member);
    if (pause) pause.set(header, () => hear(ended, reply));
    else if (member.replica === channel.replica && loads.some(isCurrent)) batchEnded(batch, reply, ended);
  };
  try {
    const payload = packBatch(header, ...loads.map(({ entries }) => entries));
    if (payload.length > messageBytesMax)
      throw new Error(
        `the next needs ${payload.length} bytes: raise limits.messageBytesMax from ${messageBytesMax} at all nodes`,
      );
    relayRequest(member, holder, payload, hear);
  } catch (error) {
    for (const each of loads) if (isCurrent(each)) goBack(each.channel, messageOf(error));
  }
}

/**
 * Where the first batch after a failure ends. It has only the sends of one cause, since the target may just be slow.
 */
function trialEnd(log: SendLog, { sent }: SendProgress): number {
  let end = sent + 1;
  while (end < sent + trialSendsMax && causeIn(log.tagAt(end + 1)) === causeIn(log.tagAt(end))) end++;
  return end;
}

/**
 * The view that a batch comes from, for forks.ts. It is taken from the domain's configuration, because a member may
 * still be applying the last multicasts of a view that the others have left.
 */
function originOf({ member, replica, target, log }: Channel): Required<Pick<BatchHeader, 'origin' | 'inherited'>> {
  if (log.end) return { origin: log.end.successor, inherited: log.last };
  const applied = replica.viewInfo?.id ?? 0;
  const origin = member.host.incarnation.core?.domain?.groups.get(member.group)?.view ?? applied;
  return { origin, inherited: origin === applied ? (replica.composing.inherited?.get(target) ?? 0) : log.last };
}

/** Sends a request of the relay. `end` gets the cells of the first reply, or none. */
export function relayRequest(
  { host }: LocalMember,
  group: string,
  payload: Uint8Array,
  end: (ended: RequestEnd, reply: readonly unknown[]) => void,
): void {
  const { requests } = host.incarnation;
  let cells: readonly unknown[] | undefined;
  const pending: PendingRequest = {
    bytes: payload.length,
    answer: (_from, reply) => (cells ??= cellsIn(reply)),
    end: (ended) => {
      countRelayed(requests, group, -pending.bytes);
      end(ended, cells ?? []);
    },
  };
  const outside = { host, group, codec: codecOf(undefined, host.refs), timeout, renewal: undefined };
  sendRequest(outside, pending, payload, 1);
  countRelayed(requests, group, pending.bytes);
}

function countRelayed({ relayedBytes }: Requests, group: string, change: number): void {
  const bytes = (relayedBytes.get(group) ?? 0) + change;
  if (bytes === 0) relayedBytes.delete(group);
  else relayedBytes.set(group, bytes);
}

/** The cells of a reply; undefined if it is malformed. */
function cellsIn(reply: Uint8Array): readonly unknown[] | undefined {
  return ifPossible(() => [decode(reply, noRefs)].flat());
}

function batchEnded(
  { holder, loads }: Batch,
  reply: readonly unknown[],
  { why, outcome, maybeDone }: RequestEnd,
): void {
  const { member, wake } = loads[0].channel;
  if (outcome === 'timeout' && !maybeDone) clearWay(member, holder);
  const [first, reported, spans, ...more] = reply;
  const taken = [first, ...more];
  const changed: Channel[] = [];
  for (const [i, each] of loads.entries()) {
    if (!isCurrent(each)) continue;
    if (typeof reported === 'string') each.channel.link.reported = reported;
    // the receiving member has cut the batch short before it came to this shard
    const isUntried = isCount(first) && i > taken.length;
    loadEnded(each, taken[i], spans, isUntried ? undefined : why || 'it has not taken the last batch');
    changed.push(each.channel);
  }
  // the shards that were not reached come first now, so that each gets its turn
  wake(member, [...changed.slice(taken.length), ...changed.slice(0, taken.length)]);
}

function loadEnded({ channel, first, count }: Load, taken: unknown, spans: unknown, why: string | undefined): void {
  const { member, target, log, link } = channel;
  link.underway -= 1;
  // the target has more than this relay has sent if the previous relay got further
  let confirmed = isCount(taken) ? Math.min(taken, log.last) : 0;
  if (isCount(taken) && count === 0) confirmed = compare(log, link, taken, areSpans(spans) ? spans : []);
  const hasMoved = confirmed > link.confirmed;
  if (hasMoved && link.failures > 0) traceOutbox(member, 'moving', target, log);
  if (hasMoved) Object.assign(link, { confirmed, failures: 0, why: undefined, since: member.host.runtime.now() });
  link.sent = Math.max(link.sent, link.confirmed);
  if (count === 0 ? !isCount(taken) : link.confirmed < first + count - 1) goBack(channel, hasMoved ? undefined : why);
}

/**
 * A node's requests to one group may be only `requestsMax` numbers apart. If that limit blocks a batch, the old
 * requests may be waiting for these very sends. Failing them breaks the deadlock.
 */
function clearWay({ host, group, replica }: LocalMember, target: string): void {
  const { core, requests } = host.incarnation;
  const lowest = [...(core?.asks.queues.get(target) ?? [])].find(({ expected }) => !expected)?.number ?? Infinity;
  if (isBacklogged(replica.systemState) && rangeOf(requests, target).next - lowest > requestsMax)
    tell(host, { kind: 'abandon', group: target, why: `too many calls wait ahead of the sends of '${group}'` });
}

/** Go-back-N: rewinds to the last confirmed send. If a reason is given, the retransmission backs off. */
function goBack({ member, replica, target, log, link, wake }: Channel, why: string | undefined): void {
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
    if (member.replica === replica) wake(member, [{ target, log }]);
  };
  runtime.after(backoff(pauseMillisMin, pauseMillisMax, link.failures++), resume, 'background');
}
