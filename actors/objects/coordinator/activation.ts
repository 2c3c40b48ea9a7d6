/** An object in its coordinator's memory: its queue of tasks, and its state with the commits that are not confirmed yet. */
import type { Packed } from '../../storage/codec/packed.js';
import { assert, must } from '../model/assert.js';
import type { Effect } from '../replica/records/shard.js';
import { ObjectItems } from '../replica/rows/object-items.js';
import type { Rows } from '../replica/rows/rows.js';
import type { Run } from '../run/run.js';
import { type Sheddable, Shedder, waitedFor } from './shedding.js';

/** Work that has its key to itself until its result has settled. It never throws or rejects. */
export type Work = (activation: Activation) => Promise<void> | void;

/** Work in a key's queue. */
export interface Task extends Sheddable {
  readonly work: Work;
  /** True for the call of another object's method. Its work, or its refusal, has to call `Activation.endInnerCall`. */
  readonly isInner?: boolean;
  /** Goes with a deadline. It is called in place of `work`, perhaps beside other tasks, so it runs no method. It tells the caller that the object is `busy`. */
  readonly refuse?: (activation: Activation, why: string) => Promise<void> | void;
}

/** It exists while its object has work, or unconfirmed commits. */
export class Activation {
  readonly #tasks: Task[] = [];
  /** Made when tasks first wait for each other. */
  #shedder: Shedder | undefined;
  /** True if its last task was a round of refusals. */
  #hasRefused = false;
  #isBusy = true;
  #activity: Run | string = 'the disk';
  #callers = 0;
  /** Its tasks since its last pause. */
  #streak = 0;
  #stored: Packed | undefined;
  #listing: string | undefined;
  #items: ObjectItems | undefined;
  /** The effects for its next commit. */
  readonly #staged: Effect[] = [];
  /** The round of its last commit, or 0 once that is confirmed. */
  #round = 0;
  #onStaged: ((effects: readonly Effect[]) => void) | undefined;

  constructor(
    readonly key: string,
    private readonly rows: Rows,
    private readonly onOverload: (key: string) => void,
  ) {}

  /** Its state, as staged. Undefined if it has none. */
  get stored(): Packed | undefined {
    return this.#stored;
  }

  /** Names its entries in indexes, as staged. */
  get listing(): string {
    return this.#listing ?? '';
  }

  /** Its rows, as staged. */
  get items(): ObjectItems {
    this.#items ??= new ObjectItems(this.rows, this.key);
    return this.#items;
  }

  /** False while its state is fetched. */
  get isLoaded(): boolean {
    return this.#listing !== undefined;
  }

  /** True while a task has the key, or its state is fetched. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** True if nothing keeps it in memory. */
  get isIdle(): boolean {
    return !this.#isBusy && this.#tasks.length === 0 && this.#round === 0;
  }

  /** True while the replica may lack some of its commits. */
  get hasUnconfirmed(): boolean {
    return this.#round !== 0;
  }

  /** The tasks that have not begun, the next first. */
  get tasks(): readonly Task[] {
    return this.#tasks;
  }

  /** While it is busy: the run of its task, or else what that waits for. */
  get activity(): Run | string {
    return this.#activity;
  }

  /** True while a call of another object's method waits for it or runs. */
  get isAwaited(): boolean {
    return this.#callers > 0;
  }

