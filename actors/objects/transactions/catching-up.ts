/**
 * Lets a read see each transaction that was confirmed before it began (rule Y8). An attempt that still runs is none of
 * those. So a read never waits for a method, and closes no cycle if a transaction makes it.
 */
import { isDeparture, type ShardClient } from '../client/shard-client.js';
import { CallFailed } from '../model/errors.js';
import type { Shared } from '../replica/records/shard.js';
import type { Attempt } from '../replica/records/transactions.js';
import type { TransactionContext } from './context.js';
import { exchange, obstacleIn } from './messenger.js';

/** The locks with intents, of a key or of all. Both forms of `ctx.shared` have them in memory, so this opens no rows. */
function writersIn({ locks }: Pick<Shared, 'locks'>, key: string | undefined): { key: string; attempt: Attempt }[] {
  if (!locks?.size) return [];
  return (key === undefined ? [...locks.keys()] : [key]).flatMap((each) => {
    const lock = locks.get(each);
    return lock?.intents.length ? { key: each, attempt: lock.attempt } : [];
  });
}

/** True if a key, or without one any, has intents. Their transaction may have committed elsewhere. */
export function mayLag(shared: object, key?: string): boolean {
  return writersIn(shared, key).length > 0;
}

/** Resolves when the coordinator has each of those intents committed, or knows that it was undecided. */
export async function catchUp(client: ShardClient, key: string | undefined, isAgain = false): Promise<void> {
  const { type } = client;
  const reply = await exchange<string>(client, key ?? '', { kind: 'catch-up', isForShard: key === undefined });
  if (reply === '') return;
  const what = `${key === undefined ? `the keys of '${type.name}'` : type.title(key)} cannot be read`;
  if (typeof reply === 'string') throw new CallFailed('unavailable', `${what}: ${reply}`);
  // a node that was excluded is back by now
  if (isDeparture(reply) && !isAgain) return catchUp(client, key, true);
  if (reply.cause instanceof Error) throw reply.cause;
  const why = `the outcome of a transaction is still unknown after ${type.limits.timeout} ms: explain names it`;
  throw new CallFailed('timeout', `${what}: ${why}`);
}

/** A coordinator's part. */
export class Readers {
  /** Who waits for the end of a participant. */
  readonly #waiting = new Map<string, Set<() => void>>();

  /** The participants go by the attempt's id and the key. */
  constructor(
    private readonly context: TransactionContext,
    private readonly participants: ReadonlyMap<string, unknown>,
  ) {}

  /** Resolves with '' when each present intent has ended or was undecided, or else with the obstacle. */
  async serve(key: string | undefined): Promise<string> {
    const writers = writersIn(this.context.coordinator.term.shared, key);
    const obstacles = await Promise.all(writers.map((each) => this.#await(each.key, each.attempt)));
    return obstacles.find(Boolean) ?? '';
  }

  noteEnd(name: string): void {
    for (const end of this.#waiting.get(name) ?? []) end();
    this.#waiting.delete(name);
  }

  #await(key: string, { id, root, method }: Attempt): Promise<string> {
    const name = `${id} ${key}`;
    if (!this.participants.has(name)) return Promise.resolve('');
    const waiting = this.#waiting.get(name) ?? new Set();
    return new Promise((resolve) => {
      const end = (obstacle = ''): void => {
        waiting.delete(end);
        resolve(obstacle);
      };
      this.#waiting.set(name, waiting.add(end));
      void this.context.messenger.request<boolean>(root, { kind: 'peek', id }).then((isRunning) => {
        if (isRunning === true) return end();
        // after a departure the reader asks the next term
        if (isRunning === false || isDeparture(isRunning)) return;
        end(`the outcome of the atomic method '${method}' of '${root.kind}' is unknown: ${obstacleIn(isRunning)}`);
      });
    });
  }
}
