/**
 * Holds back a group's outside callers while its sends pile up, here or further down a chain (rule M11).
 *
 * A held call has no multicast number yet, so markers, timers and the sends of other groups pass it. That is why a
 * cycle cannot wait for itself. Each caller's calls stay in their order.
 */
import { AsyncResource } from 'node:async_hooks';
import { backlogBytesHigh, backlogHigh } from '../../lib/limits.js';
import { isSending, isSettled } from '../../lib/member/phase.js';
import { Queue } from '../../lib/queue.js';
import { copyOf } from '../codec/pool.js';
import { applyingMember } from '../host/calls.js';
import type { Gate, HeldCall } from '../host/effect-state.js';
import { isBacklogged, isSource } from '../host/hidden-state.js';
import type { LocalMember } from '../host/host.js';
import { isShut } from '../host/shard-route.js';
import { OwnReceipt, Failure } from '../queues/own-receipt.js';
import { markSent, queuedBytes, sentBefore } from '../queues/receipts.js';
import { GroupFull, NotAMember } from '../types/errors.js';
import type { Order } from '../../lib/membership/configuration.js';
import { renewedRequest } from './payload.js';
import { checkLength, checkReady, send } from './sending.js';

/** The caller that uses the member's own ref. */
export const ownCaller = '';

/** A report from down a chain takes time. After one, windows are so many milliseconds apart, and grow by this factor. */
const paceMillis = 25;
const pacedGrowth = 1.2;

/** Why the group's callers have to wait; undefined if they need not. */
export function whyHeld({ membership: { hidden, failed, heldBy }, host }: LocalMember): string | undefined {
  if (heldBy !== undefined) return `the sends of '${heldBy}', further down the chain, pile up`;
  if (!hidden || !isBacklogged(hidden)) return undefined;
  let [count, bytes] = [0, 0];
  for (const [target, logs] of hidden.outboxes) {
    // the callers may be the ones who spawn the target later, so they go on until a message fails
    if (logs[0]?.confirmed === 0 && !host.domain.value?.groups.has(target) && !failed?.messages.size) continue;
    for (const log of logs) [count, bytes] = [count + log.count, bytes + log.weight];
    if (count >= backlogHigh || bytes >= backlogBytesHigh) return 'its targets have not confirmed its sends';
  }
  return undefined;
}

/** True if a new call has to wait. So has the rest of a large burst: the queue of multicasts could not stop it. */
export function mustWait(member: LocalMember): boolean {
  const { gate, membership, outbox } = member;
  if (!gate && !isSource(membership.hidden)) return false;
  const isBusy = gate !== undefined || queuedBytes(outbox) >= backlogBytesHigh || whyHeld(member) !== undefined;
  return isBusy && applyingMember() !== member;
}

/** Puts a call behind those of its caller. */
export function hold(member: LocalMember, caller: string, call: HeldCall): void {
  const { outbox } = member;
  const gate: Gate = (member.gate ??= { lanes: new Map(), ownBytes: 0, window: 1, outbox, mark: markSent(outbox) });
  if (member.membership.heldBy !== undefined) gate.pace ??= 'ready';
  const lane = gate.lanes.get(caller) ?? new Queue();
  lane.push(call);
  gate.lanes.set(caller, lane);
  if (caller === ownCaller) gate.ownBytes += call.bytes;
}

/** Holds a copy of a message of the member's own caller. Throws as {@link send} does. */
export function holdMessage(
  member: LocalMember,
  message: unknown,
  { order, isDispatch }: { readonly order: Order; readonly isDispatch?: boolean },
  go: (copy: unknown) => void,
  fail: HeldCall['fail'],
): void {
  const { codec, outbox, gate, host } = member;
  checkReady(member, order, isDispatch);
  const bytes = copyOf(codec.encode(message));
  checkLength(member, bytes);
  const count = outbox.last - outbox.accepted + ownHeld(member);
  const queued = queuedBytes(outbox) + (gate?.ownBytes ?? 0);
  if (count >= member.queueLengthMax || (queued > 0 && queued + bytes.length > host.options.queueBytesMax))
    throw new GroupFull(member.group, count, queued);
  const node = host.incarnation.id;
  const renewed = () => (member.membership.structures ? renewedRequest(host, bytes, node) : bytes);
  const run = () => go(codec.decode(renewed()));
  // the message stays in its caller's trace
  hold(member, ownCaller, { bytes: bytes.length, run: host.tracing ? AsyncResource.bind(run) : run, fail });
}

