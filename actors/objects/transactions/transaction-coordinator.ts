/**
 * One attempt at its root (rules Y1 and Y4). It lives in memory alone, so no later term can commit it.
 *
 * Invariant: it ends once, by staging the end of its call or by giving way.
 */
import { isError } from '../model/answer.js';
import type { Activation } from '../coordinator/coordinator.js';
import { CallFailed } from '../model/errors.js';
import type { Invocation } from '../coordinator/invocation.js';
import type { Ending } from '../journal/ending.js';
import { addressOf } from '../model/origin.js';
import { Run } from '../run/run.js';
import { AtomicCalls, type Branch, readBack } from './atomic-calls.js';
import type { LockRequest, Host, Lock } from './lock.js';
import type { Messenger } from './messenger.js';
import { isSameObject, noIntent } from '../replica/records/transactions.js';
import type {
  Attempt,
  ObjectId,
  RestartReason,
  AttemptOptions,
  LockedObject,
  VisitReply,
} from '../replica/records/transactions.js';
import type { TransactionContext } from './context.js';

/** A call of an atomic method, through all its attempts. */
export interface RootCall extends Host {
  readonly activation: Activation;
  readonly lock: Lock;
  readonly invocation: Invocation;
  /** Why no further run may begin. */
  refusal(): CallFailed | undefined;
}

/** After so many milliseconds, the object that it waits for may be waiting for any guest. Earlier ones would starve the queue. */
const asideMillis = 500;

const noTips: ReadonlyMap<string, string> = new Map();

/** One attempt. */
export class TransactionCoordinator implements LockRequest, Branch {
  readonly attempt: Attempt;
  readonly messenger: Messenger;
  readonly tips = noTips;
  onGrant = (): void => undefined;
  #resolve!: (retreat: RestartReason | undefined) => void;
  /** Undefined if no further attempt is needed. */
  readonly ended = new Promise<RestartReason | undefined>((resolve) => {
    this.#resolve = resolve;
  });
  #isOver = false;
  /** By address: the other objects that it may have locked. */
  readonly #locked = new Map<string, ObjectId>();
  #begun: Run | undefined;

  constructor(
    private readonly context: TransactionContext,
    private readonly call: RootCall,
    readonly terms: AttemptOptions,
  ) {
    this.attempt = terms.attempt;
    this.messenger = context.messenger;
  }

  /** A run picks its code when it is made. So that waits for the root's lock: until then the state may get a new version. */
  get #run(): Run {
    if (this.#begun) return this.#begun;
    const { activation, invocation } = this.call;
    const callsOf = (run: Run): AtomicCalls => new AtomicCalls(run, this);
    this.#begun = new Run(this.context.coordinator, activation.key, invocation.origin, callsOf, invocation.onStream);
    this.#begun.method = this.attempt.method;
    return this.#begun;
  }

  /** Locks these objects in their order, among them the root, and runs the method. */
  async begin(order: readonly ObjectId[]): Promise<void> {
    const { activation, invocation } = this.call;
    for (const place of order) {
      // whoever holds nothing can close no cycle
      const patience = place === order[0] ? Infinity : this.terms.patience;
      await (isSameObject(place, this.attempt.root) ? this.#lockRoot(patience) : this.#lockOther(place, patience));
      if (this.#isOver) return;
    }
    if (invocation.isCancelled?.()) return this.abort();
    const run = this.#run;
    const refusal = this.call.refusal();
    if (refusal) return this.#decide({ ...run.abort(refusal), verdict: 'none' });
    run.innerCalls();
    const end = (ending: Ending): void => this.#decide(ending);
    return this.context.executor.execute(activation, { ...invocation, end }, run, activation.stored);
  }

  /** Answers a read of the root. */
  readBack(): VisitReply {
    return readBack(this.#run);
  }

  onWound(): void {
    this.abort({ why: 'wounded' });
  }

  onBlocked(): void {
    this.abort({ why: 'blocked', at: this.attempt.root });
  }

  onRetreat(retreat: RestartReason): void {
    this.abort(retreat);
  }

  onLocked(address: string, place: ObjectId): void {
    if (this.#locked.has(address)) return;
    this.#locked.set(address, place);
    if (this.#isOver) this.#unlock([place]);
  }

  onComplete(touched: Iterable<LockedObject>): void {
    const tips = [...touched].filter(({ tip }) => tip !== noIntent).map(({ place, tip }) => ({ place, tip }));
    if (tips.length > 0) this.#run.effects.push({ kind: 'decide', id: this.attempt.id, tips });
  }

  /** Ends it without a commit, unless it has ended. No record is needed for that. */
  abort(retreat?: RestartReason): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#unlock(this.#locked.values());
    this.#begun?.rollBack();
    this.call.lock.release(this);
    this.#resolve(retreat);
  }

  #lockRoot(patience: number): Promise<void> {
    this.call.admits = undefined;
    return new Promise((resolve) => {
      this.onGrant = resolve;
      this.call.lock.claim(this, patience);
    });
  }

  /** If that fails, the method meets the cause itself. */
  async #lockOther(place: ObjectId, patience: number): Promise<void> {
    const address = addressOf(place.kind, place.key);
    this.onLocked(address, place);
    const visit = { kind: 'visit', ...this.terms, patience, tips: noTips, work: 'lock' } as const;
    const visited = this.messenger.request<VisitReply>(place, visit);
    this.#admit((caller) => caller === address || caller === '');
    const cancel = this.context.coordinator.env.after(asideMillis, () => this.#admit(() => true));
    const reply = await visited;
    cancel();
    if (!(reply instanceof CallFailed) && 'retreat' in reply) this.abort(reply.retreat);
  }

  #admit(admits: Host['admits']): void {
    if (this.#isOver) return;
    this.call.admits = admits;
    this.call.lock.advance();
  }

  #decide(ending: Ending): void {
    const { context } = this;
    if (this.#isOver) return;
    this.call.invocation.end(ending, this.#run);
    this.#isOver = true;
    // an error also tells what the method has read, so its locks stay as long
    this.messenger.safely(() => {
      const { id } = this.attempt;
      context.coordinator.runtime.report.ends[isError(ending.answer) ? 'aborted' : 'committed'] += 1;
      const { tips = [] } = context.coordinator.rows.decisions.get(id) ?? {};
      const written = new Set(tips.map(({ place }) => addressOf(place.kind, place.key)));
      if (written.size > 0) void context.announce(id, tips);
      this.#unlock([...this.#locked].flatMap(([address, place]) => (written.has(address) ? [] : place)));
    });
    this.call.lock.release(this);
    this.#resolve(undefined);
  }

  /** An object that does not hear this asks. */
  #unlock(places: Iterable<ObjectId>): void {
    const settle = { kind: 'settle', id: this.attempt.id, tip: noIntent } as const;
    for (const place of places) void this.messenger.request(place, settle);
  }
}
