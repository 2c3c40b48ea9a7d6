/**
 * Slows those who send too much (rule B6). A coordinator tells its clients which inboxes are full, and runs that send to
 * those wait. So the sends that are under way keep moving, and a full inbox holds back none to another key.
 *
 * An object with a full inbox still takes calls, since one of them may be the cure. It only refuses a method that keeps
 * adding to full inboxes.
 */
import type { Packed } from '../../storage/codec/packed.js';
import type { Connection } from '../../sharding/layer.js';
import { encode } from '../client/wire.js';
import type { ObjectType } from '../model/definition.js';
import { methodOf } from '../model/describing.js';
import { isOfLetter } from '../model/origin.js';
import type { ObjectTerm } from '../replica/codec.js';
import type { Rows } from '../replica/rows/rows.js';
import type { Run } from '../run/run.js';
import { whyFull } from '../run/working-copy.js';

/** From this backlog on, the sends of calls wait. Those of letters go on up to the next, so that a cycle can drain. */
const backlogHigh = { calls: 1 / 8, letters: 1 / 2 };

/** A full inbox still takes so many sends of objects. Further ones wait at their sources, with all behind them. */
export const inboxReserve = 50_000;

/** While an inbox is full, a method of its object may add to a full one only once in so many milliseconds. */
const feedMillis = 1000;

/** Clients learn of a full inbox whose size is not resident only while they know of fewer than so many. */
const toldMax = 1024;

/** Why a run's effects cannot commit now, and whether it should wait for that to change. */
export interface Obstacle {
  readonly why: string;
  readonly waits: boolean;
}

/** True if so many sends more than `inboxMax` wait for a key. False while the size of a short inbox has to be fetched. */
export function isFull({ limits }: ObjectType, rows: Rows, key: string, reserve = 0): boolean {
  const most = limits.inboxMax + reserve;
  const size = rows.inboxSizes.sizeOf(key);
  if (size > 0 || most > (rows.hiddenSendsMax ?? 0)) return size >= most;
  const read = (): boolean => rows.inboxes.sizeOf(key) >= most;
  return rows.load(read, read) === true;
}

/** The full inboxes of one term. */
export class Backpressure {
  /** For each key with a full inbox: when each of its methods has last added to a full one. */
  readonly #full = new Map<string, Map<string, number>>();
  readonly #clients = new Set<Connection>();

  constructor(
    private readonly type: ObjectType,
    private readonly term: ObjectTerm,
    private readonly rows: Rows,
  ) {
    for (const key of rows.inboxSizes.owners()) this.check(key);
  }

  /** The key whose inbox has been full for longest. */
  get firstFull(): string | undefined {
    return this.#full.keys().next().value;
  }

  /** Tells one more client, until the result is called. */
  inform(client: Connection): () => void {
    this.#clients.add(client);
    for (const key of this.#full.keys()) client.send(encode({ kind: 'full', key }));
    return () => this.#clients.delete(client);
  }

  /** True if runs that send to this key wait. */
  holdsBackFor(key: string): boolean {
    return this.#full.has(key);
  }

  /** Call it when a key's inbox may have changed. True if senders wait for it from now on. */
  check(key: string): boolean {
    if (this.#full.size + this.rows.derived.totals.inboxes.count === 0) return false;
    const is = isFull(this.type, this.rows, key);
    if (is === this.#full.has(key)) return false;
    if (is && this.#full.size >= toldMax && this.rows.inboxSizes.sizeOf(key) === 0) return false;
    if (is) this.#full.set(key, new Map());
    else this.#full.delete(key);
    for (const client of this.#clients) client.send(encode({ kind: is ? 'full' : 'free', key }));
    return is;
  }

  /** Why a call from outside may not begin. Undefined if it may. */
  whyRefused(key: string, call: Packed): string | undefined {
    const { env, limits } = this.type;
    const fedAt = this.#full.get(key)?.get(methodOf(env.codec, call));
    if (fedAt === undefined) return undefined;
    const hasRoom = !isFull(this.type, this.rows, key, Math.min(limits.inboxMax, inboxReserve / 2));
    if (hasRoom && env.elapsed() >= fedAt + feedMillis) return undefined;
    return `${limits.inboxMax} sends wait; try again later, or raise inboxMax`;
  }

  /** Undefined if the effects of a run can commit now. */
  obstacleTo(run: Run, hasTime: boolean, isAwaited: boolean): Obstacle | undefined {
    const { key, origin } = run;
    const { effects, targets } = run.copy;
    const { backlog } = this.term;
    if (this.hasTooManyTimers(run))
      return { why: `it may have ${this.type.limits.inboxMax} timers; raise inboxMax`, waits: false };
    if (!effects.some(({ kind }) => kind === 'send')) return undefined;
    const isCall = !isOfLetter(origin);
    // a key that other objects may wait for does not wait itself, so no cycle stands still
    const isWanted = isAwaited || isFull(this.type, this.rows, key);
    if (backlog >= backlogHigh[isCall && !isAwaited ? 'calls' : 'letters'])
      return { why: 'its shard has too many unconfirmed sends', waits: isCall && hasTime && !isWanted };
    const why = targets.map((target) => target[whyFull]?.()).find(Boolean);
    if (why === undefined) return undefined;
    if (isCall) this.#full.get(key)?.set(this.type.names.stored(run.method), this.type.env.elapsed());
    return !isWanted && (isCall || hasTime) ? { why, waits: hasTime } : undefined;
  }

  /** Of all obstacles, only this one needs rows that are not resident. */
  hasTooManyTimers({ key, origin, copy: { effects } }: Run): boolean {
    // an import replaces timers, and has counted its own
    if (origin.kind === 'import') return false;
    const { timers } = this.rows;
    const added = effects.filter((effect) => effect.kind === 'after' && !timers.get(key, effect.name ?? '')).length;
    // a timer may always set its successor
    return (
      added > (origin.kind === 'letter' && origin.isTimer ? 1 : 0) &&
      added + timers.sizeOf(key) > this.type.limits.inboxMax
    );
  }
}
