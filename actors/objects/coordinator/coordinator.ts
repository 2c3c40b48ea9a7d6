/**
 * Runs the tasks of a shard's objects during one term. Each key has a queue, and goes on from its last outcome before
 * that is confirmed. The outcomes of one turn are a *round*: one commit for each key, and one confirmation for all.
 *
 * Invariant: nothing but progress leaves for a caller before its round is confirmed.
 */
import type { FullEnvironment } from '../../groups/api/index.js';
import { GatewayGroup } from '../client/gateway-group.js';
import type { Packed } from '../../storage/codec/packed.js';
import { assert, must } from '../model/assert.js';
import type { Code, ObjectType } from '../model/definition.js';
import { CallFailed } from '../model/errors.js';
import { encodeEffect, type ObjectTerm } from '../replica/codec.js';
import { listingIn } from '../replica/index-entries.js';
import { type Effect, weightOf } from '../replica/records/shard.js';
import { BackReferences } from '../replica/rows/back-references.js';
import type { ObjectItems } from '../replica/rows/object-items.js';
import type { Later, Rows } from '../replica/rows/rows.js';
import { failure, type Outcome } from '../run/outcome.js';
import type { Run, Runner } from '../run/run.js';
import { Activation, type Task, type Work } from './activation.js';
import type { TypeRuntime } from './runtime.js';
import { turnMillis } from './turns.js';

/** Keeps the entries of objects in indexes: see indexes/indexer.ts. */
export interface Lister {
  /** False while the shard has no entries, and writes none. */
  readonly hasEntries: boolean;
  /** The effect that brings an object's entries up to the state that these effects have staged, if they differ. */
  follow(activation: Activation, effects: readonly Effect[]): Effect | undefined;
}

/** The commits of one turn. */
interface Round {
  readonly number: number;
  readonly changed: Activation[];
  bytes: number;
  /** What waits for its confirmation. */
  readonly waiting: (() => void)[];
}

/** A key has so many tasks in a turn. Then others come first. */
const tasksMax = 64;
/** For so long after another key's call, a key with a long queue pauses after so many tasks. In milliseconds. */
const pace = { memory: 100, tasks: 8, pause: 1 };

/** A commit that has waited for so many milliseconds counts as a cause of delays. */
const slowCommitMillis = 250;

/** The coordinator of one shard. */
export class Coordinator implements Runner {
  readonly env: FullEnvironment;
  readonly type: ObjectType;
  /** As far as this replica has applied them. */
  readonly rows: Rows;
  readonly #activations = new Map<string, Activation>();
  readonly #runnable = new Set<Activation>();
  readonly #runs = new Set<Run>();
  /** No file has objects that live in memory, so only durable ones need these. */
  readonly #backReferences: BackReferences | undefined;
  #lister: Lister | undefined;
  /** Gives an effect that has to commit before any other that is staged from now on. */
  overdue: (() => Effect | undefined) | undefined;
  #round: Round = { number: 1, changed: [], bytes: 0, waiting: [] };
  #unconfirmedBytes = 0;
  /** When each round that is not confirmed yet was sealed. */
  readonly #sealedAt: number[] = [];
  #loads = 0;
  #isDue = false;
  #isOver = false;
  /** The key of the last task, and when a task last followed that of another key. */
  #lastKey: string | undefined;
  #sharedAt = -Infinity;
  readonly #refusals = new Set<(isSafe: false) => void>();
  readonly #eventListeners: ((key: string, event: Packed) => void)[] = [];
  readonly #removalListeners: ((key: string) => void)[] = [];
  readonly #endListeners: (() => void)[] = [];

