/** `presence`: who else is at an object. */
import { bodyOf } from './json.js';
import { type Place, placeOf } from './place.js';
import type { Store } from './store.js';
import type { Json, Presence } from './types.js';

/** Requests may overtake each other, so each value has a number. */
let version = 0;

/**
 * The other pages at an object, each with its user and its value. This page is among theirs while the result has listeners,
 * and begins with `value`. The same key gives the same object.
 *
 * @example
 * ```ts
 * function join(hall: Remote<never, {}, never, { input: boolean; value: boolean; user: string }>) {
 *   const others = presence(hall, false);
 *   others.subscribe((all) => console.log(all?.map(({ user, value }) => (value ? `${user} types` : user))));
 *   return others.set(true);
 * }
 * ```
 */
export function presence<Types extends Record<'input' | 'value' | 'user', unknown>>(
  ref: { readonly '~presence': Types },
  value: Types['input'],
): Presence<Json<Types['user']>, Json<Types['value']>, Types['input']> {
  const place = placeOf(ref);
  const store: Store<unknown> & { set?: ReturnType<typeof setterOf> } = place.storeOf(':presence');
  store.set ??= setterOf(place, store);
  if (store.isUsed) return store as never;
  store.argument = argumentOf(value);
  // its last listener has only just gone, and the stream may stay. A refused value ends the next one
  if (store.value) store.set(value).catch(() => undefined);
  return store as never;
}

function argumentOf(value: unknown): string {
  return `${++version}.${encodeURIComponent(bodyOf([value]))}`;
}

/** One request is under way at a time. Of the values that wait for it, only the last is sent. */
function setterOf(place: Place, store: Store<unknown>): (value: unknown) => Promise<void> {
  let latest = '';
  let waiting: Promise<void> | undefined;
  let last = Promise.resolve();
  const send = async (): Promise<void> => {
    const argument = latest;
    waiting = undefined;
    await place.setPresence(argument);
    // a refused value would end the next subscription
    if (parseInt(argument) > parseInt(store.argument)) store.argument = argument;
  };
  return async (value) => {
    latest = argumentOf(value);
    waiting ??= last.then(send, send);
    last = waiting;
    await last;
  };
}
