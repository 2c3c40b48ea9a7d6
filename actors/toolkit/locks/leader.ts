/** `leader`: who leads, as an observable. */
import type { Ref } from 'nact';
import { distinctUntilChanged, type Observable, type Subscriber } from 'rxjs';
import { domain } from '../../index.js';
import { checkOptions } from '../../common/checks.js';
import { Handle } from '../link/handle.js';
import type { ToolLink } from '../link/link.js';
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
    const alike = byName.get(name) ?? new Set();
    byName.set(name, alike.add(subscriber));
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
