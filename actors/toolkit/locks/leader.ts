/** Leader election. The lead is a lock for which each candidate queues again and again, and which others watch. */
import type { Ref } from 'nact';
import { distinctUntilChanged, type Observable, type Subscriber } from 'rxjs';
import { domain } from '../../groups/api/index.js';
import { checkFunction, checkOptions } from '../../groups/errors/checks.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import { Handle } from '../link/handle.js';
import type { ToolLink } from '../link/link.js';
import { nameOf, nodeOf } from '../link/machine.js';
import { onePerLink } from '../link/one-per-link.js';
import type { Tool, ToolOptions } from '../base/types.js';
import { ignore, none } from '../base/waiting.js';
import type { LockState, LockNotice } from './state.js';
import { claimsOf, lockKind } from './claims.js';
import type { Use } from './grant.js';

/**
 * Options of {@link whileLeader} and {@link leader}.
 *
 * @example
 * ```ts
 * const light: LeaderOptions = { replica: false };
 * leader(system, 'nightly', light).subscribe(console.log);
 * ```
 */
export type LeaderOptions = Pick<ToolOptions, 'replica'>;

/**
 * What the function of {@link whileLeader} gets.
 *
 * @example
 * ```ts
 * whileLeader(system, 'nightly', ({ term }: Lead) => console.log(`I lead in term ${term}`));
 * ```
 */
export interface Lead {
  /** Aborts when the lead is lost or given up. */
  readonly signal: AbortSignal;
  /** Grows from leader to leader. */
  readonly term: number;
}

/**
 * A process's bid for the lead. `close` aborts the signal, waits for the function, and hands the lead on. So the
 * function itself must not await `close`.
 *
 * @example
 * ```ts
 * const nightly: Candidacy = whileLeader(system, 'nightly', () => console.log('I lead'));
 * if (nightly.isLeader) await nightly.close();
 * ```
 */
export interface Candidacy extends Tool {
  readonly isLeader: boolean;
}

/** Leaders have names of their own in the group of the locks. */
const leaderKind = { ...lockKind, noun: 'leader' };

/** A process whose function threw waits so long before it queues again, in milliseconds. */
const pauseMillis = 1000;

/**
 * Runs a function in one of the processes that make this call. If that process dies or is cut off, the next one runs
 * it. The process still leads after the function has returned. If the function throws, the log says so and the lead
 * moves on. A script never leads.
 *
 * @example
 * ```ts
 * whileLeader(system, 'reminders', ({ signal }) => {
 *   const timer = setInterval(() => console.log('in one process only'), 60_000);
 *   signal.addEventListener('abort', () => clearInterval(timer));
 * });
 * ```
 */
export function whileLeader(
  parent: Ref<never>,
  name: string,
  f: (lead: Lead) => unknown,
  options: LeaderOptions = {},
): Candidacy {
  checkFunction('the third argument of whileLeader', f);
  checkOptions('whileLeader', options, ['replica']);
  return new LeaderCandidate(parent, name, f, options);
}

class LeaderCandidate extends Handle<LockState> implements Candidacy {
  readonly #f: (lead: Lead) => unknown;
  #use: Use | undefined;
  #term: Promise<void> | undefined;
  #hasResigned = false;

  constructor(parent: Ref<never>, name: string, f: (lead: Lead) => unknown, options: LeaderOptions) {
    super(leaderKind, parent, name, options);
    this.#f = f;
    this.during((why) => {
      this.#hasResigned = true;
      this.#use?.lose(why);
    });
    if (!this.env.isScript) this.#stand();
  }

  get isLeader(): boolean {
    return this.#use !== undefined && this.#use.loss === undefined;
  }

  protected override async settled(): Promise<void> {
    await this.#term;
  }

  #stand(): void {
    if (this.#hasResigned || this.link.over || this.env.isLeaving()) return;
    const settler = { resolve: (use: Use) => void (this.#term = this.#lead(use)), reject: ignore };
    claimsOf(this.link).claim(this, { permits: 1, isTry: false, mayKeep: false, mode: 'queue', settler }, none);
  }

  async #lead(use: Use): Promise<void> {
    if (this.env.isLeaving()) {
      await claimsOf(this.link).release(use);
      return this.#stand();
    }
    const { signal, grant } = use;
    const ended = new Promise((resolve) => signal.addEventListener('abort', resolve));
    let pause = 0;
    this.#use = use;
    try {
      await this.#f({ signal, term: grant.fence });
      await ended;
    } catch (cause) {
      const why = `${this.title} gives up the lead, because its function threw ${summaryOf(cause)}`;
      if (!signal.aborted) this.env.warn('leader', why);
      pause = signal.aborted ? 0 : pauseMillis;
      use.lose(new Error(why, { cause }));
    }
    await claimsOf(this.link).release(use);
    this.env.after(pause, () => this.#stand());
  }
}

/**
 * The process that leads.
 *
 * @example
 * ```ts
 * const now: Leader | null = await firstValueFrom(leader(system, 'nightly'));
 * console.log(now?.isMe ? 'this process' : now?.name);
 * ```
 */
export interface Leader {
  /** The node's name. */
  readonly name: string;
  /** `name#incarnation`. */
  readonly id: string;
  readonly term: number;
  readonly isMe: boolean;
}

/**
 * Tells which process runs the function of {@link whileLeader}, now and after each change. Emits null if none does, or
 * if this process is cut off and cannot know. It does not make this process a candidate.
 *
 * @example
 * ```ts
 * leader(system, 'nightly').subscribe((who) => console.log(who?.name ?? 'nobody', 'leads'));
 * ```
 */
export function leader(parent: Ref<never>, name: string, options: LeaderOptions = {}): Observable<Leader | null> {
  checkOptions('leader', options, ['replica']);
  const handle = new Handle(leaderKind, parent, name, options);
  const leaders = handle.observe<Leader | null>((subscriber) => watchersOf(handle.link)(handle.title, subscriber));
  return leaders.pipe(distinctUntilChanged((one, other) => one?.term === other?.term));
}

/** Returns the function that adds a subscriber of this process. Its result removes the subscriber. */
const watchersOf = onePerLink((link: ToolLink<LockState>) => {
  const byName = new Map<string, Set<Subscriber<Leader | null>>>();
  const emit = (name: string, who: Leader | null) => [...(byName.get(name) ?? [])].forEach((each) => each.next(who));
  const watchAll = () => byName.forEach((_, name) => link.tell(['watch', name]));
  link.listeners.add({
    opened: watchAll,
    confirmed: watchAll,
    notice: ([kind, name, holder]: LockNotice) => kind === 'holder' && emit(name, holder && describe(link, ...holder)),
    cut: () => byName.forEach((_, name) => emit(name, null)),
  });
  return (name: string, subscriber: Subscriber<Leader | null>) => {
    const alike = byName.getOrInsertComputed(name, () => new Set());
    alike.add(subscriber);
    if (link.cutOff) subscriber.next(null);
    else link.tell(['watch', name]);
    return () => {
      alike.delete(subscriber);
      if (alike.size > 0) return;
      byName.delete(name);
      link.tell(['unwatch', name]);
    };
  };
});

function describe({ env }: ToolLink, session: string, term: number): Leader {
  const id = nodeOf(session);
  return { name: nameOf(session), id, term, isMe: id === domain(env.system).self };
}
