/**
 * The run loop of a node: the only place that decides when the node works.
 *
 * A *turn* collects what callers have batched, steps the core with all input and sends its packets. Then it lets the
 * runnable members apply their mailboxes, round robin, until the time budget is spent.
 *
 * The loop coalesces wake-ups, as a network driver does interrupts. It *polls* at the end of a round of the event loop,
 * and takes one turn for all that has come in that round. Packets always wait for the poll, as they seldom come alone. A
 * poll that leaves no work makes the loop idle. A call to an idle loop gets its turn inline, as soon as the running
 * callback has returned, so a single message waits for nothing. Further calls wait for the next poll, as do the
 * frames of objects and watchers.
 *
 * Invariants: no turn runs inside a user's call, and a round of the event loop has at most one polled turn and one inline
 * turn after it. A turn lasts about {@link budgetMillis} beyond the core's step, however many members have a backlog.
 */
import { Queue } from '../../../../lib/queue.js';

/** How a node gets the processor. The test kit injects one that a seed drives. */
export interface Scheduler {
  /** The clock that budgets are measured by, in milliseconds. */
  clock(): number;
  /** Calls `run` before the event loop goes on: see {@link afterCallback}. */
  inline(run: () => void): void;
  /** Calls `run` when the event loop has had a round, like `setImmediate`. */
  defer(run: () => void): void;
}

const resolved = Promise.resolve();

/**
 * Calls `run` when the running callback has returned, and the promise handlers that it has set off. So all their
 * multicasts share a packet, and code that subscribes after an `await` misses no event.
 */
export function afterCallback(run: () => void): void {
  void resolved.then(() => process.nextTick(run));
}

/** The longest time for which the library works without a pause. It is short against the times of the failure detector. */
export const budgetMillis = 10;
/** The shortest time slice of a member. Shorter ones would cost more in overhead than they achieve. */
const shareMillisMin = 0.5;
/** The most items between two readings of the clock. */
const strideMax = 32;

/**
 * A time budget for a series of items. It reads the clock after 1, 2, 4, ... items, so quick ones seldom pay for that.
 */
export class Budget {
  /** The number of items until the next reading. */
  items = 1;
  #stride = 1;
  readonly #until: number;

  constructor(
    private readonly scheduler: Scheduler,
    millis = budgetMillis,
  ) {
    this.#until = scheduler.clock() + millis;
  }

  /** Counts items that are done. True if the time is up. */
  spend(items = 1): boolean {
    if ((this.items -= items) > 0) return false;
    this.items = this.#stride = Math.min(2 * this.#stride, strideMax);
    return this.isSpent;
  }

  /** True if the time is up. */
  get isSpent(): boolean {
    return this.scheduler.clock() >= this.#until;
  }
}

/** Resolves when the event loop has had a round. Long work awaits this whenever its {@link Budget} is spent. */
export function nextRound(scheduler: Scheduler): Promise<void> {
  return new Promise((resolve) => scheduler.defer(resolve));
}

/** What the loop runs. */
export interface Stages<Task> {
  /** Schedules a call of {@link RunLoop.poll} for the end of this round of the event loop. */
  requestPoll(): void;
  /** Runs a turn outside of the waker's async context, and handles its errors. */
  guard(turn: () => void): void;
  /** True if the sockets have to be read before the next step. */
  mustPoll(): boolean;
  /** Steps the core with all input, and carries out its effects. */
  step(): void;
  /** Lets a member apply at least one item. One that has more when its budget is spent calls {@link RunLoop.enqueue}. */
  apply(task: Task, budget: Budget): void;
}

/** The run loop of one node. Its tasks are the node's members. */
export class RunLoop<Task> {
  #isIdle = true;
  #hasInput = false;
  #isYielding = false;
  #flushes: (() => void)[] = [];
  readonly #runnable = new Queue<Task>();

  constructor(
    private readonly scheduler: Scheduler,
    private readonly stages: Stages<Task>,
  ) {}

  /** True if no turn is coming. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  /** True if a member waits for its time slice. */
  get hasBacklog(): boolean {
    return this.#runnable.length > 0;
  }

  /** Asks for a turn, because the core has input or a timer is due. */
  wake(): void {
    this.#hasInput = true;
    this.#start();
  }

  /** Asks for a turn at the next poll, because a packet has come. */
  wakeAtPoll(): void {
    this.#hasInput = true;
    if (this.#isIdle) this.stages.requestPoll();
    this.#isIdle = false;
  }

  /** Queues a member for a time slice, in the running turn or a later one. */
  enqueue(task: Task): void {
    this.#runnable.push(task);
    this.#start();
  }

  /**
   * Calls `flush` at the beginning of the next turn, so that what it sends leaves in that turn. If a member's function
   * asks for this, the running turn calls it at its end: results then wait for no further round.
   */
  beforeSend(flush: () => void): void {
    this.#flushes.push(flush);
    this.#start();
  }

  /** As {@link beforeSend}, but an idle loop takes no inline turn. So the requests of several sockets share a packet. */
  beforePolledSend(flush: () => void): void {
    if (this.#isIdle) this.wakeAtPoll();
    this.beforeSend(flush);
  }

  /** Called during a step: ends the turn after it, so that promise handlers run before any member does. */
  yield(): void {
    this.#isYielding = true;
  }

  /** Called once for each {@link Stages.requestPoll}. */
  poll(): void {
    if (this.#hasWork) this.scheduler.inline(this.#polledTurn);
    else this.#isIdle = true;
  }

  #start(): void {
    if (!this.#isIdle) return;
    this.#isIdle = false;
    this.scheduler.inline(this.#inlineTurn);
  }

  get #hasWork(): boolean {
    return this.#hasInput || this.#flushes.length > 0 || this.hasBacklog;
  }

  readonly #inlineTurn = (): void => {
    if (!this.stages.mustPoll()) this.stages.guard(this.#turn);
    this.stages.requestPoll();
  };

  readonly #polledTurn = (): void => {
    this.stages.guard(this.#turn);
    if (this.#hasWork) this.stages.requestPoll();
    else this.#isIdle = true;
  };

  readonly #turn = (): void => {
    this.#flush();
    this.#hasInput = this.#isYielding = false;
    this.stages.step();
    if (!this.hasBacklog || this.#isYielding) return;
    const runnable = this.#runnable;
    const turn = new Budget(this.scheduler);
    const share = Math.max(budgetMillis / runnable.length, shareMillisMin);
    do this.stages.apply(runnable.shift() as Task, new Budget(this.scheduler, share));
    while (runnable.length > 0 && !turn.isSpent);
    this.#flush();
  };

  #flush(): void {
    if (this.#flushes.length > 0) for (const flush of this.#flushes.splice(0)) flush();
  }
}
