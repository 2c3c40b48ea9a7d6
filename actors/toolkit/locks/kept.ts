/**
 * The locks that a process keeps after their release, until another claim recalls them. So it takes them again without a
 * message. Readers share the fence of their grant. Each exclusive hold takes the next fence that its grant has reserved.
 *
 * A kept lock is valid only while the process is in the view, which the node's lease tells. Where there are no leases,
 * only readers keep a lock, and a pulse tells them of a stall.
 */
import type { ToolLink } from '../link/link.js';
import { watchOtherCalls } from '../link/registry.js';
import type { Grant } from './grant.js';
import { type LockState, reading } from './state.js';

/** The most locks that a process keeps. */
const keptMax = 16_384;
/**
 * A process that has stalled may be out of the view without knowing it. So it gives up what it keeps. Without a lease,
 * mutual exclusion rests on this, so the threshold is fixed: that of `Environment.standstill` grows with the node's timeout.
 */
const pulseMillis = 100;
const stallMillis = 400;
/** An exclusive lock is kept for so long after its last hold began, in milliseconds. */
const keepMillis = 1000;

/** What a further hold of an exclusive grant depends on. */
interface Reserve {
  /** The fences that are left. */
  spare: number;
  takenAt: number;
  /** True once the last release is complete. */
  isFree: boolean;
  /** True while a call to another tool is open that was made before that release. */
  isWriting?: () => boolean;
}

/** The kept locks of one link. */
export class KeptLocks {
  /** The grants that further holders may use, by the name of their lock. */
  readonly #byName = new Map<string, Grant>();
  /** The exclusive grants that the group counts as kept. */
  readonly #reserves = new Map<Grant, Reserve>();
  /** The read locks that rest on the lease, because the node had one while it kept them. */
  readonly #leased = new WeakSet<Grant>();
  #pulse: number | undefined;

  constructor(
    private readonly link: ToolLink<LockState>,
    private readonly giveBack: (grant: Grant) => void,
  ) {}

  has(grant: Grant): boolean {
    return this.#byName.get(grant.name) === grant;
  }

  /** True if an exclusive claim should ask to keep its lock. */
  takesExclusive(): boolean {
    return this.#byName.size < keptMax && this.link.env.hasLease();
  }

  /** Keeps a grant whose first hold begins now. */
  add(grant: Grant, spare: number): void {
    const { env } = this.link;
    if (this.#byName.has(grant.name)) return;
    if (this.#byName.size >= keptMax) this.drop(this.#byName.values().next().value as Grant);
    this.#byName.set(grant.name, grant);
    if (grant.permits !== reading) this.#reserves.set(grant, { spare, takenAt: env.now(), isFree: false });
    else if (env.hasLease()) this.#leased.add(grant);
    if (this.#pulse === undefined) this.#beat();
  }

  /** Returns the grant for a hold that needs no message. Otherwise it clears the way for a claim to the group. */
  take(name: string, permits: number): Grant | undefined {
    if (!this.#byName.has(name)) return undefined;
    const now = this.link.env.now();
    this.#checkPulse(now);
    const grant = this.#byName.get(name);
    if (!grant) return undefined;
    // the last holder may not have awaited its writes. They get as much time as if another process recalled the lock
    if (this.#reserves.get(grant)?.isWriting?.()) return void this.#byName.delete(name);
    if (grant.permits === permits && (permits === reading ? this.#readAgain(grant) : this.#holdAgain(grant, now)))
      return grant;
    if (grant.permits === reading) this.drop(grant);
    else this.recall(grant);
    return undefined;
  }

  /**
   * Completes the release of an exclusive lock after a round of the event loop. So a loop that takes the lock again and
   * again lets the process hear recalls and send heartbeats.
   */
  rest(grant: Grant, then: () => void): void {
    const reserve = this.#reserves.get(grant) as Reserve;
    reserve.isWriting = watchOtherCalls(this.link);
    this.link.env.soon(() => {
      reserve.isFree = true;
      then();
    });
  }

  /** Lets no further holder use a grant. It goes back to the group as soon as it is not in use. */
  drop(grant: Grant): void {
    if (this.has(grant)) this.#byName.delete(grant.name);
    if (grant.uses.size === 0) this.giveBack(grant);
  }

  dropAll(): void {
    this.#byName.forEach((grant) => this.drop(grant));
  }

  /** Like {@link drop}, and tells the group if the grant is in use. */
  recall(grant: Grant): void {
    const { name, ticket, fence, uses } = grant;
    const reserve = this.#reserves.get(grant);
    this.#reserves.delete(grant);
    this.drop(grant);
    if (uses.size === 0) return;
    if (!reserve) this.link.tell(['busy', name, ticket]);
    else this.link.tell(['busy', name, ticket, fence, Math.max(0, this.link.env.now() - reserve.takenAt)]);
  }

  /** Called when a grant has ended. */
  forget(grant: Grant): void {
    if (this.has(grant)) this.#byName.delete(grant.name);
    this.#reserves.delete(grant);
  }

  /** A replica may also leave its group while its node stays, to fetch the state anew. */
  #hasLease(): boolean {
    const { env, machine, group } = this.link;
    return env.hasLease(machine ? group : undefined);
  }

  #readAgain(grant: Grant): boolean {
    if (!this.#hasLease()) return !this.#leased.has(grant);
    this.#leased.add(grant);
    return true;
  }

  #holdAgain(grant: Grant, now: number): boolean {
    const reserve = this.#reserves.get(grant) as Reserve;
    if (!reserve.isFree || reserve.spare === 0 || !this.#hasLease()) return false;
    reserve.isFree = false;
    reserve.takenAt = now;
    reserve.spare -= 1;
    grant.fence += 1;
    return true;
  }

  #checkPulse(now: number): void {
    const hasStalled = this.#pulse !== undefined && Math.abs(now - this.#pulse) > stallMillis;
    if (hasStalled) this.dropAll();
  }

  #beat(): void {
    const { env } = this.link;
    const now = env.now();
    this.#checkPulse(now);
    const isUseless = this.#reserves.size > 0 && !env.hasLease();
    for (const [grant, { takenAt }] of this.#reserves) {
      if (isUseless || Math.abs(now - takenAt) >= keepMillis) this.recall(grant);
    }
    this.#pulse = this.#byName.size + this.#reserves.size > 0 ? now : undefined;
    if (this.#pulse !== undefined) env.after(pulseMillis, () => this.#beat());
  }
}
