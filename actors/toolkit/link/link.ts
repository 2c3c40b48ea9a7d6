/**
 * A process's connection to the replicated state machine of a tool. It sends calls, hands out results and notices, and
 * follows the process's session, which ends when the process is out of the view. replica.ts and client.ts are the two
 * ways to reach one group, and map/sharded/link.ts reaches many.
 *
 * A call is queued (calls.ts) until the node next sends. The node does the rest: flow control, order and retransmission.
 *
 * Invariant: after a partition or a stall, the link sends no call and hands out no grant until the group has answered a
 * probe in the same session.
 */
import { AsyncResource } from 'node:async_hooks';
import {
  type Environment,
  events,
  explain,
  type Explanation,
  GroupFull,
  type GroupRef,
  type GroupStatus,
  GroupWedged,
  leave,
  MessageTooLarge,
  MulticastFailed,
  NotAMember,
  read,
  type View,
} from '../../groups/api/index.js';
import type { ToolStatus } from '../base/types.js';
import { ignore } from '../base/waiting.js';
import { Calls, rejectCalls, type ToolCall } from './calls.js';
import type { Machine, Operation } from './machine.js';
import { bytesAtMost } from './operations.js';
import type { SessionResult } from './sessions.js';

/** Calls that were under way at a partition fail after this time, unless they may wait. In milliseconds. */
const graceMillis = 1000;
/** The pause after the node's own queue was full, in milliseconds. */
const retryMillis = 10;
/** The most bytes that may wait to be sent. */
const queueBytesMax = 256 * 1024 * 1024;
/** Room for what surrounds the operations in a message, and for the tags of one operation. */
export const envelopeBytes = 512;
const operationBytes = 80;

/** Users' functions run in this empty asynchronous context, not in that of the caller who happened to wake the node. */
const detached = new AsyncResource('nact-groups/toolkit');
// otherwise Jest reports it as an open handle
detached.emitDestroy();

/** The part of a tool that lives in one process and follows its link. */
export interface ToolListener {
  /** A session has begun. Operations that this function sends go ahead of the queued calls. */
  opened?(): void;
  notice?(notice: never): void;
  /** The others may go on without this process from now on. The session may still survive. */
  cut?(why: Error): void;
  /** A partition has lasted so long that calls fail, unless they may wait. */
  refused?(why: Error): void;
  /** The session has survived a partition or a stall. */
  confirmed?(): void;
  /** The process leaves the group. Operations that this function sends are its last. */
  stopping?(): void;
  /** The session is over. Comes after `cut`. */
  closed?(): void;
  /** There is no session, and none in sight. */
  failed?(why: Error): void;
  /** The link is over for good. Comes after `failed`. */
  ended?(why: Error): void;
}

/** The client side of a replicated state machine: one session at a time, and its calls. */
export abstract class ToolLink<M extends Machine = Machine> {
  readonly listeners = new Set<ToolListener>();
  /** What a tool keeps once for this link, by the function that has made it. See one-per-link.ts. */
  readonly companions = new Map<object, unknown>();
  session: string | undefined;
  /** The state at this process. After an exclusion it is the old one until the new one is whole. */
  machine: M | undefined;
  /** The number of listeners that want what the machine emits. */
  observers = 0;
  /** The number of members in the last view. */
  members = 0;
  /** Set from a partition until this process is connected again. */
  cutOff: Error | undefined;
  /** True while this replica hands out results, if the updates that it has just sent to clients have not left yet. */
  hasPosted = false;
  /** Set when the link takes no more calls. */
  over: Error | undefined;
  readonly calls = new Calls();
  /** The time of the last message that was applied here, by this process's clock. */
  protected time = 0;
  /** The title of the tool that `explain` is describing. */
  protected explained: string | undefined;
  protected state: GroupStatus = 'joining';
  /** False if the link goes on at every side of a partition. */
  protected readonly needsQuorum: boolean = true;
  /** Undefined while a link has yet to load what it needs. */
  protected abstract readonly member: GroupRef<never> | undefined;
  /** Notices that came during a partition. A grant among them is valid only if the session survives. */
  readonly #held: SessionResult[] = [];
  /** Ends the waits of {@link unlessCut}. */
  readonly #waits = new Set<() => void>();
  /** Why this link has left its group by itself. */
  #fault: Error | undefined;
  #isScheduled = false;
  /** The time of the last stall after which the group has answered. */
  #stall = 0;
  /** The probe whose answer counts: none from before a partition does. */
  #probe: object | undefined;
  #cancelGrace = ignore;

