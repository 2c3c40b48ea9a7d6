/** What a client's ref stands for. Each name of a ref may be that of a method, so this lies under a symbol. */
import type { Store } from './store.js';

/** One key at one client. */
export interface Place {
  /** The store of its view, or with a suffix such as `:events` that of another subscription. */
  storeOf(suffix: string): Store<unknown>;
  /** Listens to a store until the result is called, or the ref's signal aborts. */
  observe(store: Store<unknown>, next: (value: unknown) => void, error?: (error: unknown) => void): () => void;
  /** Tells a gateway the page's new entry. */
  setPresence(argument: string): Promise<unknown>;
}

/** The key of a ref's {@link Place}. */
export const place = Symbol();

/** Throws `TypeError` for what is no ref. */
export function placeOf(ref: unknown): Place {
  const found = (ref as { [place]?: Place } | undefined)?.[place];
  if (!found) throw new TypeError(`a ref must be a result of of(key), not ${String(ref)}`);
  return found;
}
