/**
 * The link of a process that holds a replica. Every multicast is uniform, so a process acts only on what all survivors
 * will apply too. The state machine has no effects: its results wait until the member has applied its batch of
 * messages, and in a durable group until they are on the disks.
 *
 * The oldest replica also sends the clients their results.
 *
 * Ticks come by the prop `deadline`. `ctx.after` cannot serve: it is refused with `whenCut: 'both'`.
 */
import type { Ref } from 'nact';
import {
  type Context,
  type Deadline,
  domain,
  type DomainView,
  type Environment,
  flush,
  FlushFailed,
  type GroupRef,
  multicast,
  read,
  spawnReplicated,
  type View,
} from '../../groups/api/index.js';
import { BatchLink } from './batches.js';
import { ClientWindows, post } from './client-updates.js';
import { type Machine, nodeOf, skewMillisMax, timeOf } from './machine.js';
import type { EncodedOperations } from './operations.js';
import { SendGate } from './send-gate.js';
import {
  type ClientUpdate,
  type EffectSink,
  emptyState,
  restore,
  type SessionResult,
  snapshot,
  type ToolMessage,
  ToolReducer,
  type ToolState,
} from './sessions.js';
import { onHold } from '../../groups/member/composing/hold-deadlines.js';
import { transient } from '../../groups/member/transient.js';
import { followRules, stepsOf } from '../../legacy/tools/rules.js';

const lossText = 'has lost its earlier state, confirmed writes included: the domain has gone on without it';
const uniformly = { uniform: true };
const underLease = { lease: true };

/** The member asks for a deadline after each batch, but seldom sends it. So only its message reads the clock. */
class TickDeadline implements Deadline<ToolMessage> {
  constructor(
    private readonly link: { readonly clockOffset: number },
    readonly at: number,
  ) {}

  get message(): ToolMessage {
    return ['tick', this.link.clockOffset];
  }
}

/** A link that runs the state machine in this process. */
export class ReplicaLink<M extends Machine> extends BatchLink<M> implements EffectSink {
  protected readonly member: GroupRef<ToolMessage>;
  #shared: ToolState<M> | undefined;
  #origin: string | undefined;
  #isOldest = false;
  #results: SessionResult[] = [];
  /** Results that wait for the disks, oldest first, and the functions that release them. */
  readonly #unsynced = new Map<SessionResult[], () => void>();
  readonly #addressees = new Map<string, Ref<ClientUpdate>>();
  readonly #windows = new ClientWindows();
  #isReleasing = false;
  /** The number of steps so far, and of those that are known to be on all disks. */
  #steps = 0;
  #stepsOnDisks = 0;
  #domain: DomainView | undefined;

