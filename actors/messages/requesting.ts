/**
 * Requests: messages to a group from a node that is not a member.
 *
 * The node sends its message to one member, the contact. The contact multicasts the message in total order, uniform. If the contact fails
 * or leaves, the core sends the message to another member. The message takes effect once, however often the core sends it.
 */
import { inspect } from 'node:util';
import type { OpenRequests } from '../../lib/state/asks.js';
import type { Wanted } from '../../lib/events.js';
import type { NodeId } from '../../lib/ids.js';
import { parseShardGroup } from '../../lib/shard-names.js';
import { guard, isInTarget, warnIfRepeated } from '../host/callbacks/calls.js';
import { deferred, type Deferred } from '../queues/deferred.js';
import {
  GroupFull,
  InvalidOption,
  MessageTooLarge,
  MulticastFailed,
  NotEncodable,
  NotInDomain,
  RequestRefused,
  ShardLost,
} from '../types/errors.js';
import { tell, type Host, type SendSpan } from '../host/host.js';
import type { ShardRoute } from '../host/shard-route.js';
import { guarded, internal, kindOf, kindProbe } from '../codec/internal.js';
import { ProbeQuestion } from '../codec/send-batch.js';
import { renewedRequest } from './payload.js';
import { printedReceipt, notDurable } from '../queues/own-receipt.js';
import {
  endRequest,
  openRequest,
  type RequestEnd,
  type PendingRequest,
  type RequestEvent,
} from '../queues/requests.js';
import { contextIfFits } from '../codec/trace-context.js';
import type { Codec } from '../types/props.js';
import type { MulticastOptions, Receipt } from '../types/multicasts.js';
import { codecName } from '../codec/values.js';
import { codecOf, isSharded } from '../../lib/wire/capabilities.js';

/** The greatest number of groups that an error message names. */
const namedMax = 10;
/** The first and the longest pause of {@link urge}, in milliseconds. */
const urgeMillisMin = 20;
const urgeMillisMax = 1000;

/** A group and its codec, as a node of this process addresses it. */
export interface RequestTarget {
  readonly host: Host;
  readonly group: string;
  readonly codec: Codec;
  /** Set for a keyed actor. */
  readonly key?: string | undefined;
  /** Set if the group is a shard of sharded actors that this node has spawned. */
  readonly route?: ShardRoute | undefined;
}

/** The group behind a ref that is not a member's. */
export interface OutsideGroup extends RequestTarget {
  /** How long `dispatch` and `multicast` try to deliver a message, in milliseconds. */
  readonly timeout: number;
  /** How long they try after a process of this machine has stalled; undefined if the user has set the timeout. */
  readonly renewal: number | undefined;
}

/** Checks that there is room for one more open request of this many bytes. Throws {@link GroupFull}. */
export function checkRoom({ host, group }: RequestTarget, bytes: number): void {
  const { options, incarnation } = host;
  const { open, bytes: waiting } = incarnation.requests;
  if (open.size >= options.queueLengthMax || (waiting > 0 && waiting + bytes > options.queueBytesMax)) {
    throw new GroupFull(group, open.size, waiting, 'requests');
  }
}

/**
 * Encodes a message for a request. If `context` is given, the message becomes part of that trace.
 *
 * The domain's configuration names the codec that the group uses. Throws {@link InvalidOption} if the caller's codec is another one.
 * Also throws {@link MessageTooLarge}, {@link NotEncodable}, and whatever the codec throws.
 */
export function payloadFor(target: RequestTarget, message: unknown, context?: Uint8Array): Uint8Array {
  const { host, group, codec, key } = target;
  const settings = host.domain.value?.groups.get(group)?.settings;
  if (settings && isSharded(settings))
    throw new InvalidOption(`the name '${group}' is in use with shards: open it in that way here too, and give a key`);
  const spoken = settings && codecOf(settings);
  if (spoken !== undefined && spoken !== codec.name) {
    throw new InvalidOption(
      `'${group}' uses codec '${spoken}', not '${codec.name}': pass its codec to groupRef(system, '${group}', { codec })`,
    );
  }
  const encoded = codec.encode(key === undefined ? message : [key, message]);
  const payload = codec.name === codecName ? encoded : guarded(encoded);
  const { messageBytesMax } = host.options;
  if (payload.length > messageBytesMax) throw new MessageTooLarge(payload.length, messageBytesMax);
  if (payload.length === 0) throw new NotEncodable('message', 'the codec gave no bytes');
  return context === undefined ? payload : contextIfFits(context, payload, messageBytesMax);
}

