/** The claims of one process on locks: those that wait, and those that are granted. */
import { type Domain, domain, NotAMember } from '../../groups/api/index.js';
import type { WaitOptions } from '../base/types.js';
import { limited, type Settler } from '../base/waiting.js';
import type { Mode } from '../link/calls.js';
import type { Handle } from '../link/handle.js';
import type { ToolLink, ToolListener } from '../link/link.js';
import { nodeOf } from '../link/machine.js';
import { serveLocks } from '../operating/locks.js';
import { onePerLink } from '../link/one-per-link.js';
import type { ToolKind } from '../link/registry.js';
import { type Grant, Use } from './grant.js';
import { KeptLocks } from './kept.js';
import { LockState, type LockNotice, reading } from './state.js';

/** Locks and leaders share a group. */
export const lockKind: ToolKind<LockState> = {
  noun: 'lock',
  group: 'tools.locks',
  create: () => new LockState(),
  serve: serveLocks,
};

/** What a caller wants. The settler gets undefined if a try is refused. */
interface ClaimOptions {
  readonly permits: number;
  readonly isTry: boolean;
  /** False if an exclusive lock goes back to the group at its release. */
  readonly mayKeep: boolean;
  readonly mode: Mode;
  readonly settler: Settler<Use | undefined>;
}

/** A claim that waits. After `forget`, the closing of its handle no longer concerns it. */
type LockRequest = ClaimOptions & { readonly name: string; readonly forget: () => void };

type ClaimNotice = Exclude<LockNotice, { 0: 'holder' }>;

/** The log reports a claim that has waited this long for a holder in its own process. */
const ownWaitMillis = 5000;

class LockClaims implements ToolListener {
  readonly #waiting = new Map<number, LockRequest>();
  readonly #granted = new Map<number, Grant>();
  readonly #kept: KeptLocks;
  /** The ticket of the latest claim on each lock, while that claim waits. */
  readonly #latest = new Map<string, number>();
  /** Notices on waiting claims that came after a stall. A grant among them is valid only if the session has survived. */
  readonly #unread: ClaimNotice[] = [];
  readonly #domain: Domain;
  #tickets = 0;
  #isPolling = false;
  /** Set when the node leaves. From its second call of `#finish` on, nobody gets a lock. */
  #leaving: { readonly why: Error; isFinal: boolean } | undefined;

