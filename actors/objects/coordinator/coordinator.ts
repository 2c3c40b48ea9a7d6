/**
 * Runs the methods of a shard's objects during one term. Each key has a queue, and goes on from its last outcome before
 * that is confirmed. The outcomes of one turn are a *round*: one commit for each key, and one confirmation for all.
 *
 * Invariant: nothing but progress leaves for a caller before its round is confirmed.
 */
import type { Observable } from 'rxjs';
import type { FullEnvironment } from '../../api/index.js';
import type { FullPort } from '../../sharding/index.js';
import type { Packed } from '../../common/packing.js';
import { assert, must } from '../model/assert.js';
import type { TransactionReport } from '../transactions/report.js';
import type { ShardClient } from '../client/shard-client.js';
import { ObjectItems } from '../replica/rows/object-items.js';
import type { ObjectType } from '../model/definition.js';
import { CallFailed } from '../model/errors.js';
import { type Catalog, listingIn } from '../replica/index-entries.js';
import type { IndexSet } from '../indexes/index-set.js';
import type { IndexMetrics } from '../indexes/metrics.js';
import type { Found, IndexQuery } from '../client/query-wire.js';
import type { CallTarget } from '../replica/records/journals.js';
import type { Slots } from '../serving/slots.js';
import type { Notices } from '../model/notices.js';
import type { Quota } from './quota.js';
import type { ReceiptBudget } from '../serving/receipt-budget.js';
import { encodeEffect, type ObjectTerm } from '../replica/codec.js';
import { type Effect, weightOf } from '../replica/records/shard.js';
import type { Later, Rows, RowStore } from '../replica/rows/rows.js';
import { failure, type Outcome, type Run, type Runner } from '../run/run.js';
import { turnMillis, type Turns } from './turns.js';

/** What the coordinators of one kind share in a process. */
export interface TypeRuntime {
  readonly env: FullEnvironment;
  readonly type: ObjectType;
  readonly port: FullPort;
  readonly store: RowStore;
  readonly slots: Slots;
  /** By method: the keys that are in memory for their due letters. */
  readonly admitted: Map<string, number>;
  readonly quota: Quota;
  readonly receiptBudget: ReceiptBudget;
  readonly notices: Notices;
  readonly pauses: Runner['pauses'];
  readonly report: TransactionReport;
  readonly metrics: IndexMetrics;
  readonly turns: Turns;
  /** The ids of the domain's nodes, now and after each change. */
  readonly nodes: Observable<readonly string[]>;
  /** The size of the transcripts that are kept after their runs. */
  transcriptBytes: number;
  readonly directory: Runner['directory'];
  refOf(key: string): unknown;
  /** The client for an object of any kind. Undefined unless this system has spawned that kind. */
  clientAt(place: CallTarget): ShardClient | undefined;
  /** Asks all groups about an index, once. */
  survey(query: IndexQuery): Promise<Found>;
}

/** Work that has its key to itself. It never throws or rejects. */
export interface Task {
  (activation: Activation): Promise<void> | void;
  /** The address of the object whose ordinary method waits for it; '' if that is unknown. See rule Y7. */
  awaitedBy?: string | undefined;
}

/** What a coordinator needs of indexes/indexer.ts. */
export interface Indexing {
  readonly catalog: Catalog | undefined;
  refresh(): IndexSet | undefined;
  canList(key: string, states: readonly (Packed | undefined)[]): boolean;
  prepare(key: string, states: readonly (Packed | undefined)[]): Promise<CallFailed | undefined>;
  compare(activation: Activation): void;
  follow(activation: Activation, effects?: readonly Effect[], lent?: string): Effect | undefined;
  end(): void;
}

/** A key has so many runs in a turn. Then others come first. */
const runsMax = 64;
/** For so long after another key's call, a key with a long queue pauses after so many runs. In milliseconds. */
const pace = { memory: 100, runs: 8, pause: 1 };

/** An object with work, or with unconfirmed commits. */
export class Activation {
  readonly tasks: Task[] = [];
  isBusy = false;
  /** The effects for its next commit, and the round of its last. */
  readonly draft: Effect[] = [];
  round = 0;
  /** The calls of other objects' methods that wait for it or run. */
  awaited = 0;
  /** Its runs since its last pause. */
  streak = 0;
  /** Names its entries in indexes, as staged. Undefined until its state is there. */
  listing: string | undefined;
  /** See transactions/pins.ts. */
  isPinnable = false;
  pin: Promise<void> | undefined;
  /** See `Coordinator.itemsOf`. */
  items: ObjectItems | undefined;
  /** Gets its effects, also those of transactions to which its task gives way. */
  onStaged: ((effects: readonly Effect[]) => void) | undefined;

  constructor(
    readonly key: string,
    public stored: Packed | undefined,
  ) {}
}

