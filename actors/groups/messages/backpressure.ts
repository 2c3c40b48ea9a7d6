/**
 * Backpressure for `ctx.send`: holds back a group's callers while too many of its sends are unconfirmed, or too many of
 * a downstream group's (rule M11).
 *
 * A held call has no multicast number yet, so the library's own multicasts, timers and the sends of other groups
 * overtake it. That is why a cycle of groups cannot deadlock. Each caller has a queue, its *lane*, so its calls stay in
 * order.
 */
import { AsyncResource } from 'node:async_hooks';
import { backlogBytesHigh, backlogHigh } from '../../../lib/limits.js';
import { isSending, isSettled } from '../../../lib/member-phase.js';
import { Queue } from '../../../lib/queue.js';
import type { Order } from '../../../lib/membership/configuration.js';
import { copyOf } from '../../storage/codec/pool.js';
import { GroupFull, NotAMember } from '../errors/errors.js';
import { OwnReceipt, Failure } from '../queues/own-receipt.js';
import { markSent, queuedBytes, sentBefore } from '../queues/receipts.js';
import { applyingMember, isInTarget } from '../host/callbacks/calls.js';
import type { Gate, HeldCall } from '../host/member-parts/sending.js';
import { outboxSharesOf, isBacklogged, isSource } from '../host/replica/system-state.js';
import type { LocalMember } from '../host/local-member.js';
import { groupHolding, isFenced } from '../host/node-parts/shard-route.js';
import { renewedRequest } from './payload.js';
import { checkLength, checkReady, send } from './sending.js';

/** The caller that uses the member's own ref. */
export const ownCaller = '';

/**
 * A downstream group's report of congestion arrives late. So after one, windows are so many milliseconds apart, and
 * grow only by this factor.
 */
const paceMillis = 25;
const pacedGrowth = 1.2;

/** Callers without a timeout get an error if their queue makes no progress for this long, in milliseconds. */
const stallMillis = 60_000;

/** Why the group's callers have to wait; undefined if they need not. */
export function whyHeld(member: LocalMember): string | undefined {
  const { heldBy } = member.replica.composing;
  if (heldBy !== undefined) return `the sends of '${heldBy}', further down the chain, pile up`;
  return isCongested(member) ? 'its targets have not confirmed its sends' : undefined;
}

/** True if the group has so many unconfirmed sends that its callers, and those of upstream groups, have to wait. */
export function isCongested({ replica, host }: LocalMember): boolean {
  const { systemState, failed } = replica;
  if (!systemState || !isBacklogged(systemState)) return false;
  const shares = outboxSharesOf(systemState);
  let [count, bytes] = [0, 0];
  for (const [target, logs] of systemState.outboxes) {
    // a target that does not exist yet causes no backpressure until a message fails, since the callers may be about to
    // spawn it
    if (
      logs[0]?.confirmed === 0 &&
      !host.domain.value?.groups.has(groupHolding(host, target) ?? target) &&
      !failed?.messages.size
    )
      continue;
    for (const log of logs) [count, bytes] = [count + log.count, bytes + log.weight];
    if (count >= backlogHigh * shares || bytes >= backlogBytesHigh * shares) return true;
  }
  return false;
}

/**
 * True if a new call has to wait. That includes the rest of a large burst, since a multicast cannot be held back once
 * it is queued.
 */
export function mustWait(member: LocalMember): boolean {
  const { replica, multicasts, sending } = member;
  const { gate } = sending;
  if (!gate && !isSource(replica.systemState)) return false;
  const isBusy = gate !== undefined || queuedBytes(multicasts) >= backlogBytesHigh || whyHeld(member) !== undefined;
  return isBusy && applyingMember() !== member && !isInTarget();
}

/** True if a read or flush has to wait for the held calls of its process. */
export function isBehindHeld(member: LocalMember): boolean {
  return ownHeld(member) > 0 && !isInTarget();
}

