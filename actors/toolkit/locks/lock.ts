/** `lock`, and a lock as its users see it. */
import type { Ref } from 'nact';
import { NotAMember, WouldDeadlock } from '../../groups/api/index.js';
import { checkChoice, checkCount, checkFunction, checkOptions, invalid } from '../../groups/errors/checks.js';
import type { Tool, ToolOptions, WaitOptions } from '../base/types.js';
import { checkWait, ignore, none, waitNames } from '../base/waiting.js';
import { Handle, toolNames } from '../link/handle.js';
import { claimsOf, lockKind } from './claims.js';
import { runWithin, Use, usesAround } from './grant.js';
import { type LockState, reading } from './state.js';

/**
 * Options of {@link lock}.
 *
 * @example
 * ```ts
 * const five: LockOptions = { permits: 5 };
 * await lock(system, 'connections', five).run(() => console.log('one of five at most'));
 * ```
 */
export interface LockOptions extends ToolOptions {
  /** Takes read locks: any number of readers, but no other holder. Default false. */
  readonly shared?: boolean | undefined;
  /** So many may hold the lock at once. Holders that give different numbers exclude each other. Default 1. */
  readonly permits?: number | undefined;
}

/**
 * Options of one claim on a lock.
 *
 * @example
 * ```ts
 * const toRead: AcquireOptions = { shared: true, timeout: 1000 };
 * await lock(system, 'catalog').run(() => console.log('nobody writes'), toRead);
 * ```
 */
export interface AcquireOptions extends WaitOptions {
  /**
   * Takes a read lock. After a process's first one, they cost no message while nobody writes. Default: as the lock
   * says.
   */
  readonly shared?: boolean | undefined;
}

/**
 * A lock that this process holds.
 *
 * @example
 * ```ts
 * const hold: Hold = await lock(system, 'export').acquire();
 * await fetch(`http://localhost:3000/export?fence=${hold.fence}`, { signal: hold.lost }).finally(hold.release);
 * ```
 */
export interface Hold extends AsyncDisposable {
  /** Grows from hold to hold, so that a database can refuse a late write. Readers in one process may share a fence. */
  readonly fence: number;
  /** Aborts when this process is cut off or leaves, or the lock is closed. Stop the work then, and release. */
  readonly lost: AbortSignal;
  /** Gives the lock back. Never rejects; a second call does nothing. */
  readonly release: () => Promise<void>;
}

/**
 * A lock across processes. First come, first served. `close` aborts `lost`, and waits for the holders: for its
 * `timeout`, by default 5 s. Then it releases the holds from `acquire`.
 *
 * @example
 * ```ts
 * const cleaning: Lock = lock(system, 'cleaning');
 * const hold = await cleaning.tryAcquire();
 * console.log(hold ? 'I clean' : 'somebody else cleans');
 * await hold?.release();
 * ```
 */
export interface Lock extends Tool {
  /** Waits for the lock. Two calls in one process wait for each other, like calls in two processes. */
  acquire(options?: AcquireOptions): Promise<Hold>;
  /** Takes the lock if it is free. Resolves with undefined otherwise. */
  tryAcquire(options?: AcquireOptions): Promise<Hold | undefined>;
  /** Holds the lock until `f` has ended. If `f` waits for the same lock, that wait rejects with `WouldDeadlock`. */
  run<Result>(f: (hold: Hold) => Result, options?: AcquireOptions): Promise<Awaited<Result>>;
}

/** How long `close` waits for holders by default, in milliseconds. */
const graceMillis = 5000;
const optionNames = [...toolNames, 'shared', 'permits'];
const acquireNames = [...waitNames, 'shared'];

/**
 * Opens a lock. It is granted again only when its holder has released it or is out of the view; a hold does not
 * expire. A process that takes a lock again before another one asks for it needs no message.
 *
 * @example
 * ```ts
 * await lock(system, 'stocktaking').run(async ({ fence, lost }) => {
 *   console.log('one process at a time', fence, lost.aborted);
 * });
 * ```
 */
export function lock(parent: Ref<never>, name: string, options: LockOptions = {}): Lock {
  checkOptions('lock', options, optionNames);
  return new OpenLock(parent, name, options);
}

