/** `watch`: the states of one key, in any process. */
import { inspect } from 'node:util';
import type { Observable } from 'rxjs';
import { ownerOfGroup } from '../../lib/shard-names.js';
import { outsideOf } from '../groups/messages/references.js';
import { InvalidOption, NotAMember } from '../groups/errors/errors.js';
import type { GroupRef } from '../groups/types/group-ref.js';
import { Route } from './node/routes.js';

/**
 * The present state of a keyed actor or an object, and then later ones, through moves and crashes. Each is confirmed, and
 * none is older than the one before. States that follow each other quickly may be skipped.
 *
 * Fails with `ShardLost`, and completes when this process leaves the actors. Throws `InvalidOption` and `NotAMember`.
 *
 * @example
 * ```ts
 * const visits = spawnSharded(system, (n: number) => n + 1, 'visits', { initialState: 0 });
 * watch(visits.of('/tea')).subscribe((n) => console.log(`${n} visits`));
 * ```
 */
export function watch<State>(ref: GroupRef<never, State>): Observable<State> {
  return follow(ref, 'watch') as Observable<State>;
}

/**
 * As {@link watch}, and says whether the actor or object exists. Before it does, and once it is removed, `state` is the
 * initial one.
 *
 * @example
 * ```ts
 * const visits = spawnSharded(system, (n: number) => n + 1, 'visits', { initialState: 0 });
 * watchEntry(visits.of('/tea')).subscribe(({ exists, state }) => console.log(exists ? state : 'no such page'));
 * ```
 */
export function watchEntry<State>(
  ref: GroupRef<never, State>,
): Observable<{ readonly exists: boolean; readonly state: State }> {
  return follow(ref, 'watchEntry') as Observable<{ exists: boolean; state: State }>;
}

function follow(ref: GroupRef<never>, name: 'watch' | 'watchEntry'): Observable<unknown> {
  const { key, route, group = '' } = outsideOf(ref) ?? {};
  if (key === undefined)
    throw new InvalidOption(`${name} needs a ref from .of(key), not ${inspect(ref, { depth: 0 })}`);
  if (route instanceof Route) return route.watch(key, name === 'watchEntry');
  throw new NotAMember(ownerOfGroup(group), 'spawn these actors in this process too, if need be with replica: false');
}
