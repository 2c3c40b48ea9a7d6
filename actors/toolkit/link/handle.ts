/** The base class of the tool objects that users get: common options, calls with a signal and a timeout, closing. */
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import { Observable, type Subscriber, type TeardownLogic } from 'rxjs';
import { environment, type Explanation, type FullEnvironment, NotAMember, DiskFailed } from '../../groups/api/index.js';
import { checkChoice, checkName, invalid } from '../../groups/errors/checks.js';
import { keepsOnDisk } from '../../groups/host/options/durability.js';
import { ToolFull } from '../base/errors.js';
import type { Tool, ToolOptions, ToolStatus, WaitOptions } from '../base/types.js';
import { checkWait, ignore, limited, none, type Settler } from '../base/waiting.js';
import { BatchLink } from './batches.js';
import type { Mode } from './calls.js';
import type { ToolLink, ToolListener } from './link.js';
import type { Full, Machine } from './machine.js';
import { groupFor, type OpenedLink, openLink, type ToolKind } from './registry.js';

/** The names in {@link ToolOptions}. */
export const toolNames = ['replica', 'whileWedged'];

/** Returns the environment of a tool's parent, after checking the arguments that all tools take. */
export function checkedEnvironment(noun: string, parent: Ref<never>, name: string): FullEnvironment {
  if (typeof parent !== 'object' || parent === null || !('system' in parent)) {
    throw invalid(`the parent of the ${noun}`, 'a system or an actor', parent);
  }
  checkName(`the name of the ${noun}`, name);
  return environment(parent);
}

/** Refuses all calls. A replica that is leaving opens tools with it, since it must name the same targets as the others. */
class EndedLink<M extends Machine> extends BatchLink<M> {
  protected readonly member = undefined;
  protected readonly transmit = ignore;
  protected readonly viewed = ignore;

  constructor(env: FullEnvironment, group: string, why: Error) {
    super(env, group);
    this.abandon(why);
  }
}

/** A user's tool object. If its group is shared, nothing refers to it while it is idle, so it need not be closed. */
export class Handle<M extends Machine> implements Tool {
  readonly env: FullEnvironment;
  readonly link: ToolLink<M>;
  /** Such as `map 'carts'`. */
  readonly title: string;
  readonly mode: Mode;
  readonly hasReplica: boolean;
  /** Set if the last user of the link leaves its group. */
  readonly #owned: OpenedLink<M> | undefined;
  readonly #activities = new Set<(why: Error) => void>();
  readonly #listeners: ToolListener[] = [];
  #unwatch = ignore;
  #closing: Promise<void> | undefined;
  #isClosed = false;
  #isSettled = false;

