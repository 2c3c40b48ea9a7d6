/**
 * Requests: messages to a group from a node that is not a member.
 *
 * The node sends its message to one member, the contact. The contact multicasts the message in total order, uniform. If the contact fails
 * or leaves, the core sends the message to another member. The message takes effect once, however often the core sends it.
 */
import { doubled } from '../../../lib/backoff.js';
import { mayBeDone, type OpenRequests } from '../../../lib/state/asks.js';
import type { Effect, Wanted } from '../../../lib/events.js';
import type { NodeId } from '../../../lib/ids.js';
import { noHolderOf } from '../../../lib/shard-names.js';
import { isSharded } from '../../../lib/membership/group-modes.js';
import { guarded, internal, kindOf, kindProbe } from '../../storage/codec/internal.js';
import { ProbeQuestion } from '../../storage/codec/send-batch.js';
import type { Codec } from '../../storage/codec/own-codec.js';
import { codecName } from '../../storage/codec/values.js';
import type { MulticastOptions, Receipt } from '../types/multicasts.js';
import { GroupFull, InvalidOption, MulticastFailed, NotInDomain, RequestRefused, ShardLost } from '../errors/errors.js';
import { isOfClosedShard } from '../errors/closed-shards.js';
import { notDurable, OwnReceipt } from '../queues/own-receipt.js';
import { endRequest, openRequest, type Passage, type RequestEnd, type PendingRequest } from '../queues/requests.js';
import { guardOf, isInTarget, warnIfRepeated } from '../host/callbacks/calls.js';
import { tell, type Host } from '../host/host.js';
import type { ShardRoute } from '../host/node-parts/shard-route.js';
import { laneFor, sendAnew } from './lanes.js';
import { finished, renewedRequest } from './payload.js';
import { inSpan } from './sending.js';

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
  const spoken = settings?.codec;
  if (spoken !== undefined && spoken !== codec.name) {
    throw new InvalidOption(
      `'${group}' uses codec '${spoken}', not '${codec.name}': pass its codec to groupRef(system, '${group}', { codec })`,
    );
  }
  const encoded = codec.encode(key === undefined ? message : [key, message]);
  return finished(host, codec.name === codecName ? encoded : guarded(encoded), context);
}

/**
 * The error if the code on top of a keyed actor, such as objects, refuses this message. It is also logged, since the
 * sender may ignore its receipt.
 */
export function refusalOf({ host, group, key, route }: RequestTarget, message: unknown): Error | undefined {
  const refusal = key === undefined ? undefined : route?.checkMessage(message);
  if (refusal) host.notes.note('error', `refused ${group}`, `a message is not sent: ${refusal.message}`, { group });
  return refusal;
}

/**
 * Opens a request and returns its first number. A user's message to a shard goes to the group that holds it. The
 * library's probes and the batches of `ctx.send` go to the group that they name. Throws {@link NotInDomain},
 * {@link GroupFull}, {@link ShardLost}.
 */
export function sendRequest(
  outside: OutsideGroup,
  pending: PendingRequest,
  payload: Uint8Array,
  replies: Wanted,
  { timeout, renewal }: Pick<OutsideGroup, 'timeout' | 'renewal'> = outside,
): number {
  const { host, group, route } = outside;
  if (!host.life.isActive) {
    throw new NotInDomain(`system '${host.system.name}' has left its domain: '${group}' cannot be reached`);
  }
  const refusal = route?.refusal();
  if (refusal) throw refusal;
  const isOfUser = kindOf(payload) === 0;
  // `ctx.send` has its own flow control, and its batches must get past the users' requests that wait for them
  if (isOfUser) checkRoom(outside, payload.length);
  pending.route = route;
  if (route) route.begun += 1;
  const lane = isOfUser ? laneFor(host, group) : undefined;
  const holder = lane?.destination() ?? group;
  const number = openRequest(host.incarnation.requests, holder, pending);
  const until = host.runtime.now() + timeout;
  const needsVerdict = holder !== group;
  const event = { kind: 'request', group: holder, number, payload, replies, until, renewal, needsVerdict } as const;
  if (lane) lane.add(pending, event);
  else tell(host, event);
  // probes and the batches of `ctx.send` are not sent again in a later incarnation
  if (!isOfUser) return number;
  pending.codec = outside.codec.name;
  pending.event = event;
  if ((replies !== 0 || pending instanceof RequestReceipt) && isInTarget()) urge(outside, pending, urgeMillisMin);
  return number;
}