/** Puts a call behind those of its caller. */
export function hold(member: LocalMember, caller: string, call: HeldCall): void {
  const { multicasts } = member;
  const gate: Gate = (member.sending.gate ??= {
    lanes: new Map(),
    ownBytes: 0,
    admitted: 0,
    window: 1,
    multicasts,
    mark: markSent(multicasts),
  });
  if (member.replica.composing.heldBy !== undefined) gate.pace ??= 'ready';
  const lane = gate.lanes.get(caller) ?? new Queue();
  lane.push(call);
  gate.lanes.set(caller, lane);
  if (caller === ownCaller) gate.ownBytes += call.bytes;
  if (call.expire && !gate.isWatched) watchStall(member, gate);
}

/**
 * Ends the callers' wait with an error if no held call leaves for a long time. A target may wait for a held caller in a
 * deadlock that the library cannot see, such as through another actor.
 */
function watchStall(member: LocalMember, gate: Gate): void {
  const lane = gate.lanes.get(ownCaller);
  gate.isWatched = lane !== undefined;
  if (!lane) return;
  const { admitted } = gate;
  const poll = (): void => {
    if (member.sending.gate !== gate) return;
    if (gate.admitted === admitted) {
      const error = new GroupFull(member.group, lane.length, gate.ownBytes);
      error.message = `'${member.group}' has held its callers back for ${stallMillis} ms: ${whyHeld(member) ?? 'it cannot send'}; see explain(ref)`;
      for (const call of lane) call.expire?.(error);
    }
    watchStall(member, gate);
  };
  member.host.runtime.after(stallMillis, poll, 'background');
}

/** Releases a client's held requests up to this number, because the function of a send's target awaits that request. */
export function admitUrgent(member: LocalMember, client: string, number: number): void {
  const { gate } = member.sending;
  const lane = gate?.lanes.get(client);
  if (!gate || !lane || !canAdmit(member)) return;
  while (lane.length > 0 && (lane.first?.number ?? 0) <= number) if (!runFirst(gate, client, lane)) break;
  if (lane.length === 0) gate.lanes.delete(client);
}

/** Holds a copy of a message of the member's own caller. Throws as {@link send} does. */
export function holdMessage(
  member: LocalMember,
  message: unknown,
  { order, isDispatch, expire }: { readonly order: Order } & Pick<HeldCall, 'isDispatch' | 'expire'>,
  go: (copy: unknown) => void,
  fail: HeldCall['fail'],
): void {
  const { codec, multicasts, host, sending } = member;
  const { gate } = sending;
  checkReady(member, order, isDispatch);
  const bytes = copyOf(codec.encode(message));
  checkLength(member, bytes);
  const count = multicasts.last - multicasts.accepted + ownHeld(member);
  const queued = queuedBytes(multicasts) + (gate?.ownBytes ?? 0);
  if (count >= member.props.queueLengthMax || (queued > 0 && queued + bytes.length > host.options.queueBytesMax))
    throw new GroupFull(member.group, count, queued);
  const node = host.incarnation.id;
  const renewed = () => (member.replica.structures ? renewedRequest(host, bytes, node) : bytes);
  const run = () => go(codec.decode(renewed()));
  // the message stays in its caller's trace
  const inTrace = host.observers.tracing ? AsyncResource.bind(run) : run;
  hold(member, ownCaller, { bytes: bytes.length, run: inTrace, fail, isDispatch, expire });
}

/** `multicast` for a caller that has to wait. Until it is sent, its receipt has a number that no multicast reaches. */
export function holdMulticast(member: LocalMember, message: unknown, order: Order, uniform: boolean): OwnReceipt {
  const receipt = new OwnReceipt(member.multicasts, --provisionalNumber);
  const go = (copy: unknown): void => {
    receipt.move(member.multicasts, send(member, copy, order, uniform));
    member.multicasts.receipts.add(receipt.number, receipt);
  };
  const expire = (error: Error) => receipt.fail(new Failure(true, error.message));
  holdMessage(member, message, { order, expire }, go, (error) => receipt.fail(new Failure(false, error.message)));
  return receipt;
}

let provisionalNumber = Number.MAX_SAFE_INTEGER;