/** The coordinator of one shard. */
export class Coordinator implements Runner {
  readonly env: FullEnvironment;
  readonly type: ObjectType;
  /** As far as this replica has applied them. */
  readonly rows: Rows;
  /** The loads that wait for rows. */
  loads = 0;
  readonly runs = new Set<Run>();
  readonly activations = new Map<string, Activation>();
  /** Gets each event when it is confirmed, in the order in which the replicas have it. */
  onEvent?: (key: string, event: Packed) => void;
  /** Gets the effects of a key before they are staged, and returns those to stage. */
  amend = (_key: string, effects: readonly Effect[]): readonly Effect[] => effects;
  /** Called when the removal of an object is confirmed. */
  onRemoved = (): void => undefined;
  /** Set before the first task. */
  indexer: Indexing | undefined;
  isOver = false;
  readonly #runnable = new Set<Activation>();
  /** The open round: its number, the keys with drafts, their size, and what waits for it. */
  #round = { number: 1, changed: [] as Activation[], bytes: 0, waiting: [] as (() => void)[] };
  #unconfirmedBytes = 0;
  #isDue = false;
  /** The key of the last task, and when a task last followed that of another key. */
  #lastKey: string | undefined;
  #sharedAt = -Infinity;
  readonly #refusals = new Set<(isSafe: false) => void>();

