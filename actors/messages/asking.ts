/**
 * `ask`: sends a question to a group and collects the members' replies, as a promise and as a stream.
 *
 * The core decides which members to wait for, and how long. It reports each reply, and then once the end.
 */
import { Observable, Subject, type Subscriber } from 'rxjs';
import { assertNever } from '../../lib/assert.js';
import type { Wanted } from '../../lib/events.js';
import { nameOf, type NodeId } from '../../lib/ids.js';
import { isSending } from '../../lib/member/phase.js';
import type { Order } from '../../lib/membership/configuration.js';
import { guard } from '../host/callbacks/calls.js';
import { seemsMute } from '../../lib/requests/answers.js';
import { AskFailed, AskTimedOut, cannotReply, InvalidOption, notYet, RequestRefused } from '../types/errors.js';
import { memberOf } from '../host/registry.js';
import type { Host, LocalMember, SendSpan } from '../host/host.js';
import { checkKeys } from '../host/options/options.js';
import { holdMessage, mustWait, whyHeld } from './backpressure.js';
import { memberMaker, outsideOf } from './references.js';
import { readReply } from './replies.js';
import {
  checkOptions,
  checkRoom,
  noGroup,
  payloadFor,
  sendRequest,
  type OutsideGroup,
  type RequestTarget,
} from './requesting.js';
import { endRequest, openRequest, type RequestEnd, type PendingRequest } from '../queues/requests.js';
import type { Timer } from '../host/runtime/runtime.js';
import { commit } from './sending.js';
import type { AskOptions, Asked, Replies, Reply, Unanswered } from '../types/questions.js';
import type { GroupRef } from '../types/group-ref.js';
import type { Member as ViewMember } from '../types/views.js';
import { entryOf } from '../../lib/lists.js';

/** How long an `ask` waits if its caller does not say, in milliseconds. */
const timeoutDefault = 5000;
/** The longest delay of a timer in Node.js, in milliseconds. */
const timeoutMax = 2 ** 31 - 1;

/**
 * Sends a message to the group and waits for the replies of its members. Through a member's ref, that member multicasts the message.
 * Through {@link groupRef}, the message goes to the group as a request from outside.
 *
 * The promise resolves with the replies as soon as there are as many as `options.replies` wants. It also resolves with fewer, but at least
 * one, if no other member can reply any more. The list `missing` then says which members did not reply, and why. `ask` does not wait for a
 * member that leaves or fails. If a member's function threw, or its reply cannot be sent, the member counts as one that has replied, but
 * stands in `missing`.
 *
 * The promise rejects with:
 * - {@link AskTimedOut} when the time is up, or after a second if no member's function takes a context to reply with.
 * - {@link AskFailed} if no member that could reply did so, or if this node cannot wait any longer.
 * - {@link RequestRefused} if the group's `accept` refuses the message.
 * - {@link WouldDeadlock} inside the group's own function, which would wait for itself.
 * - The errors that `multicast` throws. In that case nothing was sent.
 *
 * @example
 * ```ts
 * const replies = await ask(stock, { sku: 'tea', n: 0 }, { replies: 'majority', timeout: 1000 });
 * for (const { member, value } of replies) console.log(member.name, value);
 * for (const { member, why } of replies.missing) console.log(member.name, why);
 * ```
 */
export function ask<Answer = unknown, Msg = AnyMessage>(
  ref: GroupRef<Msg, unknown, Answer>,
  message: NoInfer<Msg>,
  options: AskOptions,
): Asked<Answer> {
  const outside = outsideOf(ref);
  const asked = outside ? askFromOutside(outside, message, options) : askAsMember(memberOf(ref), message, options);
  return asked as Asked<Answer>;
}

/**
 * The type of the message if a caller writes only the type of the replies, as in `ask<number>(…)`. TypeScript infers either all type
 * arguments or none, so it cannot infer this one.
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
type AnyMessage = any;

/** The members that replies have named, by group and node. They last for one configuration of the domain. */
const repliers = new WeakMap<object, Map<string, Map<NodeId, ViewMember>>>();

function memberAt(host: Host, group: string, id: NodeId): ViewMember {
  const groups = entryOf(repliers, host.domain.value ?? host, () => new Map<string, Map<NodeId, ViewMember>>());
  const members = entryOf(groups, group, () => new Map<NodeId, ViewMember>());
  return entryOf(members, id, () => memberMaker(host, group)({ id, name: nameOf(id), joined: 0 }));
}