  constructor(private readonly link: ToolLink<LockState>) {
    this.#domain = domain(link.env.system);
    this.#kept = new KeptLocks(link, (grant) => this.#giveBack(grant));
    const cancel = link.env.onLeave(() => this.#finish());
    link.listeners.add(this).add({ ended: cancel });
  }

  /** Claims a handle's lock. The signal, the timeout or the closing of the handle withdraws the claim. */
  claim(handle: Handle<LockState>, terms: ClaimOptions, options: WaitOptions): void {
    const { permits, isTry, mayKeep, mode, settler: caller } = terms;
    const name = handle.title;
    if (this.#leaving?.isFinal) return caller.reject(this.#leaving.why);
    const kept = this.#kept.take(name, permits);
    if (kept) return caller.resolve(new Use(kept));
    const ticket = ++this.#tickets;
    const giveUp = () => {
      this.#withdraw(ticket);
      return false;
    };
    const forget = handle.during((why) => {
      giveUp();
      request.settler.reject(why);
    });
    const request = { name, permits, isTry, mayKeep, mode, forget, settler: limited(handle, options, caller, giveUp) };
    this.#send(request, ticket);
    this.#waiting.set(ticket, request);
    this.#latest.set(name, ticket);
    if (!this.#isPolling) this.#pollLater(ticket - 1);
  }

  /** Takes back a claim that waits. The same message releases the lock if a grant is on its way. */
  #withdraw(ticket: number): void {
    const request = this.#waiting.get(ticket);
    if (!request) return;
    this.#endWait(request, ticket);
    this.link.tell(['release', request.name, ticket]);
    request.forget();
  }

  /** Returns false if this process has made a later claim on the same lock. */
  #endWait({ name }: LockRequest, ticket: number): boolean {
    this.#waiting.delete(ticket);
    return this.#latest.get(name) === ticket && this.#latest.delete(name);
  }

  /** Ends a use. Resolves when others can have the lock, or when this process is cut off. */
  release(use: Use): Promise<void> {
    const { grant } = use;
    const isLast = use.end() && grant.uses.size === 0;
    const isKept = this.#kept.has(grant);
    if (!isLast || (isKept && grant.permits === reading)) return Promise.resolve();
    return this.link.unlessCut((end) => {
      if (isKept) this.#kept.rest(grant, end);
      const isUnderWay = isKept || this.#giveBack(grant, end);
      if (!isUnderWay || !this.link.isCurrent) end();
    });
  }

  opened(): void {
    for (const [ticket, request] of this.#waiting) this.#send(request, ticket);
  }

  notice(notice: LockNotice): void {
    if (notice[0] === 'holder') return;
    if (!this.#waiting.has(notice[1])) return this.#read(notice);
    this.#unread.push(notice);
    if (this.link.isSurelyMember()) this.confirmed();
  }

  /** Does not look for a further stall: a process that stalls again and again would block the lock, and never use it. */
  confirmed(): void {
    while (this.#unread.length > 0 && this.#isInSession()) this.#read(this.#unread.shift() as ClaimNotice);
  }

  /** The node may know before the link that it is cut off or excluded: a client's results bypass its member's mailbox. */
  #isInSession(): boolean {
    const { isCurrent, env, session } = this.link;
    return isCurrent && !env.isCutOff() && nodeOf(session as string) === this.#domain.self;
  }

  #read(notice: ClaimNotice): void {
    const ticket = notice[1];
    if (notice[0] === 'granted') return this.#answer(ticket, notice[2], notice[3]);
    if (notice[0] === 'refused') return this.#answer(ticket);
    const grant = this.#granted.get(ticket);
    if (!grant) return;
    if (notice[0] === 'recalled') this.#kept.recall(grant);
    else if (notice[0] === 'awaited') this.#kept.drop(grant);
    else this.#giveUp(grant);
  }

  cut(why: Error): void {
    this.#kept.dropAll();
    for (const { uses } of this.#granted.values()) for (const use of uses) use.lose(why);
  }

  closed(): void {
    this.#unread.length = 0;
    this.#granted.forEach((grant) => this.#kept.forget(grant));
    this.#granted.clear();
  }

  refused(why: Error, mayWait = this.link.mayWait): void {
    for (const [ticket, { mode, settler }] of this.#waiting) {
      if (mayWait(mode) && !this.link.over) continue;
      this.#withdraw(ticket);
      settler.reject(why);
    }
  }

  failed(why: Error): void {
    this.refused(why, (mode) => mode === 'queue');
  }

  /**
   * Ends all holds when the node leaves. Work that is finishing may still need locks, so the first call refuses no
   * claim. A later call ends the holds that were granted meanwhile.
   */
  #finish(): Promise<unknown> | undefined {
    if (this.#leaving) this.#leaving.isFinal = true;
    const { why, isFinal } = (this.#leaving ??= {
      why: new NotAMember(this.link.group, 'the system leaves its domain'),
      isFinal: false,
    });
    if (isFinal) this.refused(why, () => false);
    const uses = [...this.#granted.values()].flatMap((grant) => [...grant.uses]);
    return uses.length > 0 ? Promise.all(uses.map((use) => use.finish(why))) : undefined;
  }

  #giveUp(grant: Grant): void {
    this.#giveBack(grant);
    for (const use of grant.uses) use.lose(new Error(`an operator has released ${grant.name}`));
  }

  #send({ name, permits, isTry, mayKeep }: LockRequest, ticket: number): void {
    const keeps = mayKeep && permits === 1 && this.#kept.takesExclusive();
    this.link.tell(keeps ? ['claim', name, ticket, permits, isTry, 1] : ['claim', name, ticket, permits, isTry]);
  }

  /** Ends the wait of a claim. Without a fence, the group has refused it. */
  #answer(ticket: number, fence?: number, spare = 0): void {
    const request = this.#waiting.get(ticket);
    if (!request) return;
    const isLatest = this.#endWait(request, ticket);
    const { name, permits, settler, forget } = request;
    if (fence === undefined) {
      settler.resolve(undefined);
      return forget();
    }
    const grant = { system: this.link.env.system, name, ticket, permits, fence, uses: new Set<Use>() };
    const use = new Use(grant);
    this.#granted.set(ticket, grant);
    if (permits === reading || spare > 0) this.#kept.add(grant, spare);
    // a further hold would pass the claims that are on their way
    if (spare > 0 && !isLatest) this.#kept.drop(grant);
    settler.resolve(use);
    forget();
  }

  /** Returns false if the grant has ended before. */
  #giveBack(grant: Grant, then?: () => void): boolean {
    if (!this.#granted.delete(grant.ticket)) return false;
    this.#kept.forget(grant);
    this.link.tell(['release', grant.name, grant.ticket], then);
    return true;
  }

  /**
   * Warns of a likely self-deadlock. Only `run` knows which code holds a lock, so after `acquire` only a long wait
   * shows one.
   */
  #pollLater(seen: number): void {
    const { env } = this.link;
    const last = this.#tickets;
    this.#isPolling = this.#waiting.size > 0;
    if (!this.#isPolling) return;
    const before = [...this.#granted.values()];
    env.after(ownWaitMillis, () => {
      const held = new Set(before.filter(({ uses, permits }) => uses.size > 0 && permits <= 1).map(({ name }) => name));
      for (const [ticket, { name }] of this.#waiting) {
        if (ticket <= seen || ticket > last || !held.has(name)) continue;
        env.warn('own lock', `this process waits for ${name}, which it holds itself; is a release missing?`);
      }
      this.#pollLater(last);
    });
  }
}

/** The claims of a process. */
export const claimsOf = onePerLink((link: ToolLink<LockState>) => new LockClaims(link));