class OpenHold implements Hold {
  readonly #use: Use;
  readonly fence: number;
  declare readonly lost: AbortSignal;
  /** A property of each hold, so that a copy of the hold has it too. */
  static readonly #lost = {
    enumerable: true,
    get(this: OpenHold) {
      return this.#use.signal;
    },
  };

  constructor(
    use: Use,
    readonly release: () => Promise<void>,
  ) {
    this.#use = use;
    this.fence = use.grant.fence;
    Object.defineProperty(this, 'lost', OpenHold.#lost);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

class OpenLock extends Handle<LockState> implements Lock {
  readonly #shared: boolean;
  readonly #permits: number;
  /** The holds that are not released yet, with their `release` if they come from `acquire`. */
  readonly #holds = new Map<Use, (() => Promise<void>) | undefined>();

  constructor(parent: Ref<never>, name: string, options: LockOptions) {
    const { shared = false, permits = 1 } = options;
    checkChoice('shared', shared);
    checkCount('permits', permits);
    if (shared && permits !== 1) throw invalid('permits', 'left out for a shared lock', permits);
    super(lockKind, parent, name, options);
    this.#shared = shared;
    this.#permits = permits;
  }

  acquire(options: AcquireOptions = none): Promise<Hold> {
    return this.#claim('acquire', options, (use) => this.#hold(use as Use, true));
  }

  tryAcquire(options: AcquireOptions = none): Promise<Hold | undefined> {
    return this.#claim('tryAcquire', options, (use) => use && this.#hold(use, true));
  }

  async run<Result>(f: (hold: Hold) => Result, options: AcquireOptions = none): Promise<Awaited<Result>> {
    checkFunction('the first argument of run', f);
    const take = (use: Use | undefined) => [use as Use, this.#hold(use as Use, false)] as const;
    const [use, hold] = await this.#claim('run', options, take);
    try {
      return await runWithin(use, () => f(hold));
    } finally {
      await hold.release();
    }
  }

  protected override get isFinishing(): boolean {
    return this.#holds.size > 0;
  }

  /** Waits for the holders, except for one that has itself called `close`. */
  protected override async settled({ timeout = graceMillis }: WaitOptions): Promise<void> {
    const why = new NotAMember(this.link.group, `${this.title} is closed`);
    const own = usesAround(this.env.system, this.title);
    const others = () => [...this.#holds.keys()].filter((use) => !own.includes(use));
    let cancel = ignore;
    const late = new Promise<'late'>((resolve) => (cancel = this.env.after(timeout, () => resolve('late'))));
    while (others().length > 0) {
      if ((await Promise.race([Promise.all(others().map((use) => use.finish(why))), late])) === 'late') break;
    }
    cancel();
    if (this.#takeBack() > 0)
      this.env.warn(
        'held',
        `${this.title} was closed, and not released within ${timeout} ms: let its holder heed the signal`,
      );
  }

  protected override parentStopped(why: Error): void {
    super.parentStopped(why);
    this.#takeBack();
  }

  /** Releases what `acquire` has given. A function that runs under the lock keeps it until the function has ended. */
  #takeBack(): number {
    const releases = [...this.#holds.values()].filter((release) => release !== undefined);
    for (const release of releases) void release();
    return releases.length;
  }

  #hold(use: Use, endsAtClose: boolean): Hold {
    const release = () => {
      forget();
      this.#holds.delete(use);
      return claimsOf(this.link).release(use);
    };
    const forget = this.during((why) => use.lose(why));
    this.#holds.set(use, endsAtClose ? release : undefined);
    return new OpenHold(use, release);
  }

  #claim<T>(owner: string, options: AcquireOptions, take: (use: Use | undefined) => T): Promise<T> {
    return new Promise((resolve, reject) => {
      checkWait(owner, options, acquireNames);
      const { shared = this.#shared } = options;
      checkChoice('shared', shared);
      this.admit();
      const permits = shared ? reading : this.#permits;
      const isTry = owner === 'tryAcquire';
      const nested = this.#nested(permits, isTry);
      if (nested) return resolve(take(nested));
      const settler = { resolve: (use: Use | undefined) => resolve(take(use)), reject };
      claimsOf(this.link).claim(this, { permits, isTry, mayKeep: this.hasReplica, mode: this.mode, settler }, options);
    });
  }

  /** Lets a reader read again. Throws if the caller would wait for itself. */
  #nested(permits: number, isTry: boolean): Use | undefined {
    const own = usesAround(this.env.system, this.title);
    const [outer] = own;
    if (!outer) return undefined;
    const isAlike = outer.grant.permits === permits;
    if (isAlike && permits === reading) {
      if (outer.loss) throw outer.loss;
      return new Use(outer.grant);
    }
    if (isTry || (isAlike && own.length < permits)) return undefined;
    const message = `this code already holds ${this.title}, so it would wait for itself; pass the hold on, or release it first`;
    throw Object.assign(new WouldDeadlock(this.link.group, this.title), { message });
  }
}
