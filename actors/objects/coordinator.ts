/**
 * Runs the methods of a shard's objects during one term. Each key has a queue, and goes on from its last outcome before
 * that is confirmed. The outcomes of one turn are a *round*: one commit for each key, and one confirmation for all.
 *
 * Invariant: nothing leaves for a caller before its round is confirmed.
 */
import type { Environment } from '../index.js';
import type { LayerPort } from '../sharding/index.js';
import type { Packed } from '../common/packing.js';
import { obstacleTo } from './crowding.js';
import type { Kind } from './definition.js';
import { CallFailed } from './errors.js';
import type { Origin } from './nesting.js';
import { beginObserved } from './observing.js';
import type { Effect, ObjectTerm } from './replica.js';
import { failure, type Outcome, Run, type Runner, weightOf } from './run.js';

/** Work that has its key to itself. It never throws or rejects. */
export type Task = (activation: Activation) => Promise<void> | void;

/** A key has so many runs in a turn, and a shard so many milliseconds. Then others come first. */
const runsMax = 64;
const turnMillis = 5;
/** For so long after another key's call, a key with a long queue pauses after so many runs. In milliseconds. */
const pace = { memory: 100, runs: 8, pause: 1 };
/** A run that waits for room looks again after so many milliseconds. */
const pollMillis = 20;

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

  constructor(
    readonly key: string,
    public stored: Packed | undefined,
  ) {}
}

/** The coordinator of one shard. */
export class Coordinator implements Runner {
  readonly runs = new Set<Run>();
  readonly activations = new Map<string, Activation>();
  /** Gets each event when it is confirmed, in the order in which the replicas have it. */
  onEvent?: (key: string, event: Packed) => void;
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
    readonly env: Environment,
    readonly kind: Kind,
    readonly term: ObjectTerm,
    private readonly port: LayerPort,
    readonly refOf: (key: string) => unknown,
  ) {
    term.signal.addEventListener('abort', () => {
      this.isOver = true;
      for (const run of this.runs) run.abort(new CallFailed('ended', `another coordinator runs ${run.title} again`));
      for (const refuse of this.#refusals) refuse(false);
    });
  }

  get version(): number {
    return this.term.version;
  }

  addressOf(target: unknown, message: unknown): ReturnType<ObjectTerm['addressOf']> {
    return this.term.addressOf(target, message);
  }

  traceOf(method: string): Uint8Array | undefined {
    const span = this.port.span(method);
    span?.end();
    return span?.context;
  }

  /** Puts a task behind those of its key. */
  enqueue(key: string, task: Task): Activation {
    let activation = this.activations.get(key);
    if (!activation) this.activations.set(key, (activation = new Activation(key, this.term.stateOf(key))));
    if (key !== this.#lastKey) [this.#lastKey, this.#sharedAt] = [key, this.env.elapsed()];
    activation.tasks.push(task);
    if (!activation.isBusy) this.#wake(activation);
    return activation;
  }

  /** Runs a method. Calls `end` when there is room for its effects, unless the term is over first. */
  run(
    activation: Activation,
    call: Packed,
    origin: Origin,
    end: (outcome: Outcome, run: Run) => void,
  ): Promise<void> | void {
    const { key, stored } = activation;
    const run = new Run(this, key, origin);
    const admit = (outcome: Outcome, patience = this.kind.limits.timeLimit): Promise<void> | void => {
      if (this.isOver) return;
      if (outcome.effects.length === 0) return end(outcome, run);
      if (this.#unconfirmedBytes > this.kind.bytesMax) return this.confirmed().then(() => admit(outcome, patience));
      const obstacle = obstacleTo(this.term, run, outcome.effects, patience > 0, activation.awaited > 0);
      if (!obstacle?.waits) return end(obstacle ? this.busy(key, obstacle.why) : outcome, run);
      const pause = new Promise<void>((resolve) => this.env.after(pollMillis, resolve));
      return pause.then(() => admit(outcome, patience - pollMillis));
    };
    const outcome = beginObserved(this.port, run, stored, call);
    return outcome instanceof Promise ? outcome.then(admit) : admit(outcome);
  }

  /** The outcome of a call that a limit refuses. */
  busy(key: string, why: string): Outcome {
    return failure(this.kind, new CallFailed('busy', `${this.kind.title(key)} is busy: ${why}`));
  }

  /** Adds effects to the key's next commit. They commit together. */
  stage(activation: Activation, effects: readonly Effect[]): void {
    if (this.#round.bytes > this.kind.bytesMax) this.#seal();
    const [round, bytes] = [this.#round, weightOf(effects)];
    const { draft } = activation;
    if (activation.round !== round.number) round.changed.push(activation);
    activation.round = round.number;
    round.bytes += bytes;
    this.#unconfirmedBytes += bytes;
    for (const effect of effects) {
      if (effect[0] === 'state' || effect[0] === 'remove') activation.stored = effect[1];
      // only the last state travels
      const earlier = effect[0] === 'state' ? draft.findLastIndex(([kind]) => kind === 'state') : -1;
      if (earlier >= 0) draft.splice(earlier, 1);
      draft.push(effect);
    }
    this.#wake();
  }

  /** Commits an effect that concerns no object. A key of the shard's own carries it. */
  stageForShard(effect: Effect): void {
    this.enqueue(`\0shard ${this.term.shard}`, (activation) => this.stage(activation, [effect]));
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

  #wake(activation?: Activation): void {
    if (activation) this.#runnable.add(activation);
    if (!this.#isDue) this.env.beforeSend(() => this.#turn());
    this.#isDue = true;
  }

  #turn(): void {
    const until = this.env.elapsed() + turnMillis;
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
      if (++activation.streak > pace.runs && tasks.length > pace.runs && until - this.#sharedAt < pace.memory) {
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
    const events: [key: string, event: Packed][] = [];
    for (const { key, draft } of changed) {
      for (const effect of draft) if (effect[0] === 'emit') events.push([key, effect[1]]);
      this.term.commit(key, draft.splice(0));
    }
    void this.term.confirmed().then((isSafe) => {
      if (!isSafe || this.isOver) return;
      this.#unconfirmedBytes -= bytes;
      for (const activation of changed) {
        if (activation.round !== number) continue;
        activation.round = 0;
        if (!activation.isBusy && activation.tasks.length === 0) this.activations.delete(activation.key);
      }
      for (const event of events) this.onEvent?.(...event);
      for (const then of waiting) then();
    });
  }
}
