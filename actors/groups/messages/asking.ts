/**
 * `ask`: sends a question to a group and collects the members' replies, as a promise and as a stream.
 *
 * The core decides which members to wait for, and how long. It reports each reply, and then once the end.
 */
import { Observable, Subject, type Subscriber } from 'rxjs';
import type { Wanted } from '../../../lib/events.js';
import { nameOf, type NodeId } from '../../../lib/ids.js';
import { isSending } from '../../../lib/member-phase.js';
import { seemsMute } from '../../../lib/requests/answers.js';
import type { Config } from '../../../lib/membership/configuration.js';
import type { AskOptions, Asked, Replies, Reply, Unanswered } from '../types/questions.js';
import type { GroupRef } from '../types/group-ref.js';
import type { Member as ViewMember } from '../types/views.js';
import { AskFailed, AskTimedOut, cannotReply, InvalidOption, notYet, RequestRefused } from '../errors/errors.js';
import { deferred } from '../queues/deferred.js';
import { endRequest, openRequest, type Passage, type RequestEnd, type PendingRequest } from '../queues/requests.js';
import { guard } from '../host/callbacks/calls.js';
import { memberOf } from '../host/registry.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import type { SendSpan } from '../host/node-parts/observers.js';
import { checkKeys } from '../host/options/options.js';
import { delayMax, type Timer } from '../host/runtime/runtime.js';
import { holdMessage, mustWait, whyHeld } from './backpressure.js';
import { memberMaker, outsideOf } from './references.js';
import { readReply } from './replies.js';
import {
  checkOptions,
  checkRoom,
  noGroup,
  payloadFor,
  refusalOf,
  sendRequest,
  type OutsideGroup,
} from './requesting.js';
import { submit } from './sending.js';

/** How long an `ask` waits if its caller does not say, in milliseconds. */
const timeoutDefault = 5000;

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
  return begin(ref, message, options, false) as Asked<Answer>;
}

/** As {@link ask}, for a message that only reads. So no error says that it may have taken effect. */
export function askToRead<Msg>(ref: GroupRef<Msg>, message: Msg, options: AskOptions): Asked {
  return begin(ref, message, options, true);
}

function begin<Msg>(ref: GroupRef<Msg>, message: Msg, options: AskOptions, isRead: boolean): Asked {
  // a program without types may have left the options out
  const { timeout = timeoutDefault } = (options as AskOptions | undefined) ?? {};
  const asking = new RunningAsk(outsideOf(ref) ?? memberOf(ref), timeout, isRead);
  try {
    asking.send(message, options);
  } catch (error) {
    asking.finish(error instanceof Error ? error : new Error(String(error)));
  }
  return asking.asked;
}

/**
 * The type of the message if a caller writes only the type of the replies, as in `ask<number>(…)`. TypeScript infers either all type
 * arguments or none, so it cannot infer this one.
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
type AnyMessage = any;

/** Caches the `Member` objects of replies, for one configuration of the domain. It is an extension of the node. */
class Repliers {
  config: Config | undefined;
  /** By group, and then by node. */
  readonly members = new Map<string, Map<NodeId, ViewMember>>();
}

function memberAt(host: Host, group: string, id: NodeId): ViewMember {
  const repliers = host.extensions.get(Repliers);
  if (repliers.config !== host.domain.value) repliers.members.clear();
  repliers.config = host.domain.value;
  const members = repliers.members.getOrInsertComputed(group, () => new Map<NodeId, ViewMember>());
  return members.getOrInsertComputed(id, () => memberMaker(host, group)({ id, name: nameOf(id), joined: 0 }));
}

function wanted(replies: unknown): Wanted {
  if (replies === 'one') return 1;
  if (replies === 'majority' || replies === 'all') return replies;
  if (typeof replies === 'number' && Number.isSafeInteger(replies) && replies > 0) return replies;
  throw new InvalidOption(`replies must be one, majority, all or a whole number from 1 on, not ${String(replies)}`);
}

/** An `ask` that has begun. It settles the promise and the stream together. */
class RunningAsk implements PendingRequest {
  declare passage?: Passage;
  bytes = 0;
  readonly asked: Asked;
  /** The trace span from the question to the end of the replies. */
  private readonly span: SendSpan | undefined;
  private readonly replies: Reply[] = [];
  private readonly missing: Unanswered[] = [];
  private readonly done = deferred<Replies>();
  private result: Error | 'ok' | undefined = undefined;
  private subject: Subject<Reply> | undefined = undefined;
  private timer: Timer | undefined = undefined;

  constructor(
    private readonly target: OutsideGroup | LocalMember,
    private readonly timeout: number,
    private readonly isRead: boolean,
  ) {
    this.span = target.host.observers.tracing?.begin(target.group, 'ask');
    const asked = this.done.promise as Promise<Replies> & { replies: Observable<Reply> };
    asked.replies = new Observable((subscriber) => this.follow(subscriber));
    this.asked = asked;
  }