  constructor(
    kind: ToolKind<M>,
    parent: Ref<never>,
    readonly name: string,
    options: ToolOptions & { readonly durable?: boolean | undefined },
  ) {
    const { noun, group, own, serve, suitsDisk = false } = kind;
    const { replica = true, whileWedged } = options;
    checkChoice('replica', replica);
    if (options.durable !== undefined) checkChoice('durable', options.durable);
    if (whileWedged !== undefined) checkChoice('whileWedged', whileWedged, ['refuse', 'queue']);
    this.env = checkedEnvironment(noun, parent, name);
    this.title = `${noun} '${name}'`;
    this.hasReplica = replica && !this.env.isScript;
    this.mode = whileWedged ?? 'patient';
    const groupName = group ?? groupFor(noun, name);
    if (this.env.isStopped()) {
      const why = new NotAMember(groupName, `the parent of ${this.title} has stopped`);
      if (!this.env.isApplying()) throw why;
      this.link = new EndedLink(this.env, groupName, why);
      return;
    }
    // without a replica, a process takes the tool as the others keep it
    const hasDirectory = this.hasReplica && this.env.hasDirectory;
    const durable = keepsOnDisk(options.durable, { hasDirectory, suitsDisk });
    const opened = openLink(this.env, groupName, this.hasReplica || own ? kind : {}, durable);
    this.link = opened.link;
    if (this.hasReplica) serve?.(this.link);
    this.#owned = group === undefined ? opened : undefined;
    if (this.#owned) this.during(ignore);
  }

  get status(): ToolStatus {
    return this.#isClosed ? { ...this.link.status, state: 'left', isCurrent: false } : this.link.status;
  }

  ready(options: WaitOptions = none): Promise<void> {
    return new Promise((resolve, reject) => {
      checkWait('ready', options);
      this.send(null, options, { resolve: () => resolve(), reject }, 'queue');
    });
  }

  explain(): Explanation {
    return this.link.explain(this.title);
  }

  async close(options: WaitOptions = none): Promise<void> {
    checkWait('close', options);
    await this.within(options, (this.#closing ??= this.#close(options)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  [inspect.custom](): string {
    return `[${this.title}: ${this.status.state}]`;
  }

  /** Throws if a user's call cannot be taken now. */
  admit(mode = this.mode): void {
    this.link.admit(mode);
    if ((this.#isClosed && (this.#isSettled || !this.isFinishing)) || this.env.isStopped()) throw this.#closed();
  }

  /** Sends an operation. Throws if nothing is sent. */
  send<T>(op: Parameters<M['apply']>[0] | null, options: WaitOptions, settler: Settler<T>, mode = this.mode): void {
    this.admit(mode);
    const call = this.link.enqueue(op, mode);
    call.settler =
      options === none ? settler : limited(this, options, settler, () => !this.link.calls.queued.remove(call));
  }

  /** Like {@link send}, with a promise of the result. */
  call<T>(op: Parameters<M['apply']>[0] | null, options: WaitOptions): Promise<T> {
    return new Promise((resolve, reject) => this.send(op, options, { resolve, reject }));
  }

  /** Waits for a promise for as long as the options allow. */
  within<T>(options: WaitOptions, promise: Promise<T>, giveUp = () => true): Promise<T> {
    return new Promise((resolve, reject) => {
      const settler = limited<T>(this, options, { resolve, reject }, giveUp);
      promise.then(
        (value) => settler.resolve(value),
        (error) => settler.reject(error),
      );
    });
  }

  /** An observable that completes when this object is closed. `subscribe` returns what ends a subscription. */
  observe<T>(subscribe: (subscriber: Subscriber<T>) => TeardownLogic): Observable<T> {
    return new Observable((subscriber) => {
      this.admit('queue');
      // a user's function that `close` waits for may still cause events
      subscriber.add(this.during(() => void (this.isFinishing || subscriber.complete())));
      return subscribe(subscriber);
    });
  }

  /** Returns a result, or throws {@link ToolFull} if the result says so. */
  unlessFull<T>(result: T | Full): T {
    if (typeof result !== 'object' || result === null || !('option' in result)) return result;
    throw this.fullError(result);
  }

  fullError({ option, limit }: Full): Error {
    return new ToolFull(this.title, option, limit);
  }

  /** Has `end` called when this object is closed or its parent stops. The result cancels that. */
  during(end: (why: Error) => void): () => void {
    if (this.#activities.size === 0) this.#unwatch = this.env.onStop(() => this.parentStopped(this.#closed()));
    this.#activities.add(end);
    return () => {
      if (this.#activities.delete(end) && this.#activities.size === 0) this.#unwatch();
    };
  }

  /** Has a listener follow the link until this object is closed and its calls have their results. */
  protected listen(listener: ToolListener): void {
    this.#listeners.push(listener);
    this.link.listeners.add(listener);
    if (this.link.session !== undefined) listener.opened?.();
  }

  protected parentStopped(_why: Error): void {
    this.#closing ??= this.#close(none);
  }

  /** Resolves when the user's functions have returned. Called after the activities were told to end. */
  protected async settled(_options: WaitOptions): Promise<void> {}

  /** True while a user's function runs, which `close` waits for. It may still make calls. */
  protected get isFinishing(): boolean {
    return false;
  }

  #closed(): Error {
    if (this.link.over instanceof DiskFailed) return this.link.over;
    return new NotAMember(this.link.group, `${this.title} is closed, or its parent has stopped; open it again`);
  }

  async #close(options: WaitOptions): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const end of [...this.#activities]) end(this.#closed());
    await this.settled(options);
    this.#isSettled = true;
    this.#unwatch();
    for (const end of [...this.#activities]) end(this.#closed());
    await this.link.drained();
    for (const listener of this.#listeners) this.link.listeners.delete(listener);
    if (this.#owned && --this.#owned.users === 0 && !this.link.over) await this.link.leave();
  }
}
