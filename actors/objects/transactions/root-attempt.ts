/**
 * One attempt at its root. It takes the part of the coordinator in two-phase commit (rules Y1 and Y4). It lives in memory
 * alone, so no later term can commit it.
 *
 * Invariant: it ends once, when the end of its call is staged, or by an abort.
 */
import type { Packed } from '../../storage/codec/packed.js';
import type { Activation } from '../coordinator/activation.js';
import type { Deadline } from '../coordinator/shedding.js';
import { assert, must } from '../model/assert.js';
import { CallFailed } from '../model/errors.js';
import { addressOf } from '../model/origin.js';
import {
  type Attempt,
  type AttemptOptions,
  isSameObject,
  type LockedObject,
  noIntent,
  type ObjectId,
  type RestartReason,
  type Side,
  type VisitReply,
} from '../replica/records/transactions.js';
import type { Run } from '../run/run.js';
import { type Branch, readBack, visitOf } from './atomic-calls.js';
import type { RunningAttempt, TransactionContext } from './context.js';
import type { Lock, LockRequest, Root } from './lock.js';
import type { Messenger } from './messenger.js';
import { awaitedAmong, joined } from './sides.js';

/** After so many milliseconds, the object that it waits for may be waiting for any call of the root. Earlier ones would starve the queue. */
const asideMillis = 500;

const noTips: ReadonlyMap<string, string> = new Map();

/** One attempt. */
export class RootAttempt implements LockRequest, Branch, RunningAttempt {
  readonly attempt: Attempt;
  readonly messenger: Messenger;
  readonly tips = noTips;
  #resolveEnd!: () => void;
  readonly ended = new Promise<void>((resolve) => {
    this.#resolveEnd = resolve;
  });
  #isOver = false;
  #restartReason: RestartReason | undefined;
  /** By address: the other objects that it may have locked. */
  readonly #locked = new Map<string, ObjectId>();
  #letsPass: Root['letsPass'];
  #onGrant: (() => void) | undefined;
  #run: Run | undefined;
  #queuedMillis = 0;
  #sides: readonly Side[] = [];

  constructor(
    private readonly context: TransactionContext,
    private readonly activation: Activation,
    private readonly lock: Lock,
    readonly options: AttemptOptions,
    readonly deadline: Deadline | undefined,
  ) {
    this.attempt = options.attempt;
    this.messenger = context.messenger;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Set if it was aborted, and another attempt has to follow. */
  get restartReason(): RestartReason | undefined {
    return this.#restartReason;
  }

  /** The time that it has spent in the moving queues of locks. */
  get queuedMillis(): number {
    return this.#queuedMillis;
  }

  get isUnderWay(): boolean {
    return this.#queuedMillis > 0 || this.activation.tasks.length > 0 || this.lock.length > 0;
  }

  /** See `Root.letsPass`. */
  get letsPass(): Root['letsPass'] {
    return this.#letsPass;
  }

  get stored(): Packed | undefined {
    return this.activation.stored;
  }

  /** Locks these objects in their order, among them the root. Resolves when it has them, or is over. */
  lockAll(order: readonly ObjectId[]): Promise<void> {
    const lockEach = async (): Promise<void> => {
      for (const object of order) {
        // whoever holds nothing can close no cycle
        const patience = object === order[0] ? Infinity : this.options.patience;
        const isRoot = isSameObject(object, this.attempt.root);
        await (isRoot ? this.#lockRoot(patience) : this.#lockOther(object, patience));
        if (this.#isOver) return;
      }
    };
    return new Promise((resolve) => {
      void this.ended.then(resolve);
      void lockEach().then(resolve);
    });
  }

  attach(run: Run): void {
    assert(!this.#run && this.lock.isHeldBy(this), 'an attempt runs its method once, under the lock of its root');
    this.#run = run;
  }

  readBack(): VisitReply {
    return readBack(must(this.#run, 'only a run reads its root'));
  }

  onGrant(): void {
    this.#onGrant?.();
  }

  onWound(): void {
    this.abort({ why: 'wounded' });
  }

  onBlocked(): void {
    this.abort({ why: 'blocked', at: this.attempt.root });
  }

  onQueued(millis: number): void {
    this.#queuedMillis += millis;
  }

  onSides(sides: readonly Side[]): void {
    this.#sides = joined(this.#sides, sides);
    const awaited = awaitedAmong(this.#sides);
    if (awaited !== undefined) this.abort({ why: 'switching', awaited });
  }

  onLocked(address: string, object: ObjectId): void {
    if (this.#locked.has(address)) return;
    this.#locked.set(address, object);
    if (this.#isOver) this.#unlock([object]);
  }

  /** The decision is one of the run's effects, so it commits with the root's state or not at all. */
  addDecision(locked: Iterable<LockedObject>): void {
    const tips = [...locked].filter(({ tip }) => tip !== noIntent).map(({ place, tip }) => ({ place, tip }));
    if (tips.length > 0) this.#run?.copy.add({ kind: 'decide', id: this.attempt.id, tips });
  }

  /** Ends it without a commit, unless it has ended. No record is needed for that. Without a reason, no attempt follows. */
  abort(reason?: RestartReason): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#restartReason = reason;
    this.#unlock(this.#locked.values());
    this.#run?.rollBack();
    this.#release();
  }

  /** Call it when the end of its call is staged, with the decision if there is one. */
  finish(end: 'committed' | 'aborted'): void {
    const { context, messenger } = this;
    assert(!this.#isOver && this.lock.isHeldBy(this), 'only an attempt that has the lock of its root decides');
    this.#isOver = true;
    // an error also tells what the method has read, so its locks stay as long
    messenger.safely(() => {
      const { id } = this.attempt;
      messenger.report.ends[end] += 1;
      const { tips = [] } = context.coordinator.rows.decisions.get(id) ?? {};
      const written = new Set(tips.map(({ place }) => addressOf(place.kind, place.key)));
      if (written.size > 0) void context.announce(id, tips);
      this.#unlock([...this.#locked].flatMap(([address, object]) => (written.has(address) ? [] : object)));
    });
    this.#release();
  }

  #release(): void {
    this.lock.release(this);
    this.#resolveEnd();
  }

  #lockRoot(patience: number): Promise<void> {
    this.#letsPass = undefined;
    return new Promise((resolve) => {
      this.#onGrant = resolve;
      this.lock.acquire(this, patience);
    });
  }

  /** If that fails, the method meets the cause itself. */
  async #lockOther(object: ObjectId, patience: number): Promise<void> {
    const address = addressOf(object.kind, object.key);
    this.onLocked(address, object);
    const { env } = this.context.coordinator;
    const since = env.elapsed();
    const replied = this.messenger.request<VisitReply>(object, { ...visitOf(this, noTips, 'lock'), patience });
    this.#letPass((caller) => caller === address || caller === '');
    const cancel = env.after(asideMillis, () => this.#letPass(() => true));
    const reply = await replied;
    cancel();
    if (reply instanceof CallFailed) return;
    if ('retreat' in reply) this.abort(reply.retreat);
    else if (reply.queuedAgo !== undefined) this.onQueued(env.elapsed() - since);
  }

  #letPass(letsPass: Root['letsPass']): void {
    if (this.#isOver) return;
    this.#letsPass = letsPass;
    this.lock.advance();
  }

  /** An object that does not hear this asks. */
  #unlock(objects: Iterable<ObjectId>): void {
    const settle = { kind: 'settle', id: this.attempt.id, tip: noIntent } as const;
    for (const object of objects) void this.messenger.request(object, settle);
  }
}
