/**
 * Lets a query see each transaction that was confirmed before it began (rule Y8). An attempt that still runs is none of
 * those. So a query never waits for a method, and closes no cycle if a transaction makes it.
 */
import { backoff, doubled } from '../../../lib/backoff.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import { isDeparture } from '../client/shard-client.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { CallFailed } from '../model/errors.js';
import type { Attempt } from '../replica/records/transactions.js';
import type { Messenger } from '../transactions/messenger.js';

/** The pause between two looks at the locks, in milliseconds. It doubles. Most are gone before their roots are asked. */
const pause = { first: 1, asking: 8, most: 128 };
/** A build wounds a transaction whose lock has stayed for so many looks. */
const woundAfterLooks = 7;

/** A lock, as it was found. */
export interface FoundLock {
  readonly coordinator: Coordinator;
  readonly messenger: Messenger;
  readonly key: string;
  readonly attempt: Attempt;
  readonly hasIntents: boolean;
}

type Shards = readonly Pick<FoundLock, 'coordinator' | 'messenger'>[];

/** The locks that these shards have now. */
export function locksAmong(shards: Shards): FoundLock[] {
  const held: FoundLock[] = [];
  for (const { coordinator, messenger } of shards)
    for (const [key, { attempt, intents }] of coordinator.rows.locks.range())
      held.push({ coordinator, messenger, key, attempt, hasIntents: intents.length > 0 });
  return held;
}

function isThere({ coordinator, key, attempt }: FoundLock): boolean {
  return coordinator.rows.locks.get(key)?.attempt.id === attempt.id;
}

/** Names the root of one of these locks, unless all are gone. That follows an index's title. */
export function whyHeld(locks: readonly FoundLock[]): string | undefined {
  const attempt = locks.find(isThere)?.attempt;
  // a key may be shown only by its label, which this process may lack
  return attempt && `waits for the transaction '${attempt.method}' of '${attempt.root.kind}': see explain`;
}

/** Resolves when these locks are gone. It wounds those that stay, since they may be waiting for it. */
export async function outlast(locks: readonly FoundLock[], isWanted: () => boolean): Promise<void> {
  const awaitEnd = async (held: FoundLock): Promise<void> => {
    const {
      coordinator,
      key,
      attempt: { id, epoch, root },
    } = held;
    const wound = { kind: 'inquiry', id, epoch, about: { kind: coordinator.type.name, key }, wounds: true } as const;
    const matters = (): boolean => isWanted() && isThere(held);
    for (let looks = 0; matters(); looks++) {
      if (looks === woundAfterLooks) void held.messenger.insist(root, wound, matters);
      await sleep(coordinator.env, backoff(pause.first, pause.most, looks));
    }
  };
  await Promise.all(locks.map(awaitEnd));
}

/**
 * Resolves when each intent that these shards have now is gone, or is known to have been undecided. With `keys`, only
 * theirs count. `onBlocked` hears of a root that cannot be asked.
 */
export async function awaitDecided(
  shards: Shards,
  isWanted: () => boolean,
  { keys, onBlocked }: { readonly keys?: ReadonlySet<string>; readonly onBlocked?: (why: string) => void },
): Promise<void> {
  let held = locksAmong(shards).filter(({ key, hasIntents }) => hasIntents && (!keys || keys.has(key)));
  const running = new Set<string>();
  const matters = (each: FoundLock): boolean => isWanted() && !running.has(each.attempt.id) && isThere(each);
  const ask = async ({ messenger, attempt: { root, id } }: FoundLock): Promise<void> => {
    const isNeeded = (): boolean => held.some(({ attempt }) => attempt.id === id);
    const reply = await messenger.request<boolean>(root, { kind: 'peek', id });
    const hasFailed = reply instanceof CallFailed;
    if (hasFailed && !isDeparture(reply) && isNeeded())
      onBlocked?.(`waits for a transaction of '${root.kind}': ${reply.message}`);
    if (hasFailed ? await messenger.insist<boolean>(root, { kind: 'peek', id }, isNeeded) : reply) running.add(id);
  };
  for (let millis = pause.first; held[0]; millis = doubled(millis, pause.most)) {
    const { env } = held[0].coordinator;
    if (millis === pause.asking) new Map(held.map((each) => [each.attempt.id, each])).forEach((each) => void ask(each));
    await sleep(env, millis);
    held = held.filter(matters);
  }
}
