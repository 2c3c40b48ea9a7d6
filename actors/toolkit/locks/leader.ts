/** `leader`: who leads, as an observable. */
import type { Ref } from 'nact';
import { distinctUntilChanged, type Observable, type Subscriber } from 'rxjs';
import { domain } from '../../index.js';
import { checkOptions } from '../base/checks.js';
import { Handle } from '../link/handle.js';
import type { ToolLink } from '../link/link.js';
import type { ToolListener } from '../link/listener.js';
import { nameOf, nodeOf } from '../link/machine.js';
import { onePerLink } from '../link/registry.js';
import type { LockState, LockNotice } from './state.js';
import { leaderKind, type LeaderOptions } from './while-leader.js';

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
  const leaders = handle.observe<Leader | null>((subscriber) => watchersOf(handle.link).add(handle.title, subscriber));
  return leaders.pipe(distinctUntilChanged((one, other) => one?.term === other?.term));
}

/** The subscribers of one process. */
class Watchers implements ToolListener {
  readonly #byName = new Map<string, Set<Subscriber<Leader | null>>>();

  constructor(private readonly link: ToolLink<LockState>) {
    link.listeners.add(this);
  }

  /** The result removes the subscriber. */
  add(name: string, subscriber: Subscriber<Leader | null>): () => void {
    const alike = this.#byName.get(name) ?? new Set();
    this.#byName.set(name, alike.add(subscriber));
    if (this.link.cutOff) subscriber.next(null);
    else this.link.tell(['watch', name]);
    return () => {
      alike.delete(subscriber);
      if (alike.size > 0) return;
      this.#byName.delete(name);
      this.link.tell(['unwatch', name]);
    };
  }

  opened(): void {
    for (const name of this.#byName.keys()) this.link.tell(['watch', name]);
  }

  confirmed(): void {
    this.opened();
  }

  notice(notice: LockNotice): void {
    if (notice[0] !== 'holder') return;
    const who = notice[2] && this.#describe(...notice[2]);
    for (const subscriber of [...(this.#byName.get(notice[1]) ?? [])]) subscriber.next(who);
  }

  cut(): void {
    for (const alike of this.#byName.values()) for (const subscriber of alike) subscriber.next(null);
  }

  #describe(session: string, term: number): Leader {
    const id = nodeOf(session);
    return { name: nameOf(session), id, term, isMe: id === domain(this.link.env.system).self };
  }
}

const watchersOf = onePerLink((link: ToolLink<LockState>) => new Watchers(link));