/**
 * Asks the contact to exempt a request from backpressure, by repeated probes, until the group has it. The function of a
 * send's target awaits the request, so holding it back could deadlock (rule M11).
 */
function urge(outside: OutsideGroup, pending: PendingRequest, pause: number): void {
  const { host, route } = outside;
  const poll = (): void => {
    if (pending.phase === 'over' || !pending.event || host.life.phase !== 'running' || route?.refusal()) return;
    const { passage } = pending;
    const event = passage ? passage.blocker() : pending.event;
    const { core, requests } = host.incarnation;
    const end = () => urge(outside, pending, doubled(pause, urgeMillisMax));
    // keeps polling if the shard may move, since the next group may hold the request back too
    if (!event || core?.asks.open.get(event.number)?.expected) return passage && end();
    const { group, number } = event;
    // in a burst, probes would take the room of the program's requests
    if (2 * requests.open.size > host.options.queueLengthMax && pause < urgeMillisMax) return end();
    const body = Uint8Array.of(ProbeQuestion.urgent, ...Buffer.from(String(number)));
    sendRequest({ ...outside, group }, { bytes: 0, end }, internal(kindProbe, body), 0);
  };
  host.runtime.after(pause, poll, 'background');
}

/** Hands a member's reply to its request. */
export function noteAnswer({ incarnation }: Host, { number, from, payload }: Effect & { kind: 'answer' }): void {
  const pending = incarnation.requests.open.get(number);
  if (!pending?.passage?.intercepts(payload)) pending?.answer?.(from, payload);
}

/**
 * Ends a request when the core reports its end. If it ended only because this incarnation of the node is over, and no member had received
 * it, the request stays open instead. {@link askAnew} then sends it in the next incarnation.
 */
export function noteEnded({ incarnation, options, life }: Host, ended: RequestEnd & { readonly number: number }): void {
  const pending = incarnation.requests.open.get(ended.number);
  if (pending?.passage?.outlives(ended)) return;
  const isUntold = ended.outcome === 'failed' && !ended.maybeDone;
  const isKept = isUntold && life.phase === 'running' && options.rejoin && pending?.event;
  if (!isKept) endRequest(incarnation.requests, ended.number, ended);
}

/**
 * Sends the open requests of the node's former incarnation again, in its new incarnation. Leaves out those that a
 * member may have received.
 */
export function askAnew(host: Host, former: Host['incarnation'], asks: OpenRequests | undefined): void {
  const { requests, id } = host.incarnation;
  for (const [old, pending] of former.requests.open) {
    const { event, codec } = pending;
    const asking = asks?.open.get(old);
    if (!event || (asking && mayBeDone(asking))) continue;
    former.requests.open.delete(old);
    const number = openRequest(requests, event.group, pending);
    pending.renumber?.(id, number);
    try {
      const payload = codec === codecName ? renewedRequest(host, event.payload, former.id) : event.payload;
      pending.event = { ...event, number, payload };
      sendAnew(host, pending, pending.event);
    } catch (error) {
      endRequest(requests, number, { outcome: 'failed', missing: [], maybeDone: false, why: String(error) });
    }
  }
}

/** An error text if this node knows that its domain has no such group; undefined if there is one, or if the node is still joining. */
export function noGroup({ host, group, route }: RequestTarget, passage?: Passage): string | undefined {
  const groups = host.domain.value?.groups;
  if (!groups || groups.has(route?.group ?? passage?.event.group ?? group)) return undefined;
  const ofShard = noHolderOf(group);
  if (ofShard !== undefined) return ofShard;
  const names = [...groups.keys()].slice(0, namedMax).join(', ');
  const more = groups.size > namedMax ? ` and ${groups.size - namedMax} more` : '';
  return `no group '${group}' in domain '${host.options.domain}'; there are: ${names || 'none'}${more}`;
}

/** The reason why a request failed. For one that timed out, this may be that the group does not exist. */
function whyNot(outside: OutsideGroup, { outcome, why, maybeDone }: RequestEnd, passage?: Passage): string {
  const late =
    outcome === 'timeout' ? (noGroup(outside, passage) ?? outside.route?.whyLate(outside.key, false)) : undefined;
  return outside.route?.failure(maybeDone)?.message ?? late ?? why;
}