  constructor(
    readonly env: Environment,
    readonly group: string,
  ) {}

  /** False while calls have to stay in the queue. */
  protected abstract readonly hasRoom: boolean;
  /** Sends the first queued call, and perhaps some that follow it. */
  protected abstract sendNext(first: ToolCall): void;
  /** Asks the group for an answer in this session, ahead of the queue. */
  protected abstract probe(answered: () => void): void;
  protected abstract viewed(view: View): void;

  get isCurrent(): boolean {
    return this.session !== undefined && this.cutOff === undefined;
  }

  /** True if `leaveDomain` waits for its calls. A group that has not answered yet may never do so. */
  get mayDelayLeave(): boolean {
    return this.isCurrent;
  }

  get status(): ToolStatus {
    const { state, isCurrent } = this;
    return { state, isCurrent, asOf: this.time };
  }

  /** How far the group's time is ahead of this process's clock. Users get times by their own clock. */
  get clockOffset(): number {
    return this.env.leadOf(this.group);
  }

  /** Explains the group, with the summary for the tool of this title. */
  explain(title: string): Explanation {
    const { member, group, state } = this;
    if (!member) {
      const why = this.over?.message ?? 'this process loads the code for shards';
      const since = new Date(this.env.now());
      return { group, status: state, why, since, view: null, queued: 0, unstable: 0, mailbox: 0, waiting: [why] };
    }
    this.explained = title;
    const explanation = explain(member);
    this.explained = undefined;
    return explanation;
  }

  /** Throws if a user's call cannot be taken now. */
  admit(mode: ToolCall['mode']): void {
    if (this.over) throw this.over;
    if (this.cutOff && !this.mayWait(mode)) throw this.cutOff;
    const { size, bytes } = this.calls.queued;
    if (bytes > queueBytesMax) throw new GroupFull(this.group, size, bytes);
  }

  /** True if a call may go on waiting while this process is cut off. */
  readonly mayWait = (mode: ToolCall['mode']): boolean =>
    mode === 'patient' ? this.env.isOnlyDelayed() : mode !== 'refuse';

  /** An upper bound for the bytes of an operation. Throws `MessageTooLarge`. */
  measure(op: Operation | null): number {
    const { messageBytesMax, codec } = this.env;
    const bound = bytesAtMost(op);
    if (bound + envelopeBytes <= messageBytesMax) return bound;
    const bytes = codec.encode(op).length + operationBytes;
    if (bytes + envelopeBytes > messageBytesMax) throw new MessageTooLarge(bytes + envelopeBytes, messageBytesMax);
    return bytes;
  }

  /** Queues an operation until the node next sends. The caller may give the call a settler. */
  enqueue(op: Operation | null, mode: ToolCall['mode']): ToolCall {
    const call = this.calls.add(op, this.measure(op), mode);
    this.schedule();
    return call;
  }

  /** Sends an operation, and resolves with its result. */
  call<T>(op: Parameters<M['apply']>[0], mode: ToolCall['mode']): Promise<T> {
    return new Promise((resolve, reject) => {
      this.admit(mode);
      this.enqueue(op, mode).settler = { resolve, reject };
    });
  }

  /** Sends an operation that means something only in the present session. Without a session it does nothing. */
  tell(op: Parameters<M['apply']>[0], then?: (result: never) => void): void {
    if (this.session === undefined || this.over) return;
    this.enqueue(op, 'session').settler = then && { resolve: then, reject: ignore };
  }

  /** Resolves when the calls so far have their results, or when this process is cut off. */
  drained(): Promise<void> {
    return new Promise((resolve) => {
      if (this.cutOff || (this.session === undefined && this.calls.isEmpty)) resolve();
      else this.enqueue(null, 'refuse').settler = { resolve: () => resolve(), reject: () => resolve() };
    });
  }

  /** Resolves when `wait` calls `end`, or without a result at the next cut. */
  unlessCut<T = void>(wait: (end: (result?: T) => void) => void): Promise<T | undefined> {
    return new Promise((resolve) => {
      const end = (result?: T) => {
        this.#waits.delete(end);
        resolve(result);
      };
      this.#waits.add(end);
      wait(end);
    });
  }

