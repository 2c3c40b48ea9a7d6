/** What happens in a group, as observables. */
import { type Observable, defer, distinctUntilChanged, filter, map, startWith } from 'rxjs';
import type { GroupStatus } from '../../../lib/events.js';
import type { DeliveryEvent, GroupEvent } from '../types/group-events.js';
import type { GroupRef } from '../types/group-ref.js';
import type { View } from '../types/views.js';
import { changesOf, eventsOf } from '../host/member-parts/observables.js';
import { checkedFlag, checkKeys } from '../host/options/options.js';
import { memberOf } from '../host/registry.js';

/**
 * Everything that happens in the group at this member, in order. Completes when the member has left. With
 * `messages: false` only views and changes of status come, and the member saves the work of an event for each message.
 *
 * @example
 * ```ts
 * events(stock).subscribe((event) => {
 *   if (event.kind === 'view') console.log(event.view.cause);
 *   if (event.kind === 'delivery') console.log(event.position, event.message);
 * });
 * ```
 */
export function events<Msg>(
  ref: GroupRef<Msg>,
  options?: { readonly messages?: boolean | undefined },
): Observable<GroupEvent<Msg>> {
  const { stream } = memberOf(ref);
  // `refs.map(events)` passes an index
  if (options === undefined || typeof options === 'number') return eventsOf<Msg>(stream);
  checkKeys('events', options, ['messages']);
  const { messages = true } = options;
  return checkedFlag('messages', messages) ? eventsOf<Msg>(stream) : changesOf<Msg>(stream);
}

/**
 * The group's views, starting with the current one.
 *
 * @example
 * ```ts
 * views(stock).subscribe(({ members, cause }) => console.log(members.map(({ name }) => name), cause));
 * ```
 */
export function views(ref: GroupRef<never>): Observable<View> {
  const { stream } = memberOf(ref);
  const later = stream.subject.pipe(
    filter((event) => event.kind === 'view'),
    map((event) => event.view),
  );
  return defer(() => (stream.view ? later.pipe(startWith(stream.view)) : later));
}

/**
 * The member's status, starting with the current one.
 *
 * @example
 * ```ts
 * let isReady = false;
 * status(stock).subscribe((now) => (isReady = now === 'active' || now === 'changing'));
 * ```
 */
export function status(ref: GroupRef<never>): Observable<GroupStatus> {
  const { stream } = memberOf(ref);
  const later = stream.subject.pipe(
    filter((event) => event.kind === 'status'),
    map((event) => event.status),
  );
  // a new reason alone shows only in `events`
  return defer(() => later.pipe(startWith(stream.status), distinctUntilChanged()));
}

/**
 * The group's deliveries at this member, each after the actor's function has run.
 *
 * @example
 * ```ts
 * deliveries(stock).subscribe(({ from, message }) => console.log(from.name, message));
 * ```
 */
export function deliveries<Msg>(ref: GroupRef<Msg>): Observable<DeliveryEvent<Msg>> {
  return events(ref).pipe(filter((event) => event.kind === 'delivery'));
}
