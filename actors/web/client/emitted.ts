/** `emitted`: an object's events in a page. */
import { placeOf } from './place.js';
import type { Heard, Json } from './types.js';

/**
 * Gives `next` a `start`, and then the object's events, each once and in order. Where some may be missing, a `gap` says so.
 * It listens until the result is called, or the gateway refuses the subscription.
 *
 * @example
 * ```ts
 * import { emitted } from 'nact-groups/client';
 * const follow = (hall: Remote<never, {}, string>) =>
 *   emitted(hall, (item) => console.log(item.kind === 'event' ? item.event : 'load the history now'));
 * ```
 */
export function emitted<Event>(
  ref: { readonly '~events': Event },
  next: (item: Heard<Json<Event>>) => void,
  error?: (error: unknown) => void,
): () => void {
  const place = placeOf(ref);
  if (typeof next !== 'function') throw new TypeError(`emitted needs a function, not ${String(next)}`);
  let hasStarted = false;
  const take = (item: Heard<Json<Event>>): void => {
    // the store holds the last item, and each stream begins with a start
    if (hasStarted) return void (item.kind !== 'start' && next(item));
    hasStarted = true;
    next({ kind: 'start' });
  };
  return place.observe(':events', take, error) as () => void;
}