  /**
   * False if the others may have excluded this process: it is cut off, or has stalled since the group last
   * answered. Then a probe asks the group, and the listeners get `confirmed` or `closed`.
   */
  isSurelyMember(): boolean {
    if (!this.isCurrent) return false;
    if (!this.needsQuorum || this.#stall === this.env.standstill()) return true;
    this.#sendProbe();
    return false;
  }

  /**
   * Calls `f` once the state here has every write that any process has completed, without a message. Undefined, at once
   * or later, if the read has to go through the group.
   */
  readUnderLease<T>(_f: () => T | undefined): T | undefined | Promise<T | undefined> {
    return undefined;
  }

  /** Leaves the group. A process that is cut off does not wait for that. */
  async leave(): Promise<void> {
    const { isCurrent } = this;
    const why = new NotAMember(this.group, 'the tool was closed');
    this.stop(why);
    this.#end(why);
    const left = this.member && leave(this.member);
    if (isCurrent) await left;
  }

  /** Follows the member's views and status until it has left. */
  protected follow(member: GroupRef<never>): void {
    this.#watchJoining(false);
    const cancel = this.env.onStop(() => this.stop(new NotAMember(this.group, 'the system has left its domain')));
    events(member, { messages: false }).subscribe({
      next: (event) => {
        if (event.kind === 'view') detached.runInAsyncScope(() => this.viewed(event.view));
        else if (event.kind === 'status') detached.runInAsyncScope(() => this.#takeStatus(event.status, event.why));
      },
      complete: () => {
        cancel();
        // a read of a member that is gone rejects with the reason
        read(member, ignore).catch((why: Error) => this.#end(this.#fault ?? why));
      },
    });
  }

  /** Sends what is queued, and takes no more calls. */
  protected stop(why: Error): void {
    if (!this.over) for (const listener of [...this.listeners]) listener.stopping?.();
    this.#send(true);
    this.over ??= why;
    this.#cut(why);
  }

  protected open(session: string): void {
    if (this.over) return;
    this.session = session;
    this.#stall = this.env.standstill();
    if (this.state !== 'wedged') this.#uncut();
    const waiting = [...this.calls.queued];
    for (const listener of [...this.listeners]) detached.runInAsyncScope(() => listener.opened?.());
    for (const call of waiting) if (this.calls.queued.remove(call)) this.calls.queued.push(call);
    this.schedule();
  }

  /** Ends the session, after handing out its last results. */
  protected close(why: string, last: readonly SessionResult[] = []): void {
    const { session } = this;
    if (session === undefined) return;
    this.#cut(this.#wedged(why));
    this.receive(session, last);
    this.session = this.#probe = undefined;
    this.#held.length = 0;
    this.endCalls(session, new MulticastFailed(session, true, why));
    for (const listener of [...this.listeners]) listener.closed?.();
  }

  /** Decides about the calls that a session leaves without results. */
  protected endCalls(_session: string, uncertain: Error): void {
    this.calls.endSession(uncertain);
  }

  /** Fails all calls, and leaves the group. */
  protected abandon(why: Error): void {
    this.#end((this.#fault = why));
    if (this.member) void leave(this.member);
  }

  /** Fails what waits for a session. Unless `isFinal`, calls that may wait go on waiting. */
  protected fail(why: Error, isFinal = true): void {
    const isRefused = ({ mode, op }: ToolCall) => isFinal || mode !== 'queue' || op === null;
    rejectCalls(this.calls.queued.take(isRefused), why);
    for (const listener of [...this.listeners]) listener.failed?.(why);
  }

  /** Hands out the results and notices of a session, unless that session is over. */
  protected receive(session: string | undefined, results: readonly SessionResult[]): void {
    detached.runInAsyncScope(() => {
      for (const result of results) {
        const { 0: isReply, 1: value } = result;
        if (session !== this.session) return;
        if (isReply) this.calls.answer(this.calls.sent.first as ToolCall, value);
        else if (this.cutOff && this.observers === 0) this.#held.push(result);
        else for (const listener of this.listeners) listener.notice?.(value as never);
      }
    });
    this.schedule();
  }

  /** Calls `send`. If the node's queue is full, calls `again` a little later. */
  protected attempt(send: () => void, again: () => void): void {
    if (this.over) return;
    try {
      send();
    } catch (error) {
      if (error instanceof GroupFull) this.env.after(retryMillis, again);
      else this.abandon(error as Error);
    }
  }

  /** A member without a view is never `wedged`, so until the first session the link asks the node. */
  #watchJoining(wasCutOff: boolean): void {
    if (this.session !== undefined || this.cutOff) return;
    const isCutOff = this.env.isCutOff();
    if (isCutOff && wasCutOff) this.#cut(this.#wedged('it hears no majority, and so cannot join'));
    else this.env.after(graceMillis / 4, () => this.#watchJoining(isCutOff));
  }

  /** Has the queued calls sent when the node next sends. */
  protected schedule(): void {
    if (this.#isScheduled || this.calls.queued.size === 0) return;
    this.env.beforeSend(this.#flush);
    this.#isScheduled = true;
  }

  /** Calls sent in a session that has ended would fail as uncertain. So in doubt they stay in the queue. */
  readonly #flush = (): void => {
    this.#isScheduled = false;
    if (this.calls.queued.size > 0 && this.isSurelyMember()) this.#send();
  };

  #send(isLast = false): void {
    const { queued } = this.calls;
    const send = () => {
      while (this.isCurrent && queued.first && (isLast || this.hasRoom)) this.sendNext(queued.first);
    };
    this.attempt(send, () => this.schedule());
  }

  #takeStatus(state: GroupStatus, why: string): void {
    this.state = state;
    if (state === 'wedged') {
      this.#probe = undefined;
      this.#cut(this.#wedged(why));
    } else if (state !== 'active' && state !== 'changing') this.close(`this process is out of the group: ${why}`);
    // a process may hear a quorum that has gone on without it. So a partition ends only when the group has answered
    else if (this.cutOff) this.#sendProbe();
  }

  /** Asks the group whether the session lives, unless a probe is under way. */
  #sendProbe(): void {
    if (this.#probe || this.session === undefined) return;
    const probe = (this.#probe = { stall: this.env.standstill() });
    const answered = () => this.#probe === probe && this.#confirm(probe.stall);
    const send = (): void => this.attempt(() => this.#probe === probe && this.probe(answered), send);
    send();
  }

  #confirm(stall: number): void {
    this.#probe = undefined;
    this.#stall = stall;
    if (this.over) return;
    this.#uncut();
    // at once, or a process that stalls again and again would only ever send probes
    this.#send();
    this.receive(this.session, this.#held.splice(0));
    for (const listener of [...this.listeners]) listener.confirmed?.();
  }

  #wedged(why: string): Error {
    const message =
      `this process is cut off from '${this.group}': ${why}; try again when status.isCurrent is true, ` +
      "or give the tool whileWedged: 'queue' to let calls wait";
    return this.over ?? Object.assign(new GroupWedged(this.group, why), { message });
  }

  #cut(why: Error): void {
    if (this.cutOff || !(this.needsQuorum || this.over)) return;
    this.cutOff = why;
    if (!this.over) this.#cancelGrace = this.env.after(graceMillis, () => this.#refuseWaiting(why));
    for (const listener of [...this.listeners]) listener.cut?.(why);
    for (const end of this.#waits) end();
  }

  #uncut(): void {
    this.cutOff = undefined;
    this.#cancelGrace();
  }

  #refuseWaiting(why: Error): void {
    const uncertain = new MulticastFailed(this.session ?? this.group, true, 'this process is cut off');
    const isRefused = ({ mode }: ToolCall) => !this.mayWait(mode);
    rejectCalls(this.calls.queued.take(isRefused), why);
    rejectCalls([...this.calls.sent].filter(isRefused), uncertain);
    for (const listener of [...this.listeners]) listener.refused?.(why);
    // the wait for a process that stalls may turn into a lasting one
    if (this.cutOff && !this.over) this.#cancelGrace = this.env.after(graceMillis, () => this.#refuseWaiting(why));
  }

  #end(why: Error): void {
    this.over = why;
    this.state = 'left';
    this.#cut(why);
    this.#cancelGrace();
    this.close(why.message);
    this.fail(why);
    for (const listener of [...this.listeners]) listener.ended?.(why);
  }
}