/** Hands a request to the core and returns its number. Throws {@link NotInDomain}, {@link GroupFull}, {@link ShardLost}. */
export function sendRequest(
  outside: OutsideGroup,
  pending: PendingRequest,
  payload: Uint8Array,
  replies: Wanted,
  { timeout, renewal }: Pick<OutsideGroup, 'timeout' | 'renewal'>,
): number {
  const { host, group, route } = outside;
  if (host.phase !== 'opening' && host.phase !== 'running') {
    throw new NotInDomain(`system '${host.system.name}' has left its domain: '${group}' cannot be reached`);
  }
  const refusal = route?.refusal();
  if (refusal) throw refusal;
  // a relay has its own window, and must get past the requests that wait for its sends
  if (kindOf(payload) === 0) checkRoom(outside, payload.length);
  pending.route = route;
  if (route) route.begun += 1;
  const number = openRequest(host.incarnation.requests, group, pending);
  pending.codec = outside.codec.name;
  pending.event = { kind: 'request', group, number, payload, replies, until: host.runtime.now() + timeout, renewal };
  tell(host, pending.event);
  const isAwaited = replies !== 0 || pending instanceof RequestReceipt;
  if (isAwaited && kindOf(payload) === 0 && isInTarget()) urge(outside, pending, urgeMillisMin);
  return number;
}

/** Tells the contact not to hold a request back, by probes that name it, until the group has it (rule M11). */
function urge(outside: OutsideGroup, pending: PendingRequest, pause: number): void {
  const { host, route } = outside;
  const poll = (): void => {
    if (pending.phase === 'over' || !pending.event || host.phase !== 'running' || route?.refusal()) return;
    const { number } = pending.event;
    const { core, requests } = host.incarnation;
    if (core?.asks.open.get(number)?.expected) return;
    const end = () => urge(outside, pending, Math.min(2 * pause, urgeMillisMax));
    // in a burst, probes would take the room of the program's requests
    if (2 * requests.open.size > host.options.queueLengthMax && pause < urgeMillisMax) return end();
    const probe: PendingRequest = { bytes: 0, phase: 'waiting', end };
    const body = Uint8Array.of(ProbeQuestion.urgent, ...Buffer.from(String(number)));
    sendRequest(outside, probe, internal(kindProbe, body), 0, outside);
    // the number holds in this incarnation only
    probe.event = undefined;
  };
  host.runtime.after(pause, poll, 'background');
}

/**
 * Ends a request when the core reports its end. If it ended only because this incarnation of the node is over, and no member had received
 * it, the request stays open instead. {@link askAnew} then sends it in the next incarnation.
 */
export function noteEnded(
  { incarnation, phase, options }: Host,
  ended: RequestEnd & { readonly number: number },
): void {
  const isUntold = ended.outcome === 'failed' && !ended.maybeDone;
  const isKept =
    isUntold && phase === 'running' && options.rejoin && incarnation.requests.open.get(ended.number)?.event;
  if (!isKept) endRequest(incarnation.requests, ended.number, ended);
}

/**
 * Sends the open requests of the node's former incarnation again, in its new incarnation. Leaves out those that a
 * member may have received.
 */
export function askAnew(host: Host, former: Host['incarnation'], asks: OpenRequests | undefined): void {
  const { open } = former.requests;
  for (const [number, pending] of open) {
    const asking = asks?.open.get(number);
    const isOut = asking && (asking.contact !== null || asking.mayBeIn || asking.expected !== null);
    if (pending.event === undefined || isOut) continue;
    open.delete(number);
    askAgain(host, former.id, pending, pending.event);
  }
}

function askAgain(host: Host, former: NodeId, pending: PendingRequest, event: RequestEvent): void {
  const { requests, id } = host.incarnation;
  pending.phase = 'waiting';
  const number = openRequest(requests, event.group, pending);
  pending.move?.(id, number);
  try {
    const payload = pending.codec === codecName ? renewedRequest(host, event.payload, former) : event.payload;
    pending.event = { ...event, number, payload };
    host.inbox.push(pending.event);
  } catch (error) {
    endRequest(requests, number, { outcome: 'failed', missing: [], maybeDone: false, why: String(error) });
  }
}

/** An error text if this node knows that its domain has no such group; undefined if there is one, or if the node is still joining. */
export function noGroup({ host, group }: RequestTarget): string | undefined {
  const groups = host.domain.value?.groups;
  if (!groups || groups.has(group)) return undefined;
  const parts = parseShardGroup(group);
  if (parts)
    return `no process holds shard ${parts.shard} of '${parts.name}': start one that spawns them with shards: ${parts.shards}, without replica: false`;
  const names = [...groups.keys()].slice(0, namedMax).join(', ');
  const more = groups.size > namedMax ? ` and ${groups.size - namedMax} more` : '';
  return `no group '${group}' in domain '${host.options.domain}'; there are: ${names || 'none'}${more}`;
}

/** The reason why a request failed. For one that timed out, this may be that the group does not exist. */
function whyNot(outside: OutsideGroup, { outcome, why, maybeDone }: RequestEnd): string {
  const late = outcome === 'timeout' ? (noGroup(outside) ?? outside.route?.whyLate(outside.key, false)) : undefined;
  return outside.route?.failure(maybeDone)?.message ?? late ?? why;
}

/** Throws {@link InvalidOption} if the caller wants a barrier. Requests go in total order, uniform, and a barrier is stronger. */
export function checkOptions({ order }: MulticastOptions): void {
  if (order === 'barrier')
    throw new InvalidOption('a request from outside goes in total order: it cannot be a barrier');
}

