/**
 * The claims of one process on locks: those that wait, and those that are granted.
 *
 * A process caches a read lock after its last reader has left, until a writer recalls it. So further readers need no
 * message.
 */
import { NotAMember } from '../../index.js';
import { LateSignal } from '../base/late-signal.js';
import type { WaitOptions } from '../base/types.js';
import type { Settler } from '../base/waiting.js';
import type { Mode } from '../link/calls.js';
import type { Handle, ToolKind } from '../link/handle.js';
import type { ToolLink } from '../link/link.js';
import type { ToolListener } from '../link/listener.js';
import { onePerLink } from '../link/registry.js';
import { serveLocks } from '../operating/locks.js';
import { LockState, type LockNotice, reading } from './state.js';

/** Locks and leaders share a group. */
export const lockKind: ToolKind<LockState> = {
  noun: 'lock',
  group: 'tools.locks',
  create: () => new LockState(),
  serve: serveLocks,
};

/** What a caller wants. The settler gets undefined if a try is refused. */
interface Terms {
  readonly permits: number;
  readonly isTry: boolean;
  readonly mode: Mode;
  readonly settler: Settler<Use | undefined>;
}

/** A claim that waits. */
type LockRequest = Terms & { readonly name: string };

/** A claim that the group has granted. */
interface Grant {
  readonly name: string;
  readonly ticket: number;
  readonly permits: number;
  readonly fence: number;
  readonly uses: Set<Use>;
}

/** One holder's use of a grant. Only readers share a grant. */
export class Use extends LateSignal {
  #ending: { readonly promise: Promise<void>; readonly resolve: () => void } | undefined;

  constructor(readonly grant: Grant) {
    super();
    grant.uses.add(this);
  }

  get isOpen(): boolean {
    return this.grant.uses.has(this);
  }

  /** Aborts the signal. Resolves when the holder has released the lock. */
  finish(why: Error): Promise<void> {
    this.lose(why);
    if (!this.isOpen) return Promise.resolve();
    let resolve!: () => void;
    this.#ending ??= { promise: new Promise((settle) => (resolve = settle)), resolve };
    return this.#ending.promise;
  }

  /** Returns false if the use has ended before. */
  end(): boolean {
    this.#ending?.resolve();
    return this.grant.uses.delete(this);
  }
}

/** The most read locks that a process caches. */
const keptMax = 16_384;
/**
 * A process that has stalled may be out of the view without knowing it. So it gives up its cached read locks. Mutual
 * exclusion rests on this, so the threshold is fixed: that of `Environment.standstill` grows with the node's timeout.
 */
const pulseMillis = 100;
const stallMillis = 400;
/** The log reports a claim that has waited this long for a holder in its own process. */
const ownWaitMillis = 5000;

class LockClaims implements ToolListener {
  readonly #waiting = new Map<number, LockRequest>();
  readonly #granted = new Map<number, Grant>();
  /** The read locks that new readers may use, by name. */
  readonly #kept = new Map<string, Grant>();
  /** Ends the waits for releases that the group has not confirmed yet. */
  readonly #releasing = new Set<() => void>();
  #tickets = 0;
  #isLooking = false;
  #pulse: number | undefined;
  /** Set when the node leaves. From its second call of `#finish` on, nobody gets a lock. */
  #leaving: { readonly why: Error; isFinal: boolean } | undefined;