function askAsMember(member: LocalMember, message: unknown, options: AskOptions): Asked {
  const { host, group, codec } = member;
  const viewMember = (id: NodeId) =>
    member.membership.view?.members.find((each) => each.id === id) ?? memberAt(host, group, id);
  return begin({ host, group, codec }, options, viewMember, (asking, replies, timeout) => {
    const { order = member.order, uniform = false } = options;
    const until = host.runtime.now() + timeout;
    const go = (question: unknown): void => {
      const ask = { replies, until, renewal: renewalOf(options) };
      commit(member, question, order, uniform, false, { ask, context: asking.span?.context });
      const number = openRequest(host.incarnation.requests, group, asking);
      asking.span?.sent(`${host.incarnation.id}:${number}`);
      if (!isSending(member) || !host.incarnation.core) asking.watch(number, true);
    };
    if (mustWait(member)) asking.hold(member, message, order, go);
    else go(message);
  });
}

function askFromOutside(outside: OutsideGroup, message: unknown, options: AskOptions): Asked {
  const { host, group } = outside;
  const viewMember = (id: NodeId) => memberAt(host, group, id);
  return begin(outside, options, viewMember, (asking, replies, timeout) => {
    checkOptions(options);
    const payload = payloadFor(outside, message, asking.span?.context);
    asking.bytes = payload.length;
    const number = sendRequest(outside, asking, payload, replies, { timeout, renewal: renewalOf(options) });
    asking.span?.sent(`${host.incarnation.id}:${number}`);
    if (!host.incarnation.core) asking.watch(number, false);
  });
}

/**
 * The default timeout begins anew after a process of this machine has stalled. A timeout that the caller gives does
 * not.
 */
function renewalOf({ timeout }: AskOptions): number | undefined {
  return timeout === undefined ? timeoutDefault : undefined;
}

/** Checks the options of an `ask` and calls `send`. */
function begin(
  target: RequestTarget,
  options: AskOptions,
  viewMember: (id: NodeId) => ViewMember,
  send: (asking: RunningAsk, replies: Wanted, timeout: number) => void,
): Asked {
  // a program without types may have left the options out
  const { timeout = timeoutDefault } = (options as AskOptions | undefined) ?? {};
  const asking = new RunningAsk(target, timeout, viewMember);
  try {
    checkKeys('ask', options, ['replies', 'timeout', 'order', 'uniform']);
    const { host, group } = target;
    const refused = guard(host, group, 'an ask', (error) => asking.fail(error));
    if (refused) throw refused;
    if (typeof timeout !== 'number' || !(timeout > 0) || timeout === Infinity) {
      throw new InvalidOption(`timeout must be a number of milliseconds above 0, not ${String(timeout)}`);
    }
    checkRoom(target, 0);
    send(asking, wanted(options.replies), timeout);
  } catch (error) {
    asking.fail(error instanceof Error ? error : new Error(String(error)));
  }
  return asking.asked;
}

function wanted(replies: unknown): Wanted {
  if (replies === 'one') return 1;
  if (replies === 'majority' || replies === 'all') return replies;
  if (typeof replies === 'number' && Number.isSafeInteger(replies) && replies > 0) return replies;
  throw new InvalidOption(`replies must be one, majority, all or a whole number from 1 on, not ${String(replies)}`);
}

/** An `ask` that has begun. It settles the promise and the stream together. */
class RunningAsk implements PendingRequest {
  bytes = 0;
  readonly asked: Asked;
  /** The trace span from the question to the end of the replies. */
  readonly span: SendSpan | undefined;
  private readonly replies: Reply[] = [];
  private readonly missing: Unanswered[] = [];
  private result: { readonly error: Error | undefined } | undefined = undefined;
  private subject: Subject<Reply> | undefined = undefined;
  private timer: Timer | undefined = undefined;
  private resolve!: (replies: Replies) => void;
  private reject!: (error: Error) => void;

