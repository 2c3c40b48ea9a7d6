/** Reads the states of a shard whose layer keeps them in a store of its own. */
import { KeyListings, type KeysReply, pageCharsMax } from '../../groups/host/replica/key-listings.js';
import type { KeptMessage, LayerStore } from '../layer.js';
import type { Settings } from '../settings.js';
import type { Part, ShardCommand } from './state.js';

/** A listing asks a store for at most so many keys at a time. */
const keysMax = 1024;

/** The same for failed messages, which may be large. */
const failedMax = 64;

/** Undefined if the part itself has the states. */
export function storeOf({ layer }: Settings, { shared }: Part): LayerStore | undefined {
  return shared === undefined ? undefined : layer?.storeOf?.(shared);
}

/**
 * True if the shard may lack a transaction that another has committed. Ask before reading a store, which may give later
 * states.
 */
export function mayLag({ layer }: Settings, { shared }: Part, key?: string): boolean {
  return shared !== undefined && layer?.mayLag?.(shared, key) === true;
}

/** The states of those of these keys that have one. */
export async function statesIn(store: LayerStore, keys: readonly string[]): Promise<Part['actors']> {
  const found = await Promise.all(keys.map(async (key) => [key, await store.stateOf(key)] as const));
  return new Map(found.filter(([, state]) => state !== undefined));
}

/** A shard's failed messages. Those with ids below `first` may be left out. */
export async function* failedIn(settings: Settings, part: Part, first = -Infinity): AsyncIterable<KeptMessage> {
  const monitor = settings.layer?.monitor;
  const store = storeOf(settings, part);
  if (!monitor || part.shared === undefined) return;
  if (!store) return yield* monitor.list(part.shared, 'failed');
  for (let from = first; from < Infinity;) {
    const page = await store.read(() => monitor.list(part.shared, 'failed', '', failedMax, from));
    yield* page;
    from = (page[failedMax - 1]?.id ?? Infinity) + 1;
  }
}

/** The reply to a command that reads states. Undefined for any other. */
export function replyFrom(
  store: LayerStore,
  command: ShardCommand,
  { position, version }: { readonly position: unknown; readonly version?: unknown },
): Promise<unknown> | undefined {
  if (command[1] === 'count') return Promise.resolve(store.count());
  if (command[1] === 'keys') return pageIn(store, command[2], command[3]);
  if (command[1] !== 'read') return undefined;
  const found = Promise.resolve(store.stateOf(command[2]));
  return found.then((state) => (state === undefined ? [position] : [position, state, version]));
}

/** As `KeyListings.pageOf`. */
export async function pageIn(store: LayerStore, after: string | null, prefix = ''): Promise<KeysReply> {
  // a reply has room for only a few long keys, and the others would be read again
  const most = Math.min(keysMax, Math.ceil(pageCharsMax / (after?.length || 1)));
  const found = await store.keys(after === null || after < prefix ? prefix : `${after}\0`, most);
  const [keys, isCut] = new KeyListings().pageOf(new Map(found.map((key) => [key, undefined])), after, prefix);
  return [keys, isCut || keys.length === most];
}