/** Throws {@link InvalidOption} if the caller wants a barrier. Requests go in total order, uniform, and a barrier is stronger. */
export function checkOptions({ order }: MulticastOptions): void {
  if (order === 'barrier')
    throw new InvalidOption('a request from outside goes in total order: it cannot be a barrier');
}

/** `multicast` for a node that is not a member. Throws the same errors as that function. */
export function multicastFromOutside(outside: OutsideGroup, message: unknown, options: MulticastOptions): Receipt {
  warnIfRepeated(outside.group);
  return inSpan(outside, (span) => {
    checkOptions(options);
    const payload = payloadFor(outside, message, span?.context);
    const receipt = new RequestReceipt(outside, payload.length);
    const refusal = refusalOf(outside, message);
    if (refusal) receipt.fail({ errorOf: () => refusal });
    else receipt.number = sendRequest(outside, receipt, payload, 0);
    span?.sent(receipt.id);
    return receipt;
  });
}

/** `dispatch` for a node that is not a member. It returns nothing to its caller, so a failure goes to the log as an error. */
export function dispatchFromOutside(outside: OutsideGroup, message: unknown): void {
  if (refusalOf(outside, message)) return;
  warnIfRepeated(outside.group);
  inSpan(outside, (span) => {
    const payload = payloadFor(outside, message, span?.context);
    try {
      const number = sendRequest(outside, new Dispatched(outside, payload.length), payload, 0);
      span?.sent(`${outside.host.incarnation.id}:${number}`);
    } catch (error) {
      const isUnheld = error instanceof ShardLost || isOfClosedShard(error);
      if (!(error instanceof GroupFull || error instanceof NotInDomain || isUnheld)) throw error;
      lost(outside, (error as Error).message);
    }
  });
}

/** The request of a `dispatch`. */
class Dispatched implements PendingRequest {
  declare passage?: Passage;

  constructor(
    private readonly outside: OutsideGroup,
    readonly bytes: number,
  ) {}

  end(ended: RequestEnd): void {
    if (ended.outcome === 'ok') return;
    const why = whyNot(this.outside, ended, this.passage);
    lost(this.outside, `${why}; the message ${ended.maybeDone ? 'may have' : 'has not'} arrived`);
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

/** The receipt of a request. */
class RequestReceipt extends OwnReceipt implements PendingRequest {
  declare passage?: Passage;
  private isOnDisk = false;
  private letIn: Promise<void> | undefined;

  constructor(
    private readonly outside: OutsideGroup,
    readonly bytes: number,
  ) {
    const { host, group, route } = outside;
    super({ node: host.incarnation.id, group: route?.group ?? group, guard: guardOf(host) }, 0);
  }

  /** Always the same promise, so that a later access cannot reject after an earlier one has resolved. */
  override get accepted(): Promise<void> {
    return (this.letIn ??= super.accepted);
  }

  /** A durable group confirms a request only when it is on all disks. */
  override get durable(): Promise<void> {
    return this.delivered.then(() => {
      if (!this.isOnDisk) throw notDurable(this.outside.group);
    });
  }

  /** Follows `delivered`, so that a caller who handles this one leaves no rejection unhandled. */
  override get stable(): Promise<void> {
    return this.delivered.then(() => undefined);
  }

  renumber(node: NodeId, number: number): void {
    this.move({ ...this.issuer, node }, number);
  }

  end(ended: RequestEnd): void {
    const { outcome, maybeDone } = ended;
    const { host, group, route } = this.outside;
    if (outcome === 'ok') {
      const holder = this.passage?.event.group ?? group;
      this.isOnDisk = host.incarnation.core?.membership.ledger.groupRecords.has(holder) ?? false;
      this.settleAccepted();
      return this.settleDelivered(0);
    }
    const why = whyNot(this.outside, ended, this.passage);
    const error =
      route?.failure(maybeDone) ??
      (outcome === 'refused' ? new RequestRefused(group, why) : new MulticastFailed(this.id, maybeDone, why));
    // makes `accepted` reject too, if it is first read after this failure
    this.reached = 0;
    this.fail({ errorOf: () => error });
  }
}