  constructor(
    private readonly target: RequestTarget,
    private readonly timeout: number,
    private readonly viewMember: (id: NodeId) => ViewMember,
  ) {
    this.span = target.host.tracing?.begin(target.group, 'ask');
    const promise = new Promise<Replies>((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
    const replies = new Observable<Reply>((subscriber) => {
      // a subscriber gets the error from the stream, so the promise may reject unhandled
      promise.catch(() => undefined);
      return this.follow(subscriber);
    });
    this.asked = Object.assign(promise, { replies });
  }

  /**
   * Starts a timer that ends this `ask` if the core still does not know of it when the time is up. `maybeDone` is true if the message may
   * be sent later.
   */
  watch(number: number, maybeDone: boolean): void {
    const { incarnation, runtime } = this.target.host;
    this.timer = runtime.after(Math.min(this.timeout, timeoutMax), () => {
      // the core knows of it, and ends it with a list of the members that have not replied
      if (incarnation.core?.asks.open.has(number) || incarnation.core?.partition.component?.core.asks.open.has(number))
        return;
      endRequest(incarnation.requests, number, { outcome: 'timeout', missing: [], maybeDone, why: 'its time is up' });
    });
  }

  /** Lets the question wait for a slow target. If the time is up first, it is never sent. */
  hold(member: LocalMember, message: unknown, order: Order, go: (question: unknown) => void): void {
    const { runtime } = member.host;
    const release = (question: unknown): void => {
      if (!this.result) go(question);
      runtime.cancel(timer);
    };
    holdMessage(member, message, { order }, release, (error) => this.fail(error));
    const expire = () => this.fail(new AskTimedOut(member.group, this.timeout, [], [], false, whyHeld(member)));
    const timer = (this.timer = runtime.after(Math.min(this.timeout, timeoutMax), expire));
  }

  answer(from: NodeId, payload: Uint8Array): void {
    if (this.result) return;
    const read = readReply(this.target.codec, payload);
    const member = this.viewMember(from);
    if ('why' in read) {
      this.missing.push({ member, why: read.why });
      return;
    }
    const reply: Reply = { member, value: read.value };
    this.replies.push(reply);
    this.subject?.next(reply);
  }

  end({ outcome, missing, maybeDone, why }: RequestEnd): void {
    if (this.result) return;
    // so far `missing` holds members whose function threw, or whose reply could not be sent
    const hasRefused = this.missing.length > 0;
    for (const each of missing)
      this.missing.push({ member: this.viewMember(each.member), why: each.why === seemsMute ? notYet : each.why });
    const reasons = missing.map((each) => each.why);
    // members that take no context do not make an ask fail
    if (outcome === 'timeout' && reasons.includes(seemsMute) && !reasons.includes(notYet)) outcome = 'ok';
    const { group, route, key } = this.target;
    const failure = outcome === 'ok' ? undefined : route?.failure(maybeDone);
    if (failure) return this.fail(failure);
    switch (outcome) {
      case 'ok':
        if (this.replies.length > 0) this.succeed();
        else this.fail(this.unanswered(hasRefused, maybeDone));
        return;
      case 'timeout': {
        const late = noGroup(this.target) ?? route?.whyLate(key, missing.length > 0 && this.replies.length === 0);
        return this.fail(new AskTimedOut(group, this.timeout, this.replies, this.missing, maybeDone, late));
      }
      case 'refused':
        return this.fail(new RequestRefused(group, why));
      case 'failed':
        return this.fail(new AskFailed(group, why, this.replies, this.missing, maybeDone));
      default:
        assertNever(outcome);
    }
  }

  fail(error: Error): void {
    if (this.result) return;
    this.result = { error };
    this.span?.end(error);
    this.target.host.runtime.cancel(this.timer);
    this.reject(error);
    this.subject?.error(error);
  }

  /** The error for an `ask` that ended without any reply before its time was up. */
  private unanswered(hasRefused: boolean, maybeDone: boolean): Error {
    const { group } = this.target;
    const isSomebodyThere = this.missing.some((each) => each.why === notYet);
    // none of the members has a function that can reply
    if (isSomebodyThere && !hasRefused)
      return new AskTimedOut(group, this.timeout, [], this.missing, maybeDone, cannotReply);
    const why = isSomebodyThere ? 'the first member to answer gave no reply' : 'no member that could reply is left';
    return new AskFailed(group, why, [], this.missing, maybeDone);
  }

  private succeed(): void {
    this.result = { error: undefined };
    this.span?.end();
    this.target.host.runtime.cancel(this.timer);
    // `Object.assign` would take as long as the rest of this class
    const replies = this.replies as Reply[] & { missing: Unanswered[] };
    replies.missing = this.missing;
    this.resolve(replies);
    this.subject?.complete();
  }

  private follow(subscriber: Subscriber<Reply>) {
    for (const reply of this.replies) subscriber.next(reply);
    if (!this.result) return (this.subject ??= new Subject()).subscribe(subscriber);
    if (this.result.error) subscriber.error(this.result.error);
    else subscriber.complete();
    return undefined;
  }
}
