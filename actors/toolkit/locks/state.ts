/**
 * The replicated state of all locks and leaders. A lock that nobody holds takes no memory.
 *
 * A process may keep a lock that it does not use (kept.ts), so a claim has to recall it. Any reader may do so. An
 * exclusive holder does only if its grant says so, and that grant reserves the fences of its further holds.
 */
import type { SummaryTable } from '../../groups/api/index.js';
import { type Machine, nameOf, nextStamp, type Saved, secondsSince, type MachineContext } from '../link/machine.js';

/** The `permits` of a read lock. */
export const reading = 0;

/** Who holds a lock, and with which fencing token. */
export type LockHolder = readonly [session: string, fence: number] | null;

/**
 * A session names each of its claims by a ticket. `release` also withdraws a claim that waits. `busy` says that a
 * holder uses its lock and keeps it no longer. An exclusive holder adds the fence and the age of its present hold.
 */
type LockOp =
  | readonly ['claim', name: string, ticket: number, permits: number, isTry: boolean, keeps?: 1]
  | readonly ['release', name: string, ticket: number]
  | readonly ['busy', name: string, ticket: number, fence?: number, millis?: number]
  | readonly ['watch' | 'unwatch' | 'revoke', name: string];

/**
 * `recalled` asks a holder to release as soon as it can, and to answer `busy` if that is not now. `awaited` is a recall
 * that needs no answer. `spare` is the number of fences after `fence` that belong to the holder.
 */
export type LockNotice =
  | readonly ['granted', ticket: number, fence: number, spare?: number]
  | readonly ['refused' | 'recalled' | 'awaited' | 'revoked', ticket: number]
  | readonly ['holder', name: string, holder: LockHolder];

interface LockClaim {
  readonly session: string;
  readonly ticket: number;
  readonly permits: number;
  readonly isTry: boolean;
  readonly since: number;
  /** 0 while the claim waits. */
  readonly fence: number;
  /** Set for an exclusive claim whose process will keep the lock. */
  readonly isKept?: true;
}

interface LockEntry {
  readonly name: string;
  holders: LockClaim[];
  queue: LockClaim[];
}

/** The state machine of the locks and leaders. */
export class LockState implements Machine<LockOp, LockNotice> {
  readonly locks = new Map<string, LockEntry>();
  /** The sessions that want to know who holds a lock, by its name. */
  watchers = new Map<string, Set<string>>();
  fence = 0;