  endInnerCall(): void {
    this.#callers -= 1;
    assert(this.#callers >= 0, 'a call ends once');
  }

  load(stored: Packed | undefined, listing: string): void {
    assert(!this.isLoaded, 'an activation is loaded once');
    this.#stored = stored;
    this.#listing = listing;
  }

  add(task: Task, where: 'first' | 'last'): void {
    if (task.isInner) this.#callers += 1;
    if (where === 'first') this.#tasks.unshift(task);
    else this.#tasks.push(task);
    if (this.#tasks.length > 1) this.#shedder ??= new Shedder(() => this.onOverload(this.key));
  }

  /** Refuses calls at the head of the queue while a task has the key, since that may take long (rule B12). */
  shed(now: number): void {
    const next = (): Task | undefined => this.#shedder?.takeRefused(this.#tasks, now);
    for (let task = next(); task; task = next()) void this.#refuse(task, now);
  }

  /** Gives the key to the next task, or to the refusals of those that would come too late or are the surplus of an overload. */
  runNext(now: number): Promise<void> | void {
    this.#isBusy = true;
    this.#activity = 'its turn';
    this.#shedder?.noteEnd(now);
    // refusals that wait for the disk must not follow each other for ever
    const refusing = this.#hasRefused || !this.#shedder ? undefined : this.#refuseAtHead(now);
    this.#hasRefused = refusing !== undefined;
    if (refusing) return refusing;
    const task = this.#tasks.shift();
    this.#shedder?.noteBegin(now, task?.deadline !== undefined && this.#tasks.length > 0);
    return task?.work(this);
  }

  /** See {@link activity}. */
  noteActivity(activity: Run | string): void {
    this.#activity = activity;
  }

  /** Takes a task out of the queue, to run it out of its turn. */
  takeFirst(isWanted: (task: Task) => boolean): Task | undefined {
    const place = this.#tasks.findIndex(isWanted);
    return place < 0 ? undefined : this.#tasks.splice(place, 1)[0];
  }

  /** Says that no task has the key. */
  vacate(): void {
    this.#isBusy = false;
  }

  /** Counts a task. True if more than so many have followed each other, and as many wait. It then keeps its key for a pause. */
  pausesAfter(tasks: number, mayPause: boolean): boolean {
    this.#streak += 1;
    if (!mayPause || this.#streak <= tasks || this.#tasks.length <= tasks) return false;
    this.#streak = 0;
    this.#isBusy = true;
    return true;
  }

  /** Gives `listener` the effects that are staged from now on, also those of transactions. Undefined ends that. */
  watchEffects(listener: ((effects: readonly Effect[]) => void) | undefined): void {
    this.#onStaged = listener;
  }

  /** Adds effects to its commit in this round. True if they are its first there. */
  stage(effects: readonly Effect[], round: number): boolean {
    assert(this.#isBusy, 'only the task that has a key stages its effects');
    const isFirst = this.#round !== round;
    this.#round = round;
    this.#onStaged?.(effects);
    for (const effect of effects) {
      if (effect.kind === 'remove') this.#stored = undefined;
      else if (effect.kind === 'listing') this.#listing = effect.after;
      else if (effect.kind === 'state') this.#replaceState(effect.data);
      this.#staged.push(effect);
    }
    return isFirst;
  }

  /** The effects of the round that ends. */
  takeStaged(): Effect[] {
    return this.#staged.splice(0);
  }

  confirm(round: number): void {
    if (this.#round === round) this.#round = 0;
  }

  /** The refusals wait for the disk together, so that they cost less than the calls would. */
  #refuseAtHead(now: number): Promise<void> | undefined {
    const tasks = this.#tasks;
    const waiting: Promise<void>[] = [];
    while (tasks[0] && this.#shedder?.refuses(tasks[0], tasks.length - 1, now)) {
      const refusal = this.#refuse(must(tasks.shift(), 'it was just judged'), now);
      if (refusal) waiting.push(refusal);
    }
    return waiting.length > 0 ? Promise.all(waiting).then(() => undefined) : undefined;
  }

  #refuse({ deadline, refuse }: Task, now: number): Promise<void> | void {
    assert(deadline !== undefined && refuse !== undefined, 'only a task with a deadline is refused');
    return refuse(this, `this call has waited ${waitedFor(deadline, now)} ms in its queue`);
  }

  /** Only the last state of a round travels. */
  #replaceState(data: Packed): void {
    const earlier = this.#staged.findLastIndex(({ kind }) => kind === 'state');
    if (earlier >= 0) this.#staged.splice(earlier, 1);
    this.#stored = data;
  }
}