  /** Checks the options, and sends the question or queues it under backpressure. */
  send(message: unknown, options: AskOptions): void {
    const { target, timeout } = this;
    const { host, group } = target;
    checkKeys('ask', options, ['replies', 'timeout', 'order', 'uniform']);
    const fail = (error: Error) => this.finish(error);
    const refused = guard(host, (target as OutsideGroup).route?.group ?? group, 'an ask', fail);
    if (refused) throw refused;
    if (typeof timeout !== 'number' || !(timeout > 0) || timeout === Infinity) {
      throw new InvalidOption(`timeout must be a number of milliseconds above 0, not ${String(timeout)}`);
    }
    checkRoom(target, 0);
    const replies = wanted(options.replies);
    // only the default timeout begins anew after a process of this machine has stalled
    const renewal = options.timeout === undefined ? timeout : undefined;
    if (!isMember(target)) {
      checkOptions(options);
      const refusal = refusalOf(target, message);
      if (refusal) throw refusal;
      const payload = payloadFor(target, message, this.span?.context);
      this.bytes = payload.length;
      return this.noteSent(sendRequest(target, this, payload, replies, { timeout, renewal }));
    }
    const { order = target.settings.order, uniform = false } = options;
    const extras = { ask: { replies, until: host.runtime.now() + timeout, renewal }, context: this.span?.context };
    const go = (question: unknown): void => {
      if (this.result) return;
      submit(target, question, order, uniform, false, extras);
      this.noteSent(openRequest(host.incarnation.requests, group, this));
    };
    if (!mustWait(target)) return go(message);
    holdMessage(target, message, { order }, go, fail);
    this.watch(() => fail(new AskTimedOut(group, timeout, [], [], false, whyHeld(target))));
  }

  answer(from: NodeId, payload: Uint8Array): void {
    if (this.result) return;
    const read = readReply(this.target.codec, payload);
    const member = this.viewMember(from);
    if ('why' in read) return void this.missing.push({ member, why: read.why });
    const reply: Reply = { member, value: read.value };
    this.replies.push(reply);
    this.subject?.next(reply);
  }

  end(ended: RequestEnd): void {
    if (this.result) return;
    for (const { member, why } of ended.missing)
      this.missing.push({ member: this.viewMember(member), why: why === seemsMute ? notYet : why });
    this.finish(this.errorOf(this.isRead ? { ...ended, maybeDone: false } : ended));
  }

  /** Ends this `ask`: with an error, or else with its replies. */
  finish(error: Error | undefined): void {
    if (this.result) return;
    this.result = error ?? 'ok';
    this.span?.end(error);
    this.target.host.runtime.cancel(this.timer);
    if (error) {
      this.done.reject(error);
      return this.subject?.error(error);
    }
    // `Object.assign` would take as long as the rest of this class
    const replies = this.replies as Reply[] & { missing: Unanswered[] };
    replies.missing = this.missing;
    this.done.resolve(replies);
    this.subject?.complete();
  }

  /** The core enforces a request's timeout. A request that may not reach the core in time gets a timer here. */
  private noteSent(number: number): void {
    const { target } = this;
    const { incarnation, runtime } = target.host;
    this.span?.sent(`${incarnation.id}:${number}`);
    runtime.cancel(this.timer);
    if (incarnation.core && (!isMember(target) || isSending(target))) return;
    this.watch(() => {
      const { core, requests } = incarnation;
      if (core?.asks.open.has(number) || core?.partition.component?.core.asks.open.has(number)) return;
      // a member may still send its question later
      endRequest(requests, number, { outcome: 'timeout', missing: [], maybeDone: isMember(target), why: '' });
    });
  }

  private watch(expire: () => void): void {
    this.timer = this.target.host.runtime.after(Math.min(this.timeout, delayMax), expire);
  }

  private viewMember(id: NodeId): ViewMember {
    const { target } = this;
    const members = isMember(target) ? target.replica.view?.members : undefined;
    const group = this.passage?.event.group ?? target.group;
    return members?.find((each) => each.id === id) ?? memberAt(target.host, group, id);
  }

  /** Undefined if the request's end is a success. */
  private errorOf({ outcome, missing: silent, maybeDone, why }: RequestEnd): Error | undefined {
    const { target, timeout, replies, missing } = this;
    const { group, route, key } = target as OutsideGroup;
    const has = (reason: string) => silent.some((each) => each.why === reason);
    // members that take no context do not make an ask fail
    if (outcome === 'ok' || (outcome === 'timeout' && has(seemsMute) && !has(notYet))) {
      if (replies.length > 0) return undefined;
      const isSomebodyThere = has(seemsMute) || has(notYet);
      // no member has reported a failure, so their functions take no context to reply with
      if (isSomebodyThere && missing.length === silent.length)
        return new AskTimedOut(group, timeout, [], missing, maybeDone, cannotReply);
      why = isSomebodyThere ? 'the first member to answer gave no reply' : 'no member that could reply is left';
      return new AskFailed(group, why, [], missing, maybeDone);
    }
    const failure = route?.failure(maybeDone);
    if (failure) return failure;
    if (outcome === 'refused') return new RequestRefused(group, why);
    if (outcome === 'failed') return new AskFailed(group, why, replies, missing, maybeDone);
    const late = noGroup(target, this.passage) ?? route?.whyLate(key, silent.length > 0 && replies.length === 0);
    return new AskTimedOut(group, timeout, replies, missing, maybeDone, late);
  }

  private follow(subscriber: Subscriber<Reply>) {
    // a subscriber gets the error from the stream, so the promise may reject unhandled
    this.done.promise.catch(() => undefined);
    for (const reply of this.replies) subscriber.next(reply);
    if (!this.result) return (this.subject ??= new Subject()).subscribe(subscriber);
    return this.result === 'ok' ? subscriber.complete() : subscriber.error(this.result);
  }
}

function isMember(target: OutsideGroup | LocalMember): target is LocalMember {
  return 'multicasts' in target;
}