  apply(op: LockOp, session: string, turn: MachineContext<LockNotice>): string[] | undefined {
    const name = op[1];
    switch (op[0]) {
      case 'claim': {
        const claim = { session, ticket: op[2], permits: op[3], isTry: op[4], since: turn.time, fence: 0 };
        return void this.#claim(name, op[5] ? { ...claim, isKept: true } : claim, turn);
      }
      case 'release':
        return void this.#release(name, session, op[2], turn);
      case 'busy':
        return void this.#busy(op, session, turn);
      case 'watch':
        this.watchers.set(name, (this.watchers.get(name) ?? new Set<string>()).add(session));
        return void turn.notify(session, ['holder', name, this.#holderOf(name)]);
      case 'unwatch':
        return void this.#unwatch(name, session);
      case 'revoke':
        return this.#revoke(name, turn);
    }
  }

  drop(sessions: ReadonlySet<string>, turn: MachineContext<LockNotice>): void {
    for (const name of this.watchers.keys()) for (const session of sessions) this.#unwatch(name, session);
    const stays = ({ session }: LockClaim) => !sessions.has(session);
    for (const lock of this.locks.values()) {
      const keeper = keeperOf(lock);
      lock.holders = lock.holders.filter(stays);
      lock.queue = lock.queue.filter(stays);
      this.#serve(lock, turn, keeper);
    }
  }

  save(): Saved {
    const copy = ({ name, holders, queue }: LockEntry) => ({ name, holders: [...holders], queue: [...queue] });
    return { head: [this.fence, structuredClone(this.watchers)], rows: [...this.locks.values()].map(copy) };
  }

  loadHead(head: [number, LockState['watchers']]): void {
    [this.fence, this.watchers] = head;
  }

  loadRow(lock: LockEntry): void {
    this.locks.set(lock.name, lock);
  }

  summary(now: number, name?: string): SummaryTable[] {
    const columns = ['name', 'held by', 'fence', 'held for', 'waiting', 'queue', 'longest wait'];
    const locks = name === undefined ? [...this.locks.values()] : [this.locks.get(name) ?? []].flat();
    return [{ title: 'Locks and leaders', columns, rows: described(locks, now), total: locks.length }];
  }

  #claim(name: string, claim: LockClaim, turn: MachineContext<LockNotice>): void {
    const lock: LockEntry = this.locks.get(name) ?? { name, holders: [], queue: [] };
    if (lock.holders.length === 0) this.locks.set(name, lock);
    const isFirst = lock.queue.length === 0;
    if (isFirst && admits(lock, claim)) return this.#grant(lock, claim, turn);
    // a lock that is kept may be free, so even a try has to ask. Readers are asked once, for the first claim
    const keeper = keeperOf(lock);
    const asksReaders = isFirst && lock.holders[0]?.permits === reading;
    if (claim.isTry && !asksReaders && !keeper) return turn.notify(claim.session, ['refused', claim.ticket]);
    lock.queue.push(claim);
    if (asksReaders || (keeper && claim.isTry)) recall(lock, turn);
    else if (keeper) turn.notify(keeper.session, ['awaited', keeper.ticket]);
  }

  #busy(
    [, name, ticket, fence, millis = 0]: LockOp & { 0: 'busy' },
    session: string,
    turn: MachineContext<LockNotice>,
  ): void {
    const lock = this.locks.get(name);
    const keeper = lock && keeperOf(lock);
    if (!keeper) return this.#refuseTry(name, turn);
    if (keeper.session !== session || keeper.ticket !== ticket) return;
    const { permits, isTry } = keeper;
    lock.holders[0] = { session, ticket, permits, isTry, since: turn.time - millis, fence: fence ?? keeper.fence };
    this.#serve(lock, turn, keeper);
  }

  #refuseTry(name: string, turn: MachineContext<LockNotice>): void {
    const first = this.locks.get(name)?.queue[0];
    if (!first?.isTry) return;
    turn.notify(first.session, ['refused', first.ticket]);
    this.#release(name, first.session, first.ticket, turn);
  }

  #release(name: string, session: string, ticket: number, turn: MachineContext<LockNotice>): void {
    const lock = this.locks.get(name);
    if (!lock) return;
    const keeper = keeperOf(lock);
    if (takeOut(lock.holders, session, ticket) || takeOut(lock.queue, session, ticket)) this.#serve(lock, turn, keeper);
  }

  /**
   * Takes a lock from its holders, and returns their names. A keeper could begin another hold until it hears of this, so
   * it releases the lock itself.
   */
  #revoke(name: string, turn: MachineContext<LockNotice>): string[] {
    const lock = this.locks.get(name);
    if (!lock) return [];
    const holders = keeperOf(lock) ? [...lock.holders] : lock.holders.splice(0);
    for (const { session, ticket } of holders) turn.notify(session, ['revoked', ticket]);
    this.#serve(lock, turn);
    return holders.map(({ session }) => nameOf(session));
  }

  /** Grants the lock to the first claims of its queue, as far as it is free. `keeper` had it before this step. */
  #serve(lock: LockEntry, turn: MachineContext<LockNotice>, keeper?: LockClaim): void {
    if (keeper && keeper !== lock.holders[0] && lock.queue.length > 0) return this.#claimAgain(lock, turn);
    const { name, queue } = lock;
    let hasNewReaders = false;
    for (let claim = queue[0]; claim && admits(lock, claim); claim = queue[0]) {
      queue.shift();
      this.#grant(lock, claim, turn);
      hasNewReaders = claim.permits === reading;
    }
    if (hasNewReaders && lock.queue.length > 0) recall(lock, turn);
    if (lock.holders.length > 0) return;
    this.locks.delete(name);
    this.#tellWatchers(name, turn);
  }

  /** The keeper has answered. The claims that came meanwhile fare as if the lock had never been kept. */
  #claimAgain({ name, queue }: LockEntry, turn: MachineContext<LockNotice>): void {
    const claims = queue.splice(0);
    for (const claim of claims) {
      const { isKept: _, ...plain } = claim;
      this.#claim(name, claim === claims.at(-1) ? claim : plain, turn);
    }
  }

  #grant({ name, holders, queue }: LockEntry, claim: LockClaim, turn: MachineContext<LockNotice>): void {
    const { session, ticket, permits, isTry } = claim;
    const fence = nextStamp(this.fence, turn.time);
    const spare = claim.isKept && queue.length === 0 ? spareAfter(fence, turn.time) : 0;
    const holder = { session, ticket, permits, isTry, since: turn.time, fence };
    this.fence = fence + spare;
    holders.push(spare > 0 ? { ...holder, isKept: true } : holder);
    turn.notify(session, spare > 0 ? ['granted', ticket, fence, spare] : ['granted', ticket, fence]);
    this.#tellWatchers(name, turn);
  }

  #tellWatchers(name: string, turn: MachineContext<LockNotice>): void {
    this.watchers.get(name)?.forEach((session) => turn.notify(session, ['holder', name, this.#holderOf(name)]));
  }

  #holderOf(name: string): LockHolder {
    const claim = this.locks.get(name)?.holders[0];
    return claim ? [claim.session, claim.fence] : null;
  }

  #unwatch(name: string, session: string): void {
    const sessions = this.watchers.get(name);
    if (sessions?.delete(session) && sessions.size === 0) this.watchers.delete(name);
  }
}

