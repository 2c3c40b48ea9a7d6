/**
 * Slows those who send too much. A coordinator tells its clients which inboxes are full, and runs that send to those wait.
 * So the sends that are under way keep moving, and a full inbox holds back none to another key.
 */
import type { Connection } from '../sharding/index.js';
import type { Kind } from './definition.js';
import type { Effect, ObjectTerm, Shared } from './replica.js';
import { type Run, whyFull } from './run.js';

/** From this backlog on, the sends of calls wait. Those of letters go on up to the next, so that a cycle can drain. */
const backlogHigh = { calls: 1 / 8, letters: 1 / 2 };

/** A full inbox still takes so many sends of objects. Further ones wait at their sources, with all behind them. */
export const inboxReserve = 50_000;

/** True if so many sends more than `inboxMax` wait for a key. */
export function isFull({ limits }: Kind, { inboxes }: Shared, key: string, reserve = 0): boolean {
  return (inboxes.get(key)?.size ?? 0) >= limits.inboxMax + reserve;
}

/** Why a run's effects cannot commit now, and whether it should wait for that to change. Undefined if they can. */
export function obstacleTo(
  { shared, backlog }: ObjectTerm,
  { key, origin, targets, runner: { kind } }: Run,
  effects: readonly Effect[],
  hasTime: boolean,
  isAwaited: boolean,
): { readonly why: string; readonly waits: boolean } | undefined {
  const [timers, { inboxMax }] = [shared.timers.get(key), kind.limits];
  const added = effects.filter((effect) => effect[0] === 'after' && !timers?.has(effect[3] ?? '')).length;
  // a timer may always set its successor
  if (added > (origin.isTimer ? 1 : 0) && added + (timers?.size ?? 0) > inboxMax)
    return { why: `it may have ${inboxMax} timers; raise inboxMax`, waits: false };
  if (!effects.some(([effect]) => effect === 'send')) return undefined;
  // a key that other objects may wait for does not wait itself, so no cycle stands still
  const [isCall, isWanted] = [!origin.root, isAwaited || isFull(kind, shared, key)];
  if (backlog >= backlogHigh[isCall && !isAwaited ? 'calls' : 'letters'])
    return { why: 'its shard has too many unconfirmed sends', waits: isCall && hasTime && !isWanted };
  if (isWanted) return undefined;
  const why = targets?.map((target) => target[whyFull]?.()).find(Boolean);
  return why !== undefined && (isCall || hasTime) ? { why, waits: hasTime } : undefined;
}

/** Tells a coordinator's clients of its full inboxes. */
export class FullKeys {
  readonly #keys = new Set<string>();
  readonly #clients = new Set<Connection>();

  constructor(
    private readonly kind: Kind,
    private readonly term: ObjectTerm,
  ) {}

  /** The key whose inbox has been full for longest. */
  get first(): string | undefined {
    return this.#keys.values().next().value;
  }

  /** Tells one more client, until the result is called. */
  inform(client: Connection): () => void {
    this.#clients.add(client);
    for (const key of this.#keys) client.send(['full', key]);
    return () => this.#clients.delete(client);
  }

  /** Call it when a key's inbox may have changed. */
  check(key: string): void {
    const is = isFull(this.kind, this.term.shared, key);
    if (is === this.#keys.has(key)) return;
    this.#keys[is ? 'add' : 'delete'](key);
    for (const client of this.#clients) client.send([is ? 'full' : 'free', key]);
  }
}