  constructor(
    env: Environment,
    group: string,
    create: () => M,
    private readonly durable: boolean,
    merge?: (state: ToolState<M>, other: M, step: () => ToolReducer) => Promise<void>,
  ) {
    super(env, group);
    const apply = (state: ToolState<M>, message: ToolMessage, { time }: Context<ToolMessage>) => {
      this.#step(state, time).message(message);
      if (message[0] === 'hello') this.#dismissClients();
      return state;
    };
    const gate = new SendGate(this);
    this.member = spawnReplicated(env.system, apply, group, {
      initialStateFunc: () => emptyState(create()),
      onView: (state, view, { time }) => {
        if (view.previous === null) this.close('this process has joined the group anew');
        followRules(state, view, () => this.#step(state, time));
        this.#step(state, time).view(view);
        return state;
      },
      deadline: (state) => this.#deadline(state),
      ...(durable && { [onHold]: ({ machine }: ToolState<M>, isHeld: boolean) => machine.hold?.(isHeld) }),
      snapshot,
      restore: (pages: AsyncIterable<unknown>) => restore(create(), pages),
      summary: ({ machine }) => machine.summary(timeOf(this), this.explained),
      isEmpty: ({ machine }) => machine.isWritten !== true,
      ...(!durable && { [transient]: create().isTransient }),
      setAside: ({ machine }) => machine.contents?.(env.codec),
      waitForHolders: create().isWritten !== undefined,
      whileWedged: 'queue',
      compare: false,
      durable,
      whenCut: merge && 'both',
      merge:
        merge &&
        ((state, other, { time }) => merge(state, other.machine, () => this.#step(state, time)).then(() => state)),
      accept: ({ message }) => {
        if (message[0] === 'sent') return gate.admit(message);
        return (
          durable ||
          message[0] !== 'hello' ||
          !message[4] ||
          'its replicas keep it in memory, and this process says durable: true'
        );
      },
    });
    this.follow(this.member);
    const watching = domain(env.system).views.subscribe((view) => {
      this.#domain = view;
      this.#dismissClients();
    });
    this.listeners.add({ ended: () => watching.unsubscribe() });
  }

  get emit(): EffectSink['emit'] {
    return this.observers > 0 && this.session !== undefined ? (notice) => this.take([false, notice]) : undefined;
  }

  take(result: SessionResult): void {
    this.#results.push(result);
  }

  writeTo(session: string, ref: Ref<ClientUpdate>): void {
    if (this.#isOldest) this.#addressees.set(session, ref);
  }

  override readUnderLease<T>(f: () => T | undefined): T | undefined | Promise<T | undefined> {
    // a read stays behind the writes that this process has called before
    if (!this.needsQuorum || !this.env.hasLease() || !this.isCurrent || this.calls.hasWrites) return undefined;
    let now: { readonly result: T | undefined } | undefined;
    const { promise: reached, resolve, reject } = Promise.withResolvers<NonNullable<typeof now>>();
    // the read itself waits for the disks too, but a flush asks them at once
    read(this.member, () => resolve((now = { result: f() })), underLease).catch(reject);
    if (now && !this.#mayLackDisks) return now.result;
    return this.unlessCut<T>((end) => {
      reached.then(({ result }) => this.#onDisks().then(() => end(result))).catch(() => end());
    });
  }

  /** True if a crash of all could undo something that this replica has applied. */
  get #mayLackDisks(): boolean {
    return this.durable && this.#stepsOnDisks < this.#steps;
  }

  async #onDisks(): Promise<void> {
    const steps = this.#steps;
    if (this.#mayLackDisks) await flush(this.member);
    this.#stepsOnDisks = Math.max(this.#stepsOnDisks, steps);
  }

  protected transmit(session: string, number: number, ops: EncodedOperations): void {
    multicast(this.member, ['batch', session, number, ops], uniformly);
  }

  protected viewed(view: View): void {
    const shared = this.#shared as ToolState<M>;
    this.members = view.members.length;
    this.#isOldest = view.rank === 0;
    if (view.previous === null && this.durable) this.env.restoreLead(this.group, shared.lead ?? 0);
    // the time of a view may be long ago, and a joiner has to learn the present one before its first write
    if (this.#isOldest || (view.previous === null && this.clockOffset > 0)) this.announce(['tick', this.clockOffset]);
    this.enter(view, shared);
    for (const [session, { ref }] of shared.clients) this.writeTo(session, ref);
    this.#dismissClients();
  }

  /** Takes the state of a view, and opens this process's session if it has none. */
  protected enter({ members, rank }: View, { machine, origin, sessions, clients }: ToolState<M>): void {
    const isLost =
      (this.#origin ?? origin) !== origin && (this.machine?.contents?.(this.env.codec) ?? this.machine?.isWritten);
    if (isLost) this.env.error(`loss ${this.group}`, `'${this.group}' ${lossText}`);
    this.#origin = origin;
    this.machine = machine;
    if (this.session !== undefined) return;
    const isOwn = (session: string) => !clients.has(session) && nodeOf(session) === members[rank]?.id;
    this.open([...sessions.keys()].find(isOwn) as string);
  }

  /** Called after some steps, outside the group's function. */
  protected stepped(_state: ToolState<M>): void {}

  protected override close(why: string): void {
    const results = [...this.#unsynced.keys(), this.#results.splice(0)].flat();
    this.#unsynced.clear();
    this.#isOldest = false;
    this.#addressees.clear();
    // notices only report what this replica has applied, but a result promises that the write is on disk
    super.close(why, this.durable ? results.filter(([isReply]) => !isReply) : results);
  }

  /** Begins a step. Its effects follow when the group's function has returned. */
  #step(state: ToolState<M>, time: number): ToolReducer {
    this.#shared = state;
    this.#steps += 1;
    this.time = Math.max(0, time - this.clockOffset);
    if (!this.#isReleasing) this.env.beforeSend(this.#release);
    this.#isReleasing = true;
    return new ToolReducer(state, stepsOf(state), this, time);
  }

  /** Releases the results and notices of the last steps: in a durable group, once those steps are on the disks. */
  readonly #release = (): void => {
    this.#isReleasing = false;
    this.stepped(this.#shared as ToolState<M>);
    if (this.#results.length === 0 && this.#addressees.size === 0) return;
    const { session } = this;
    const results = this.#results;
    this.#results = [];
    if (this.#addressees.size === 0 && !this.durable) return this.receive(session, results);
    const updates = [...this.#addressees].map(
      ([client, ref]) => [ref, this.#windows.updateFor(client, this.#shared?.clients.get(client))] as const,
    );
    this.#addressees.clear();
    const letOut = () => {
      for (const [ref, update] of updates) if (!this.over) post(ref, update, timeOf(this));
      this.hasPosted = updates.length > 0;
      this.receive(session, results);
      this.hasPosted = false;
    };
    if (!this.durable) return letOut();
    this.#unsynced.set(results, letOut);
    this.#sync(results);
  };

  /** Releases these results and all earlier ones, once their steps are on the disks. */
  #sync(results: SessionResult[]): void {
    const synced = () => {
      for (const [earlier, letOut] of this.#unsynced) {
        if (!this.#unsynced.has(results)) return;
        this.#unsynced.delete(earlier);
        letOut();
      }
    };
    // a loss belongs to an earlier session. Otherwise a flush fails only with the session, whose end fails the calls
    const failed = (error: unknown) =>
      error instanceof FlushFailed && this.#unsynced.has(results) && this.#sync(results);
    flush(this.member).then(synced, failed);
  }

  /** When the next tick is due: at once if `clockOffset` has changed, and the logs must record that. */
  #deadline({ machine, lead: logged = 0 }: ToolState<M>): Deadline<ToolMessage> | undefined {
    const due = machine.due?.();
    if (due === undefined) return undefined;
    const isOffsetNew = this.durable && this.#isOldest && Math.abs(this.clockOffset - logged) > skewMillisMax;
    return new TickDeadline(this, isOffsetNew ? 0 : due);
  }

  /** Ends the sessions of clients whose nodes are out of the domain. */
  #dismissClients(): void {
    if (!this.#isOldest || !this.#domain || !this.#shared) return;
    const { number, nodes } = this.#domain;
    const gone = [...this.#shared.clients]
      .filter(([session, { domainView }]) => domainView <= number && !nodes.some(({ id }) => id === nodeOf(session)))
      .map(([session]) => session);
    if (gone.length > 0) this.announce(['end', gone]);
  }

  /** Sends a message that belongs to no session. Calls `again` a little later if the node's queue is full. */
  protected announce(message: ToolMessage, again = (): void => this.announce(message)): void {
    this.attempt(() => multicast(this.member, message, uniformly), again);
  }
}