/** `multicast` for a caller that has to wait. Until it is sent, its receipt has a number that no multicast reaches. */
export function holdMulticast(member: LocalMember, message: unknown, order: Order, uniform: boolean): OwnReceipt {
  const receipt = new OwnReceipt(member.outbox, --provisionalNumber);
  const go = (copy: unknown): void => {
    receipt.move(member.outbox, send(member, copy, order, uniform));
    member.outbox.receipts.add(receipt.number, receipt);
  };
  holdMessage(member, message, { order }, go, (error) => receipt.fail(new Failure(false, error.message)));
  return receipt;
}

let provisionalNumber = Number.MAX_SAFE_INTEGER;

/** The number of held calls through the member's own ref. */
export function ownHeld({ gate }: LocalMember): number {
  return gate?.lanes.get(ownCaller)?.length ?? 0;
}

/**
 * Lets held calls go, from each caller in turn. Called after each batch. Nobody knows what a call will send, so this
 * is a slow start: the window grows each time the member has applied the last one without a backlog.
 */
export function admitHeld(member: LocalMember, gate: Gate): void {
  if (!isSettled(member) || !isSending(member) || member.host.incarnation.core?.quorate === false) return;
  if (isShut(member)) return returnRequests(member);
  if (member.membership.heldBy !== undefined) gate.pace ??= 'ready';
  if (whyHeld(member) !== undefined) return void (gate.window = 1);
  const { outbox } = member;
  if (gate.pace === 'pausing' || (gate.outbox === outbox && !sentBefore(outbox, gate.mark))) return;
  const end = outbox.last + gate.window;
  for (const [caller, lane] of gate.lanes) {
    if (outbox.last >= end || queuedBytes(outbox) >= backlogBytesHigh || !runFirst(gate, caller, lane)) break;
    // moves the lane to the end, where this loop meets it again
    gate.lanes.delete(caller);
    if (lane.length > 0) gate.lanes.set(caller, lane);
  }
  const window = Math.min((gate.pace ? pacedGrowth : 2) * gate.window, member.queueLengthMax);
  Object.assign(gate, { outbox, mark: markSent(outbox), window });
  if (gate.lanes.size === 0) member.gate = undefined;
  else if (gate.pace) pause(member, gate);
}

function pause(member: LocalMember, gate: Gate): void {
  gate.pace = 'pausing';
  member.host.runtime.after(paceMillis, () => {
    gate.pace = 'ready';
    // the end of a batch goes on, and also answers the reads that were held
    if (member.batch !== 'none') return;
    member.batch = 'runnable';
    member.host.loop.enqueue(member);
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
  if (caller === ownCaller) gate.ownBytes -= call?.bytes ?? 0;
  return true;
}

/** Gives the held requests back to their clients, which ask another member. */
export function returnRequests(member: LocalMember): void {
  const error = new NotAMember(member.group, 'it cannot pass requests on now');
  for (const [caller, lane] of member.gate?.lanes ?? []) {
    if (caller === ownCaller) continue;
    for (const call of lane) call.fail(error);
    member.gate?.lanes.delete(caller);
  }
  if (member.gate?.lanes.size === 0) member.gate = undefined;
}

/** Called before a member leaves or ends. Its own held calls go out if the group's state outlives it, and else fail. */
export function endHolding(member: LocalMember, maySend: boolean): void {
  returnRequests(member);
  const { gate, isDurable, membership, group } = member;
  const lane = gate?.lanes.get(ownCaller);
  if (!gate || !lane) return;
  member.gate = undefined;
  if (maySend && (isDurable || membership.view?.members.length !== 1))
    while (lane.length > 0) if (!runFirst(gate, ownCaller, lane)) break;
  const error = new NotAMember(group, 'it has left while a slow target held the call back');
  for (const call of lane) call.fail(error);
}