/** Removes a claim. Returns false if the list does not have it. */
function takeOut(claims: LockClaim[], session: string, ticket: number): boolean {
  const at = claims.findIndex((claim) => claim.ticket === ticket && claim.session === session);
  if (at === 0) claims.shift();
  else if (at > 0) claims.splice(at, 1);
  return at >= 0;
}

/** Only claims with the same `permits` hold a lock together, so each holder gets what it has asked for. */
function admits({ holders }: LockEntry, { permits }: LockClaim): boolean {
  if (holders.length === 0) return true;
  return holders[0]?.permits === permits && (permits === reading || holders.length < permits);
}

/** The exclusive holder that may be keeping the lock without using it. */
function keeperOf({ holders }: LockEntry): LockClaim | undefined {
  return holders[0]?.isKept ? holders[0] : undefined;
}

/**
 * The number of fences that a grant reserves: a quarter of those that this millisecond has left. So none is ahead of the
 * clock, and a group that has lost its state still begins above them.
 */
function spareAfter(fence: number, time: number): number {
  return Math.max(0, Math.floor((nextStamp(0, time + 1) - fence) / 4));
}

/** True if nobody can tell whether the lock is in use. Its keeper reports a hold that lasts. */
export function seemsKept({ holders, queue }: LockEntry): boolean {
  return holders[0]?.isKept === true && queue.length === 0;
}

function recall({ holders }: LockEntry, turn: MachineContext<LockNotice>): void {
  for (const { session, ticket } of holders) turn.notify(session, ['recalled', ticket]);
}

/** A row for each lock, those with the longest queues first. */
function* described(locks: LockEntry[], now: number): Iterable<(string | number)[]> {
  const who = ({ session, permits }: LockClaim) => nameOf(session) + (permits === reading ? ' (read)' : '');
  const names = (claims: LockClaim[]) => claims.slice(0, 10).map(who).join(', ');
  for (const lock of locks.sort((one, other) => other.queue.length - one.queue.length)) {
    const { name, holders, queue } = lock;
    const { fence, since } = holders[0] as LockClaim;
    const waited = secondsSince(queue[0]?.since, now);
    const [by, held] = seemsKept(lock) ? [`${names(holders)} (kept)`, ''] : [names(holders), secondsSince(since, now)];
    yield [name, by, String(fence), held, queue.length, names(queue), waited];
  }
}