/** `multicast` for a node that is not a member. Throws the same errors as that function. */
export function multicastFromOutside(outside: OutsideGroup, message: unknown, options: MulticastOptions): Receipt {
  return inSpan(outside, (span) => {
    checkOptions(options);
    const payload = payloadFor(outside, message, span?.context);
    const receipt = new RequestReceipt(outside, payload.length);
    receipt.number = sendRequest(outside, receipt, payload, 0, outside);
    span?.sent(receipt.id);
    return receipt;
  });
}

/** Calls `send`, in a trace span of its own if the caller is in a trace. */
function inSpan<Result>({ host, group }: OutsideGroup, send: (span: SendSpan | undefined) => Result): Result {
  warnIfRepeated(group);
  const span = host.tracing?.begin(group, 'send');
  try {
    const result = send(span);
    span?.end();
    return result;
  } catch (error) {
    span?.end(error);
    throw error;
  }
}

/** `dispatch` for a node that is not a member. It returns nothing to its caller, so a failure goes to the log as an error. */
export function dispatchFromOutside(outside: OutsideGroup, message: unknown): void {
  inSpan(outside, (span) => dispatchIn(outside, message, span));
}

function dispatchIn(outside: OutsideGroup, message: unknown, span: SendSpan | undefined): void {
  const payload = payloadFor(outside, message, span?.context);
  const pending: PendingRequest = {
    bytes: payload.length,
    phase: 'waiting',
    end: (ended) => {
      const { outcome, maybeDone } = ended;
      if (outcome !== 'ok')
        lost(outside, `${whyNot(outside, ended)}; the message ${maybeDone ? 'may have' : 'has not'} arrived`);
    },
  };
  try {
    const number = sendRequest(outside, pending, payload, 0, outside);
    span?.sent(`${outside.host.incarnation.id}:${number}`);
  } catch (error) {
    if (!(error instanceof GroupFull || error instanceof NotInDomain || error instanceof ShardLost)) throw error;
    lost(outside, error.message);
  }
}

/**
 * Counts a failed `dispatch`. Logs only the first, second, fourth, eighth and so on, so that a program that sends a lot does not flood its
 * log.
 */
function lost({ host, group }: OutsideGroup, why: string): void {
  const { requests } = host.incarnation;
  requests.lost += 1;
  if ((requests.lost & (requests.lost - 1)) !== 0) return;
  host.log.error(`dispatch to '${group}' failed, ${requests.lost} so far: ${why}`, { group });
}

/** The receipt of a request. It creates each promise when the user first reads it. */
class RequestReceipt implements Receipt, PendingRequest {
  phase: PendingRequest['phase'] = 'waiting';
  number = 0;
  private node: string;
  private isOnDisk = false;
  private failure: Error | undefined = undefined;
  private letIn: Deferred<void> | undefined = undefined;
  private done: Deferred<number> | undefined = undefined;

  constructor(
    private readonly outside: OutsideGroup,
    readonly bytes: number,
  ) {
    this.node = outside.host.incarnation.id;
  }

  [inspect.custom](): string {
    return printedReceipt(this);
  }

  get id(): string {
    return `${this.node}:${this.number}`;
  }

  get accepted(): Promise<void> {
    this.letIn ??= deferred();
    if (this.failure) this.letIn.reject(this.failure);
    else if (this.phase !== 'waiting') this.letIn.resolve();
    return this.letIn.promise;
  }

  get delivered(): Promise<number> {
    if (!this.done) {
      const asked = (this.done = deferred<number>());
      const { host, group } = this.outside;
      const refused = guard(host, group, 'the delivery', (error) => {
        // a later call from outside the group's function gets a new promise
        if (this.done === asked) this.done = undefined;
        asked.reject(error);
      });
      if (refused) {
        this.done = undefined;
        return Promise.reject(refused);
      }
    }
    if (this.failure) this.done.reject(this.failure);
    else if (this.phase === 'over') this.done.resolve(0);
    return this.done.promise;
  }

  get stable(): Promise<void> {
    return this.delivered.then(() => undefined);
  }

  /** A durable group confirms a request only when it is on all disks. */
  get durable(): Promise<void> {
    const { group } = this.outside;
    return this.delivered.then(() => {
      if (!this.isOnDisk) throw notDurable(group);
    });
  }

  move(node: NodeId, number: number): void {
    this.node = node;
    this.number = number;
  }

  begin(): void {
    this.letIn?.resolve();
  }

  end(ended: RequestEnd): void {
    const { outcome, maybeDone } = ended;
    const { host, group, route } = this.outside;
    this.isOnDisk = host.incarnation.core?.membership.ledger.groupRecords.has(group) ?? false;
    if (outcome !== 'ok') {
      const why = whyNot(this.outside, ended);
      this.failure =
        route?.failure(maybeDone) ??
        (outcome === 'refused' ? new RequestRefused(group, why) : new MulticastFailed(this.id, maybeDone, why));
    }
    if (this.failure) {
      this.letIn?.reject(this.failure);
      this.done?.reject(this.failure);
    } else this.done?.resolve(0);
  }
}
