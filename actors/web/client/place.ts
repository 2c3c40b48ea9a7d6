/** What a client's ref stands for. Each name of a ref may be that of a method, so this lies under a symbol. */
import type { Store } from './store.js';

/** One key at one client. */
export interface Place {
  /** The store of its view, or with a suffix such as `:events` that of another subscription. */
  storeOf(suffix: string): Store<unknown>;
  /** As `Watchable.watch`, for the store with this suffix. */
  observe(suffix: string, next?: (value: never) => void, error?: (error: unknown) => void): unknown;
  /** Posts a request that may be repeated freely. */
  ask(method: string, args: unknown[], signal?: AbortSignal): Promise<unknown>;
  /** Tells a gateway the page's new entry. */
  setPresence(argument: string): Promise<unknown>;
}

/** The key of a ref's {@link Place}. */
export const place = Symbol();

/** Throws `TypeError` for what is no ref. */
export function placeOf(ref: unknown): Place {
  const found = (ref as { [place]?: Place } | undefined)?.[place];
  if (!found) throw new TypeError(`a ref must be from a client, not ${String(ref)}`);
  return found;
}
