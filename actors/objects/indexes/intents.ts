/**
 * Lets a query see each transaction that was confirmed before it began (rule Y8). An attempt that still runs is none of
 * those. So a query never waits for a method, and closes no cycle if a transaction makes it.
 */
import { Messenger } from '../atomic/messenger.js';
import type { Attempt } from '../atomic/records.js';
import { isDeparture } from '../calls/shard-client.js';
import type { Coordinator } from '../coordinator.js';
import { CallFailed } from '../errors.js';
import type { Indexer } from './indexer.js';

/** The pause between two looks at the locks, in milliseconds. It doubles. Most are gone before their roots are asked. */
const pause = { first: 1, asking: 8, most: 128 };

interface Held {
  readonly coordinator: Coordinator;
  readonly key: string;
  readonly attempt: Attempt;
}

/** Resolves when each intent that these shards have now is gone, or is known to have been undecided. `onBlocked` hears of a root that cannot be asked. */
export async function awaitDecided(
  indexers: readonly Indexer[],
  isWanted: () => boolean,
  onBlocked?: (why: string) => void,
): Promise<void> {
  let held: Held[] = [];
  for (const { coordinator } of indexers)
    for (const [key, { attempt, intents }] of coordinator.rows.locks.range())
      if (intents.length > 0) held.push({ coordinator, key, attempt });
  const running = new Set<string>();
  const matters = ({ coordinator, key, attempt: { id } }: Held): boolean =>
    isWanted() && !running.has(id) && coordinator.rows.locks.get(key)?.attempt.id === id;
  const ask = async ({ coordinator, attempt: { root, id } }: Held): Promise<void> => {
    const isNeeded = (): boolean => held.some(({ attempt }) => attempt.id === id);
    const messenger = new Messenger(coordinator);
    const reply = await messenger.request<boolean>(root, { kind: 'peek', id });
    const hasFailed = reply instanceof CallFailed;
    if (hasFailed && !isDeparture(reply) && isNeeded())
      onBlocked?.(`waits for a transaction of '${root.kind}': ${reply.message}`);
    if (hasFailed ? await messenger.insist<boolean>(root, { kind: 'peek', id }, isNeeded) : reply) running.add(id);
  };
  for (let millis = pause.first; held[0]; millis = Math.min(2 * millis, pause.most)) {
    const { env } = held[0].coordinator;
    if (millis === pause.asking) new Map(held.map((each) => [each.attempt.id, each])).forEach((each) => void ask(each));
    await new Promise<void>((resolve) => env.after(millis, resolve));
    held = held.filter(matters);
  }
}
