/** The replicated state of all locks and leaders. A lock that nobody holds takes no memory. */
import type { SummaryTable } from '../../index.js';
import { type Machine, nameOf, nextStamp, type Saved, secondsSince, type Turn } from '../link/machine.js';

/** The `permits` of a read lock. */
export const reading = 0;

/** Who holds a lock, and with which fencing token. */
export type LockHolder = readonly [session: string, fence: number] | null;

/** A session names each of its claims by a ticket. `release` also withdraws a claim that waits. */
type LockOp =
  | readonly ['claim', name: string, ticket: number, permits: number, isTry: boolean]
  | readonly ['release' | 'busy', name: string, ticket: number]
  | readonly ['watch' | 'unwatch' | 'revoke', name: string];

/** `recalled` asks a reader to release as soon as it can, and to answer `busy` if that is not now. */
export type LockNotice =
  | readonly ['granted', ticket: number, fence: number]
  | readonly ['refused' | 'recalled' | 'revoked', ticket: number]
  | readonly ['holder', name: string, holder: LockHolder];

interface LockClaim {
  readonly session: string;
  readonly ticket: number;
  readonly permits: number;
  readonly isTry: boolean;
  readonly since: number;
  /** 0 while the claim waits. */
  readonly fence: number;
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

  apply(op: LockOp, session: string, turn: Turn<LockNotice>): string[] | undefined {
    const name = op[1];
    switch (op[0]) {
      case 'claim':
        return void this.#claim(
          name,
          { session, ticket: op[2], permits: op[3], isTry: op[4], since: turn.time, fence: 0 },
          turn,
        );
      case 'release':
        return void this.#release(name, session, op[2], turn);
      case 'busy':
        return void this.#refuseTry(name, turn);
      case 'watch':
        this.watchers.set(name, (this.watchers.get(name) ?? new Set<string>()).add(session));
        return void turn.notify(session, ['holder', name, this.#holderOf(name)]);
      case 'unwatch':
        return void this.#unwatch(name, session);
      case 'revoke':
        return turn.isMixed ? undefined : this.#revoke(name, turn);
    }
  }

  drop(sessions: ReadonlySet<string>, turn: Turn<LockNotice>): void {
    for (const name of this.watchers.keys()) for (const session of sessions) this.#unwatch(name, session);
    const stays = ({ session }: LockClaim) => !sessions.has(session);
    for (const lock of this.locks.values()) {
      lock.holders = lock.holders.filter(stays);
      lock.queue = lock.queue.filter(stays);
      this.#serve(lock, turn);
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

  #claim(name: string, claim: LockClaim, turn: Turn<LockNotice>): void {
    const lock: LockEntry = this.locks.get(name) ?? { name, holders: [], queue: [] };
    if (lock.holders.length === 0) this.locks.set(name, lock);
    const isFirst = lock.queue.length === 0;
    if (isFirst && admits(lock, claim)) return this.#grant(lock, claim, turn);
    // readers cache a lock that they do not use, so even a try has to ask them
    const asksReaders = isFirst && lock.holders[0]?.permits === reading;
    if (claim.isTry && !asksReaders) return turn.notify(claim.session, ['refused', claim.ticket]);
    lock.queue.push(claim);
    if (asksReaders) recall(lock, turn);
  }

  #refuseTry(name: string, turn: Turn<LockNotice>): void {
    const first = this.locks.get(name)?.queue[0];
    if (!first?.isTry) return;
    turn.notify(first.session, ['refused', first.ticket]);
    this.#release(name, first.session, first.ticket, turn);
  }

  #release(name: string, session: string, ticket: number, turn: Turn<LockNotice>): void {
    const lock = this.locks.get(name);
    if (lock && (takeOut(lock.holders, session, ticket) || takeOut(lock.queue, session, ticket)))
      this.#serve(lock, turn);
  }

  /** Takes a lock from its holders, and returns their names. */
  #revoke(name: string, turn: Turn<LockNotice>): string[] {
    const lock = this.locks.get(name);
    const holders = lock?.holders.splice(0) ?? [];
    for (const { session, ticket } of holders) turn.notify(session, ['revoked', ticket]);
    if (lock) this.#serve(lock, turn);
    return holders.map(({ session }) => nameOf(session));
  }

  /** Grants the lock to the first claims of its queue, as far as it is free. */
  #serve(lock: LockEntry, turn: Turn<LockNotice>): void {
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

  #grant({ name, holders }: LockEntry, { session, ticket, permits, isTry }: LockClaim, turn: Turn<LockNotice>): void {
    const fence = (this.fence = nextStamp(this.fence, turn.time));
    holders.push({ session, ticket, permits, isTry, since: turn.time, fence });
    turn.notify(session, ['granted', ticket, fence]);
    this.#tellWatchers(name, turn);
  }

  #tellWatchers(name: string, turn: Turn<LockNotice>): void {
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

function recall({ holders }: LockEntry, turn: Turn<LockNotice>): void {
  for (const { session, ticket } of holders) turn.notify(session, ['recalled', ticket]);
}

/** A row for each lock, those with the longest queues first. */
function* described(locks: LockEntry[], now: number): Iterable<(string | number)[]> {
  const who = ({ session, permits }: LockClaim) => nameOf(session) + (permits === reading ? ' (read)' : '');
  const names = (claims: LockClaim[]) => claims.slice(0, 10).map(who).join(', ');
  for (const { name, holders, queue } of locks.sort((one, other) => other.queue.length - one.queue.length)) {
    const { fence, since } = holders[0] as LockClaim;
    const waited = secondsSince(queue[0]?.since, now);
    yield [name, names(holders), String(fence), secondsSince(since, now), queue.length, names(queue), waited];
  }
}
