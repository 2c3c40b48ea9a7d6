/** Runs a user's function for the jobs that the group gives to this process, and follows them through an exclusion. */
import { type Environment, NotAMember } from '../../groups/api/index.js';
import { extensionsOf } from '../../groups/api/extensions.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import { nextNumber } from '../base/numbers.js';
import type { ToolLink, ToolListener } from '../link/link.js';
import { Attempt, type AttemptOutcome, interrupted, type JobWork } from './attempt.js';
import { isJob } from './pool/options.js';
import type { JobPool } from './pool/pool.js';
import type { AttemptId, JobNotice } from './records.js';
import type { JobState } from './state.js';

/** A process that its own stall has cut off has this many milliseconds to rejoin before its jobs abort. */
const returnMillis = 3000;
/** The pause after a module has failed to load, and how long a load may take before the log says so. */
const loadMillis = 5000;

const abortTexts = { cancelled: 'was cancelled', removed: 'was removed', taken: 'has gone to another attempt' };

/** One function of a queue in this process, with its attempts. */
export class Worker implements ToolListener {
  readonly #number: number;
  /** The attempts that wait for their turn, and those that hold a concurrency slot. */
  readonly #queued = new Set<Attempt>();
  readonly #running = new Set<Attempt>();
  /** The running attempts that the group has taken back. */
  readonly #strays = new Set<Attempt>();
  /** The outcomes that the group has not confirmed yet. */
  readonly #unconfirmed = new Map<Attempt, AttemptOutcome>();
  /** This worker's earlier sessions. The group may suspect their jobs of a crash (losses.ts). */
  #former: string[] = [];
  #session: string | undefined;
  #offered: number | undefined;
  #isRetired = false;
  /** How many jobs may run. Until a load succeeds, and after one has failed: only as many as have the module. */
  #places = 0;
  #cancelLoad: (() => void) | undefined;
  /** Resolves after the first load, or when that is slow. Gives the error if no later load can succeed. */
  readonly loaded: Promise<Error | void> | undefined;
  readonly #awaitingIdle: (() => void)[] = [];
  /** Called when the queue is closed, and this worker idle. */
  readonly unwatch: () => void;