  constructor(
    readonly runtime: TypeRuntime,
    readonly term: ObjectTerm,
  ) {
    this.env = runtime.env;
    this.type = runtime.type;
    this.rows = runtime.store.rowsOf(term.shared);
    this.#backReferences = this.type.isDurable ? new BackReferences(this.type) : undefined;
    term.signal.addEventListener('abort', () => this.#end());
  }

  /** True once the term has ended. Nothing commits then, and the next coordinator goes on. */
  get isOver(): boolean {
    return this.#isOver;
  }

  get code(): Code {
    const code = this.type.versions.find(({ version = 0 }) => version === this.term.version);
    return must(code, 'a coordinator has the version that its shard runs');
  }

  /** By key. */
  get activations(): ReadonlyMap<string, Activation> {
    return this.#activations;
  }

  /** The runs that await something, the oldest first. */
  get runs(): ReadonlySet<Run> {
    return this.#runs;
  }

  /** True while a load waits for rows. */
  get isLoading(): boolean {
    return this.#loads > 0;
  }

  /** True while so much is unconfirmed that further effects should wait. */
  get isCongested(): boolean {
    return this.#unconfirmedBytes > this.type.bytesMax;
  }

  get commitDelay(): string | undefined {
    const millis = Math.round(this.env.elapsed() - (this.#sealedAt[0] ?? Infinity));
    if (millis < slowCommitMillis) return undefined;
    return `a commit of '${this.type.name}' has waited ${millis} ms for its replicas and their disks`;
  }

  get directory(): Runner['directory'] {
    return this.runtime.directory;
  }

  get gateways(): unknown {
    return GatewayGroup.of(this.env.system).target;
  }

  get pauses(): Runner['pauses'] {
    return this.runtime.pauses;
  }

  /** Call it once, before the first task. */
  keepEntries(lister: Lister): void {
    assert(!this.#lister && this.#activations.size === 0, 'each commit of a term has the same lister');
    this.#lister = lister;
  }

  /** `listener` gets each event when it is confirmed, in the order in which the replicas have it. */
  onEvent(listener: (key: string, event: Packed) => void): void {
    this.#eventListeners.push(listener);
  }

  /** `listener` gets the key of each object whose removal is staged. */
  onRemoval(listener: (key: string) => void): void {
    this.#removalListeners.push(listener);
  }

  /** Calls `listener` when the term is over, and its runs have been aborted. */
  onEnd(listener: () => void): void {
    this.#endListeners.push(listener);
  }

  addressOf(target: unknown, message: unknown): ReturnType<ObjectTerm['addressOf']> {
    return this.term.addressOf(target, message);
  }

  refOf(key: string): unknown {
    return this.runtime.refOf(key);
  }

  isStored(key: string): boolean {
    return this.#activations.get(key)?.stored !== undefined;
  }

  itemsOf(key: string): ObjectItems {
    return must(this.#activations.get(key), 'only a task reads the rows of its key').items;
  }

  noteRun(run: Run, isOver: boolean): void {
    if (isOver) this.#runs.delete(run);
    else this.#runs.add(run);
  }

  /** See `Run.mayBeSlow`. */
  shouldTime(run: Run): boolean {
    return run.mayBeSlow(Boolean(this.#activations.get(run.key)?.tasks.length));
  }

  warn(topic: string, text: string): void {
    this.runtime.notices.warn(topic, text);
  }

  spend(millis: number): void {
    this.runtime.port.spend(this.term.shard, millis);
  }

  traceOf(method: string): Uint8Array | undefined {
    const span = this.runtime.port.span(method);
    span?.end();
    return span?.context;
  }

  /** Says what has a key, and how many wait for it. Undefined if nothing does. */
  occupationOf(key: string): string | undefined {
    const activation = this.#activations.get(key);
    if (!activation?.isBusy) return undefined;
    const { activity, tasks } = activation;
    const what = typeof activity === 'string' ? `${this.type.title(key)} waits for ${activity}` : activity.progress;
    return tasks.length > 0 ? `${what}, and its queue has ${tasks.length} more` : what;
  }

  /** Tells the log and `explain` that the queue of a key, or of its lock, has begun to shed its surplus. */
  readonly noteOverload = (key: string): void => {
    const what = `${this.type.title(key)} is overloaded, and refuses the calls that it cannot serve in time as busy`;
    this.runtime.notices.warnOfObject(
      'overload',
      key,
      `${what}: make its methods quicker, or spread the work over more keys`,
    );
  };

  /** The outcome of a call that a limit refuses. */
  busy(key: string, why: string): Outcome {
    return failure(this.type, new CallFailed('busy', `${this.type.title(key)} is busy: ${why}`));
  }

  /** As `Rows.load`, but `then` is not called once the term is over. A task that returns the result keeps its key. */
  load<T>(dryRun: () => unknown, then: () => Later<T>): Later<T | undefined> {
    this.#loads += 1;
    return this.rows.load<T | undefined>(dryRun, () => {
      this.#loads -= 1;
      return this.#isOver ? undefined : then();
    });
  }

  /** Puts work behind that of its key. */
  enqueue(key: string, work: Work, options?: Omit<Task, 'work'>): void {
    this.#add(key, { work, ...options }, 'last');
  }

  /** Puts work before the tasks of its key that have not begun. */
  enqueueFirst(key: string, work: Work): void {
    this.#add(key, { work }, 'first');
  }

  /** True if this work waits for no other, but only for its key's state or for a turn. */
  isNext(key: string, work: Work): boolean {
    const activation = this.#activations.get(key);
    return activation?.tasks[0]?.work === work && (!activation.isLoaded || this.#runnable.has(activation));
  }

  /** Lets `amend` stage effects that no run depends on, without waiting for the key's tasks. */
  interpose(key: string, amend: (activation: Activation) => void): void {
    const activation = this.#activations.get(key);
    if (activation?.isBusy && activation.isLoaded) return amend(activation);
    this.enqueueFirst(key, amend);
  }

  /** Adds effects to the key's next commit. They commit together, and with the object's entries in indexes. */
  stage(activation: Activation, effects: readonly Effect[]): void {
    if (this.#isOver || effects.length === 0) return;
    if (this.#round.bytes > this.type.bytesMax) this.#seal();
    const overdue = this.overdue?.();
    if (overdue) this.#stage(activation, [overdue]);
    const before = activation.stored;
    this.#stage(activation, this.#backReferences?.attachTo(activation.key, effects) ?? effects);
    if (before !== activation.stored) this.#followState(activation, before, effects);
    this.#wake();
  }

  /** Commits an effect that concerns no object. A key of the shard's own carries it. */
  stageForShard(effect: Effect, onConfirmed?: () => void): void {
    this.enqueue(`\0shard ${this.term.shard}`, (activation) => {
      this.stage(activation, [effect]);
      if (onConfirmed) this.whenConfirmed(onConfirmed);
    });
  }

  /** Calls `then` when all so far is confirmed, in order; never if the term ends first. */
  whenConfirmed(then: () => void): void {
    this.#round.waiting.push(then);
    this.#wake();
  }

  /** As {@link whenConfirmed}. Resolves with false if the term ends first. */
  confirmed(): Promise<boolean> {
    return new Promise((resolve) => {
      if (this.#isOver) return resolve(false);
      this.#refusals.add(resolve);
      this.whenConfirmed(() => resolve(this.#refusals.delete(resolve)));
    });
  }

  #add(key: string, task: Task, where: 'first' | 'last'): void {
    const activation = this.#activations.get(key) ?? this.#activate(key);
    if (key !== this.#lastKey) this.#sharedAt = this.env.elapsed();
    this.#lastKey = key;
    activation.add(task, where);
    if (!activation.isBusy) this.#wake(activation);
    else if (activation.isLoaded && activation.tasks.length > 1) activation.shed(this.env.elapsed());
  }

  /** A key is busy until its state is there. No commit can change that meanwhile, since only its tasks make any. */
  #activate(key: string): Activation {
    const { states } = this.rows;
    const activation = new Activation(key, this.rows, this.noteOverload);
    this.#activations.set(key, activation);
    // a catalog may begin during the load, but no listing of this key
    const hasEntries = this.#lister?.hasEntries;
    const readListing = (): string => (hasEntries ? listingIn(this.rows, key) : '');
    if (!states) {
      activation.load(this.term.stateOf(key), readListing());
      activation.vacate();
      return activation;
    }
    const read = (): [Packed | undefined, string] => [states.get(key), readListing()];
    void this.load(read, () => {
      activation.load(...read());
      this.#wake(activation);
    });
    return activation;
  }

  #stage(activation: Activation, effects: readonly Effect[]): void {
    const round = this.#round;
    const bytes = weightOf(effects);
    if (activation.stage(effects, round.number)) round.changed.push(activation);
    round.bytes += bytes;
    this.#unconfirmedBytes += bytes;
    for (const effect of effects) {
      if (effect.kind === 'remove') for (const listener of this.#removalListeners) listener(activation.key);
      if (effect.kind === 'remove' || effect.kind === 'items') round.waiting.push(activation.items.stage(effect));
    }
  }

  /** Stages what follows from a new state: the count of stored objects, and the entries in indexes. */
  #followState(activation: Activation, before: Packed | undefined, effects: readonly Effect[]): void {
    if (this.rows.states && (before === undefined || activation.stored === undefined))
      this.#stage(activation, [{ kind: 'count', more: before === undefined ? 1 : -1 }]);
    const listing = this.#lister?.follow(activation, effects);
    if (listing) this.#stage(activation, [listing]);
  }

  #wake(activation?: Activation): void {
    if (activation) this.#runnable.add(activation);
    if (!this.#isDue) this.runtime.turns.take((until) => this.#turn(until));
    this.#isDue = true;
  }

  #turn(until: number): void {
    for (const activation of [...this.#runnable]) {
      this.#runnable.delete(activation);
      if (!this.#work(activation, until)) break;
    }
    if (this.#isOver) return;
    this.#seal();
    this.#isDue = false;
    if (this.#runnable.size > 0) this.#wake();
  }

  /** False if the turn's time is up. */
  #work(activation: Activation, until: number): boolean {
    const { tasks } = activation;
    let now = this.env.elapsed();
    for (let done = 0; done < tasksMax && now < until && tasks.length > 0 && !this.#isOver; done++) {
      if (activation.pausesAfter(pace.tasks, until - this.#sharedAt < pace.memory)) {
        this.env.after(pace.pause, () => this.#wake(activation));
        return true;
      }
      const pending = activation.runNext(now);
      now = this.env.elapsed();
      if (!pending) continue;
      // a method that awaits no I/O need not wait for the next turn
      void pending.then(() => this.#work(activation, until - turnMillis / tasksMax));
      return now < until;
    }
    activation.vacate();
    if (tasks.length > 0) this.#wake(activation);
    else if (activation.isIdle) this.#activations.delete(activation.key);
    return now < until;
  }

  #seal(): void {
    const { number, changed, bytes, waiting } = this.#round;
    if (changed.length + waiting.length === 0) return;
    this.#round = { number: number + 1, changed: [], bytes: 0, waiting: [] };
    const events: { key: string; event: Packed }[] = [];
    for (const activation of changed) {
      const { key } = activation;
      const effects = activation.takeStaged();
      for (const effect of effects) if (effect.kind === 'emit') events.push({ key, event: effect.event });
      this.term.commit(key, effects.map(encodeEffect));
    }
    this.#sealedAt.push(this.env.elapsed());
    void this.term.confirmed().then((isSafe) => {
      this.#sealedAt.shift();
      if (!isSafe || this.#isOver) return;
      this.#unconfirmedBytes -= bytes;
      assert(this.#unconfirmedBytes >= 0, 'a round is confirmed once');
      for (const activation of changed) {
        activation.confirm(number);
        if (activation.isIdle) this.#activations.delete(activation.key);
      }
      for (const { key, event } of events) for (const listener of this.#eventListeners) listener(key, event);
      for (const then of waiting) then();
    });
  }

  #end(): void {
    this.#isOver = true;
    for (const run of this.#runs) run.replace();
    for (const refuse of this.#refusals) refuse(false);
    for (const listener of this.#endListeners) listener();
  }
}