  constructor(private readonly link: ToolLink<LockState>) {
    const cancel = link.env.onLeave(() => this.#finish());
    link.listeners.add(this).add({ ended: cancel });
  }

  /** Claims a handle's lock. The signal, the timeout or the closing of the handle withdraws the claim. */
  claim(handle: Handle<LockState>, { permits, isTry, mode, settler: caller }: Terms, options: WaitOptions): void {
    const name = handle.title;
    if (this.#leaving?.isFinal) return caller.reject(this.#leaving.why);
    const kept = permits === reading ? this.#keptFor(name) : undefined;
    if (kept) return caller.resolve(new Use(kept));
    const ticket = ++this.#tickets;
    const giveUp = () => {
      this.#withdraw(ticket);
      return false;
    };
    const request = { name, permits, isTry, mode, settler: handle.untilClosed(options, caller, giveUp) };
    this.#send(request, ticket);
    this.#waiting.set(ticket, request);
    if (!this.#isLooking) this.#lookLater(ticket - 1);
  }

  /** Takes back a claim that waits. The same message releases the lock if a grant is on its way. */
  #withdraw(ticket: number): void {
    const request = this.#waiting.get(ticket);
    this.#waiting.delete(ticket);
    if (request) this.link.tell(['release', request.name, ticket]);
  }

  /** Ends a use. Resolves when the group knows, or when this process is cut off. */
  release(use: Use): Promise<void> {
    const { grant } = use;
    const isLast = use.end() && grant.uses.size === 0;
    if (!isLast || this.#kept.get(grant.name) === grant) return Promise.resolve();
    return new Promise((resolve) => {
      const end = () => {
        this.#releasing.delete(end);
        resolve();
      };
      if (this.#giveBack(grant, end) && this.link.isCurrent) this.#releasing.add(end);
      else resolve();
    });
  }

  opened(): void {
    for (const [ticket, request] of this.#waiting) this.#send(request, ticket);
  }

  notice(notice: LockNotice): void {
    if (notice[0] === 'holder') return;
    const ticket = notice[1];
    if (notice[0] === 'recalled') return this.#recall(ticket);
    if (notice[0] === 'revoked') return this.#giveUp(ticket);
    const request = this.#waiting.get(ticket);
    if (!request) return;
    this.#waiting.delete(ticket);
    request.settler.resolve(notice[0] === 'granted' ? this.#take(request, ticket, notice[2]) : undefined);
  }

  cut(why: Error): void {
    this.#kept.forEach((grant) => this.#unkeep(grant));
    for (const { uses } of this.#granted.values()) for (const use of uses) use.lose(why);
    for (const end of this.#releasing) end();
  }

  closed(): void {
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

  #giveUp(ticket: number): void {
    const grant = this.#granted.get(ticket);
    if (!grant) return;
    this.#granted.delete(ticket);
    this.#unkeep(grant);
    for (const use of grant.uses) use.lose(new Error(`an operator has released ${grant.name}`));
  }

  #send({ name, permits, isTry }: LockRequest, ticket: number): void {
    this.link.tell(['claim', name, ticket, permits, isTry]);
  }

  #take({ name, permits }: LockRequest, ticket: number, fence: number): Use {
    const grant = { name, ticket, permits, fence, uses: new Set<Use>() };
    this.#granted.set(ticket, grant);
    if (permits === reading && !this.#kept.has(name)) {
      if (this.#kept.size >= keptMax) this.#unkeep(this.#kept.values().next().value as Grant);
      this.#kept.set(name, grant);
      if (this.#pulse === undefined) this.#beat();
    }
    return new Use(grant);
  }

  #recall(ticket: number): void {
    const grant = this.#granted.get(ticket);
    if (!grant) return;
    this.#unkeep(grant);
    if (grant.uses.size > 0) this.link.tell(['busy', grant.name, ticket]);
  }

  #unkeep(grant: Grant): void {
    if (this.#kept.get(grant.name) === grant) this.#kept.delete(grant.name);
    if (grant.uses.size === 0) this.#giveBack(grant);
  }

  /** Returns false if the grant has ended with its session. */
  #giveBack({ name, ticket }: Grant, then?: () => void): boolean {
    if (!this.#granted.delete(ticket)) return false;
    this.link.tell(['release', name, ticket], then);
    return true;
  }

  /**
   * Warns of a likely self-deadlock. Only `run` knows which code holds a lock, so after `acquire` only a long wait
   * shows one.
   */
  #lookLater(seen: number): void {
    const { env } = this.link;
    const last = this.#tickets;
    this.#isLooking = this.#waiting.size > 0;
    if (!this.#isLooking) return;
    const before = [...this.#granted.values()];
    env.after(ownWaitMillis, () => {
      const held = new Set(before.filter(({ uses, permits }) => uses.size > 0 && permits <= 1).map(({ name }) => name));
      for (const [ticket, { name }] of this.#waiting) {
        if (ticket <= seen || ticket > last || !held.has(name)) continue;
        env.warn('own lock', `this process waits for ${name}, which it holds itself; is a release missing?`);
      }
      this.#lookLater(last);
    });
  }

  #keptFor(name: string): Grant | undefined {
    this.#checkPulse();
    return this.#kept.get(name);
  }

  #checkPulse(): void {
    const hasStalled = this.#pulse !== undefined && Math.abs(this.link.env.now() - this.#pulse) > stallMillis;
    if (hasStalled) this.#kept.forEach((grant) => this.#unkeep(grant));
  }

  #beat(): void {
    this.#checkPulse();
    this.#pulse = this.#kept.size > 0 ? this.link.env.now() : undefined;
    if (this.#kept.size > 0) this.link.env.after(pulseMillis, () => this.#beat());
  }
}

/** The claims of a process. */
export const claimsOf = onePerLink((link: ToolLink<LockState>) => new LockClaims(link));