/** The number of held calls through the member's own ref. */
export function ownHeld({ sending }: LocalMember): number {
  return sending.gate?.lanes.get(ownCaller)?.length ?? 0;
}

/**
 * Lets held calls go, from each caller in turn. Called after each batch. Nobody knows what a call will send, so this
 * is a slow start: the window grows each time the member has applied the last one without a backlog.
 */
export function admitHeld(member: LocalMember, gate: Gate): void {
  if (!canAdmit(member)) return;
  if (isFenced(member)) return returnRequests(member);
  if (member.replica.composing.heldBy !== undefined) gate.pace ??= 'ready';
  if (whyHeld(member) !== undefined) return void (gate.window = 1);
  const { multicasts } = member;
  if (gate.pace === 'pausing' || (gate.multicasts === multicasts && !sentBefore(multicasts, gate.mark))) return;
  const end = multicasts.last + gate.window;
  for (const [caller, lane] of gate.lanes) {
    if (multicasts.last >= end || queuedBytes(multicasts) >= backlogBytesHigh || !runFirst(gate, caller, lane)) break;
    // moves the lane to the end, where this loop meets it again
    gate.lanes.delete(caller);
    if (lane.length > 0) gate.lanes.set(caller, lane);
  }
  const window = Math.min((gate.pace ? pacedGrowth : 2) * gate.window, member.props.queueLengthMax);
  Object.assign(gate, { multicasts, mark: markSent(multicasts), window });
  if (gate.lanes.size === 0) member.sending.gate = undefined;
  else if (gate.pace) pause(member, gate);
}

/** False while a held call would fail for a temporary reason. */
function canAdmit(member: LocalMember): boolean {
  return isSettled(member) && isSending(member) && member.host.incarnation.core?.quorate !== false;
}

function pause(member: LocalMember, gate: Gate): void {
  gate.pace = 'pausing';
  member.host.runtime.after(paceMillis, () => {
    gate.pace = 'ready';
    // an empty batch is enough: its end calls `admitHeld`, and also answers the reads that were held
    if (member.batch.becomeRunnable()) member.host.loop.enqueue(member);
  });
}

/** Sends the first call of a lane. False if it stays there, because the queue of multicasts is full. */
function runFirst(gate: Gate, caller: string, lane: Queue<HeldCall>): boolean {
  const call = lane.first;
  try {
    call?.run();
  } catch (error) {
    if (error instanceof GroupFull) return false;
    call?.fail(error as Error);
  }
  lane.shift();
  if (caller !== ownCaller) return true;
  gate.ownBytes -= call?.bytes ?? 0;
  gate.admitted += 1;
  return true;
}

/** Gives the held requests back to their clients, which ask another member. */
export function returnRequests(member: LocalMember): void {
  const error = new NotAMember(member.group, 'it cannot pass requests on now');
  for (const [caller, lane] of member.sending.gate?.lanes ?? []) {
    if (caller === ownCaller) continue;
    for (const call of lane) call.fail(error);
    member.sending.gate?.lanes.delete(caller);
  }
  if (member.sending.gate?.lanes.size === 0) member.sending.gate = undefined;
}

/**
 * Called before a member leaves or ends. Sends its own held calls. If unconfirmed sends are lost with this member, it
 * sends only dispatches: the other calls fail, since their success would promise that their sends arrive.
 */
export function endHolding(member: LocalMember, maySend: boolean): void {
  returnRequests(member);
  const { isDurable, replica, group, sending } = member;
  const { gate } = sending;
  const lane = gate?.lanes.get(ownCaller);
  if (!gate || !lane) return;
  sending.gate = undefined;
  const losesSends = !isDurable && replica.view?.members.length === 1 && whyHeld(member) !== undefined;
  const error = new NotAMember(group, 'it has left while a slow target held the call back');
  while (maySend && lane.length > 0) {
    if (losesSends && !lane.first?.isDispatch) lane.shift()?.fail(error);
    else if (!runFirst(gate, ownCaller, lane)) break;
  }
  for (const call of lane) call.fail(error);
}