  constructor(
    readonly runtime: TypeRuntime,
    readonly term: ObjectTerm,
  ) {
    this.env = runtime.env;
    this.type = runtime.type;
    this.rows = runtime.store.rowsOf(term.shared);
    term.signal.addEventListener('abort', () => {
      this.isOver = true;
      this.indexer?.end();
      for (const run of this.runs) run.replace();
      for (const refuse of this.#refusals) refuse(false);
    });
  }

  get version(): number {
    return this.term.version;
  }

  addressOf(target: unknown, message: unknown): ReturnType<ObjectTerm['addressOf']> {
    return this.term.addressOf(target, message);
  }

  get directory(): Runner['directory'] {
    return this.runtime.directory;
  }

  refOf(key: string): unknown {
    return this.runtime.refOf(key);
  }

  isStored(key: string): boolean {
    return this.activations.get(key)?.stored !== undefined;
  }

  itemsOf(key: string): ObjectItems {
    const activation = must(this.activations.get(key), 'only a task reads the rows of its key');
    activation.items ??= new ObjectItems(this.rows, key);
    return activation.items;
  }

  warn(topic: string, text: string): void {
    this.runtime.notices.warn(topic, text);
  }

  get pauses(): Runner['pauses'] {
    return this.runtime.pauses;
  }

  spend(millis: number): void {
    this.runtime.port.spend(this.term.shard, millis);
  }

  traceOf(method: string): Uint8Array | undefined {
    const span = this.runtime.port.span(method);
    span?.end();
    return span?.context;
  }

  /** As `Rows.load`, but `then` is not called once the term is over. A task that returns the result keeps its key. */
  load<T>(trial: () => unknown, then: () => Later<T>): Later<T | undefined> {
    this.loads += 1;
    return this.rows.load<T | undefined>(trial, () => {
      this.loads -= 1;
      return this.isOver ? undefined : then();
    });
  }

  /** Puts a task behind those of its key. */
  enqueue(key: string, task: Task): Activation {
    const activation = this.activations.get(key) ?? this.#activate(key);
    if (key !== this.#lastKey) this.#sharedAt = this.env.elapsed();
    this.#lastKey = key;
    activation.tasks.push(task);
    if (!activation.isBusy) this.#wake(activation);
    return activation;
  }

  /** True if this task waits for no other, but only for its key's state or for a turn. */
  isNext(key: string, task: Task): boolean {
    const activation = this.activations.get(key);
    return activation?.tasks[0] === task && (activation.listing === undefined || this.#runnable.has(activation));
  }

  /** Lets `amend` stage effects that no run depends on, without waiting for the key's tasks. */
  interpose(key: string, amend: (activation: Activation) => void): void {
    const activation = this.activations.get(key);
    if (activation?.isBusy && activation.listing !== undefined) return amend(activation);
    this.enqueueFirst(key, amend);
  }

  /** Puts a task before those of its key that have not begun. */
  enqueueFirst(key: string, task: Task): void {
    const { tasks } = this.enqueue(key, task);
    tasks.unshift(tasks.pop() as Task);
  }

  /** True if a run may count as slow, and then until its end. A stream is meant to take long, unless work waits for its key. */
  times(run: Run): boolean {
    run.isTimed ||= run.resumes === 0 || Boolean(this.activations.get(run.key)?.tasks.length);
    return run.isTimed;
  }

  /** True while so much is unconfirmed that further effects should wait. */
  get isCongested(): boolean {
    return this.#unconfirmedBytes > this.type.bytesMax;
  }

  /** The outcome of a call that a limit refuses. */
  busy(key: string, why: string): Outcome {
    return failure(this.type, new CallFailed('busy', `${this.type.title(key)} is busy: ${why}`));
  }

  /** Adds effects to the key's next commit. They commit together. */
  stage(activation: Activation, effects: readonly Effect[]): void {
    if (this.isOver || effects.length === 0) return;
    assert(activation.isBusy, 'only the task that has a key stages its effects');
    if (this.#round.bytes > this.type.bytesMax) this.#seal();
    activation.onStaged?.(effects);
    effects = this.amend(activation.key, effects);
    const round = this.#round;
    const bytes = weightOf(effects);
    const { draft } = activation;
    const before = activation.stored;
    const wasAbsent = before === undefined;
    if (activation.round !== round.number) round.changed.push(activation);
    activation.round = round.number;
    round.bytes += bytes;
    this.#unconfirmedBytes += bytes;
    for (const effect of effects) {
      if (effect.kind === 'remove') activation.stored = undefined;
      if (effect.kind === 'remove') round.waiting.push(this.onRemoved);
      if (effect.kind === 'remove' || effect.kind === 'items')
        round.waiting.push(this.itemsOf(activation.key).stage(effect));
      if (effect.kind === 'state') {
        activation.stored = effect.data;
        // only the last state travels
        const earlier = draft.findLastIndex(({ kind }) => kind === 'state');
        if (earlier >= 0) draft.splice(earlier, 1);
      }
      draft.push(effect);
    }
    if (this.rows.states && wasAbsent !== (activation.stored === undefined))
      draft.push({ kind: 'count', more: wasAbsent ? 1 : -1 });
    const listing = before === activation.stored ? undefined : this.indexer?.follow(activation, effects);
    if (listing) {
      const more = weightOf(listing);
      round.bytes += more;
      this.#unconfirmedBytes += more;
      draft.push(listing);
    }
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
      if (this.isOver) return resolve(false);
      this.#refusals.add(resolve);
      this.whenConfirmed(() => resolve(this.#refusals.delete(resolve)));
    });
  }

  /** A key is busy until its state is there. No commit can change that meanwhile, since only its tasks make any. */
  #activate(key: string): Activation {
    const { states } = this.rows;
    const activation = new Activation(key, states ? undefined : this.term.stateOf(key));
    this.activations.set(key, activation);
    // a catalog may begin during the load, but no listing of this key
    const isIndexed = this.indexer?.catalog !== undefined;
    const readListing = (): string => (isIndexed ? listingIn(this.rows, key) : '');
    if (!states) {
      activation.listing = readListing();
      return activation;
    }
    const read = (): [Packed | undefined, string] => [states.get(key), readListing()];
    activation.isBusy = true;
    void this.load(read, () => {
      [activation.stored, activation.listing] = read();
      this.#wake(activation);
    });
    return activation;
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
    if (this.isOver) return;
    this.#seal();
    this.#isDue = false;
    if (this.#runnable.size > 0) this.#wake();
  }

  /** False if the turn's time is up. */
  #work(activation: Activation, until: number): boolean {
    const { tasks } = activation;
    let hasTime = this.env.elapsed() < until;
    for (let runs = 0; runs < runsMax && hasTime && tasks.length > 0 && !this.isOver; runs++) {
      activation.isBusy = true;
      activation.streak += 1;
      if (activation.streak > pace.runs && tasks.length > pace.runs && until - this.#sharedAt < pace.memory) {
        activation.streak = 0;
        this.env.after(pace.pause, () => this.#wake(activation));
        return true;
      }
      const pending = tasks.shift()?.(activation);
      hasTime = this.env.elapsed() < until;
      if (!pending) continue;
      // a method that awaits no I/O need not wait for the next turn
      void pending.then(() => this.#work(activation, until - turnMillis / runsMax));
      return hasTime;
    }
    activation.isBusy = false;
    if (tasks.length > 0) this.#wake(activation);
    else if (activation.round === 0) this.activations.delete(activation.key);
    return hasTime;
  }

  #seal(): void {
    const { number, changed, bytes, waiting } = this.#round;
    if (changed.length + waiting.length === 0) return;
    this.#round = { number: number + 1, changed: [], bytes: 0, waiting: [] };
    const events: { key: string; event: Packed }[] = [];
    for (const { key, draft } of changed) {
      for (const effect of draft) if (effect.kind === 'emit') events.push({ key, event: effect.event });
      this.term.commit(key, draft.splice(0).map(encodeEffect));
    }
    void this.term.confirmed().then((isSafe) => {
      if (!isSafe || this.isOver) return;
      this.#unconfirmedBytes -= bytes;
      assert(this.#unconfirmedBytes >= 0, 'a round is confirmed once');
      for (const activation of changed) {
        if (activation.round !== number) continue;
        activation.round = 0;
        if (!activation.isBusy && activation.tasks.length === 0) this.activations.delete(activation.key);
      }
      for (const { key, event } of events) this.onEvent?.(key, event);
      for (const then of waiting) then();
    });
  }
}