  constructor(
    private readonly link: ToolLink<JobState>,
    private readonly f: JobWork | JobPool,
    private readonly concurrency: number,
    private readonly timeLimit: number,
  ) {
    this.#number = nextNumber(link.env);
    this.#isRetired = link.env.isLeaving();
    const unfit = `the module of '${link.group}' has not loaded`;
    const unprobe = link.env.onReadiness(() => (this.#places === 0 && !this.#isRetired ? unfit : undefined));
    const unleave = link.env.onLeave(() => {
      const idle = this.retire();
      this.abort(new NotAMember(link.group, 'the system leaves its domain'));
      return this.#isSettled ? undefined : idle;
    });
    this.unwatch = () => (unprobe(), unleave());
    // a module that opens its own queue would start one process after the other
    if (typeof f !== 'function' && !isJob) this.loaded = this.#load(f);
    else this.#places = concurrency;
  }

  get isIdle(): boolean {
    return this.#running.size + this.#queued.size === 0;
  }

  /** Idle, and not about to come back with results after a stall. */
  get #isSettled(): boolean {
    if (!this.isIdle) return false;
    if (this.link.over || this.#unconfirmed.size + this.#former.length === 0) return true;
    return !this.#mayComeBack;
  }

  /** True shortly after a stall of this process. */
  get #mayComeBack(): boolean {
    const { standstill: stall, now } = this.link.env;
    return stall() > 0 && Math.abs(now() - stall()) <= returnMillis;
  }

  opened(): void {
    this.#session = this.link.session;
    this.#offered = undefined;
    for (const [attempt, ending] of this.#unconfirmed) this.#report(attempt, ending);
    this.#offer();
    if (this.#former.length > 0) this.#comeBack();
  }

  notice(notice: JobNotice): void {
    if (notice[1] !== this.#number) return;
    if (notice[0] === 'abort') return this.#giveUp(notice);
    if (notice[0] === 'paused') return this.#handBack();
    if (notice[0] !== 'run') return;
    const attempt = new Attempt(this.link, notice);
    if (this.#isRetired || this.#places === 0) return this.#report(attempt, interrupted);
    this.#queued.add(attempt);
    this.#startSoon();
  }

  /** A CPU-bound job stalls its process, which is then cut off. That passes, so the job goes on. */
  cut(why: Error): void {
    if (!this.link.over && this.#mayComeBack) this.link.env.after(returnMillis, () => this.cut(why));
    else if (this.link.isCurrent) for (const attempt of [...this.#strays]) attempt.lose(why);
    else this.abort(why);
  }

  confirmed(): void {
    this.#startSoon();
  }

  closed(): void {
    if (this.#session !== undefined) this.#former = [...this.#former.slice(-15), this.#session];
    this.#session = undefined;
    this.#queued.clear();
    for (const attempt of this.#running) this.#stray(attempt);
    this.#changed();
  }

  stopping(): void {
    void this.retire();
  }

  ended(why: Error): void {
    this.abort(why);
    this.unwatch();
  }

  /** Aborts the signals, and hands back the jobs that have not begun. */
  abort(why: Error): void {
    this.#handBack();
    for (const attempt of [...this.#running]) attempt.lose(why);
  }

  /** Takes no more jobs. Resolves when those that it has have ended. */
  retire(): Promise<void> {
    this.#isRetired = true;
    return new Promise((resolve) => {
      this.#awaitingIdle.push(resolve);
      this.#changed();
    });
  }

  /** As {@link retire}, but leaves the jobs that have not begun to other workers. */
  giveWay(): Promise<void> {
    const idle = this.retire();
    this.#handBack();
    return idle;
  }

  /** Offers all places once the module has loaded. */
  #load(pool: JobPool): Promise<Error | void> {
    const { env, group } = this.link;
    return new Promise((resolve) => {
      if (this.#isRetired) return resolve();
      const slow = `this process takes no ${this.#places ? 'more ' : ''}jobs of '${group}' yet: its module is still loading`;
      const cancel = env.after(loadMillis, () => resolve(env.warn(`load ${group}`, slow)));
      const fit = () => ((this.#places = this.concurrency), this.#changed());
      const unfit = (why: Error) => (this.#refuse(why), pool.isCopy ? why : undefined);
      void env.inRealTime(pool.load()).finally(cancel).then(fit, unfit).then(resolve);
    });
  }

  /** Keeps only the places that have the module, and loads the module again after a pause. */
  #refuse(why: Error): void {
    const { env, group } = this.link;
    this.#places = (this.f as JobPool).usable;
    this.#offer();
    this.#handBack();
    if (this.#isRetired) return;
    const share = this.#places ? `only ${this.#places} of ${this.concurrency}` : 'no';
    env.error(`module ${group}`, `this process takes ${share} jobs of '${group}': ${summaryOf(why)}`);
    this.#cancelLoad?.();
    this.#cancelLoad = env.after(loadMillis, () => void this.#load(this.f as JobPool));
  }

  #handBack(): void {
    for (const attempt of this.#queued) this.#report(attempt, interrupted);
    this.#queued.clear();
    this.#changed();
  }

  #changed(): void {
    this.#offer();
    if (!this.isIdle) return this.#startSoon();
    if (this.#awaitingIdle.length === 0) return;
    if (this.#isSettled) for (const resolve of this.#awaitingIdle.splice(0)) resolve();
    else this.link.env.after(returnMillis / 10, () => this.#changed());
  }

  /** Offers the group this worker's concurrency slots, less those that strays occupy. */
  #offer(): void {
    const places = !this.#isRetired ? Math.max(0, this.#places - this.#strays.size) : 0;
    if (this.#session === undefined || places === this.#offered) return;
    this.#offered = places;
    this.link.tell(['work', this.#number, places]);
  }

  #startSoon(): void {
    if (this.#queued.size === 0 || this.#running.size >= this.#places) return;
    // the answer to a client's `add` has to leave before a job can block
    inOwnTurn(this.link.env, this.#startNext, this.link.hasPosted);
  }

  readonly #startNext = (): void => {
    const [attempt] = this.#queued;
    // after a stall the job may be another worker's by now
    if (!attempt || this.#running.size >= this.#places || !this.link.isSurelyMember()) return;
    this.#queued.delete(attempt);
    this.#running.add(attempt);
    attempt.run(this.f, this.timeLimit, (ending) => {
      this.#running.delete(attempt);
      this.#strays.delete(attempt);
      if (attempt.unfit) this.#refuse(attempt.unfit);
      this.#report(attempt, ending);
      this.#changed();
    });
    this.#startSoon();
  };

  #report(attempt: Attempt, ending: AttemptOutcome): void {
    const { id, ticket, addedAt, session } = attempt;
    const [how, outcome, details] = ending;
    const isOwn = session !== undefined && session === this.link.session;
    if (!isOwn && ticket === 0) return;
    if (ticket > 0) this.#unconfirmed.set(attempt, ending);
    const confirmed = () => this.#unconfirmed.delete(attempt) && this.#isRetired && this.#changed();
    this.link.tell([isOwn ? 'end' : 'late', id, how, outcome, ticket, addedAt, details], confirmed);
  }

  /** Tells the group that this process has not crashed, and asks for the jobs that it still runs. */
  #comeBack(): void {
    const { link } = this;
    const strays = [...this.#strays];
    const wanted = strays.filter(({ ticket, isStopping }) => ticket > 0 && !isStopping);
    const claims = wanted.map(({ id, ticket, addedAt }): AttemptId => [id, ticket, addedAt]);
    link.tell(['back', this.#number, this.#former, claims], (tickets: readonly number[]) => {
      this.#former = [];
      for (const attempt of strays) {
        if (tickets.includes(attempt.ticket) && this.#strays.delete(attempt)) attempt.adopt(link.session);
        else attempt.lose(new Error(`job '${attempt.id}' ${abortTexts.taken}`));
      }
      this.#changed();
    });
  }

  #stray(attempt: Attempt): void {
    attempt.session = undefined;
    this.#strays.add(attempt);
  }

  #giveUp([, , ticket, id, how]: JobNotice & { 0: 'abort' }): void {
    const why = new DOMException(`job '${id}' ${abortTexts[how]}`, 'AbortError');
    for (const attempt of [...this.#queued, ...this.#running]) {
      if (attempt.id !== id || (ticket > 0 && attempt.ticket !== ticket) || this.#queued.delete(attempt)) continue;
      this.#stray(attempt);
      if (how === 'taken') attempt.lose(why);
      else attempt.giveUp(why);
    }
    this.#changed();
  }
}

/** The starts of jobs that wait for their turn in one node. */
class StartQueue {
  /** Set from a start until the event loop has turned. */
  waiting: Set<() => void> | undefined;
}

/**
 * Starts at most one job of a system per turn of the event loop, so that the node keeps sending heartbeats.
 * Calls `start` in the next free turn, which may be this one unless `isLater`. A function that already waits is not
 * queued twice.
 */
function inOwnTurn(env: Environment, start: () => void, isLater: boolean): void {
  const { soon } = env;
  const queue = extensionsOf(env).get(StartQueue);
  if (queue.waiting) return void queue.waiting.add(start);
  const waiting = new Set<() => void>();
  queue.waiting = waiting;
  const turn = () => {
    const [first] = waiting;
    if (!first) {
      queue.waiting = undefined;
      return;
    }
    waiting.delete(first);
    first();
    soon(turn);
  };
  if (isLater) waiting.add(start);
  else start();
  // the first of these may still belong to this turn, ahead of all timers
  soon(() => soon(turn));
}
