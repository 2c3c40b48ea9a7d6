/** The events that a group's streams emit. */
import type { GroupStatus } from '../../../lib/events.js';
import type { Order } from '../../../lib/membership/configuration.js';
import type { Member, View } from './views.js';

/**
 * An event of a group at this member. The stream has them in the order in which they happened.
 *
 * @example
 * ```ts
 * events(stock).subscribe((event: GroupEvent<Change>) => {
 *   if (event.kind === 'status') console.log(event.status, event.why);
 *   if (event.kind === 'diverged') console.warn(`this replica differed after ${event.position}`);
 * });
 * ```
 */
export type GroupEvent<Msg = unknown> =
  | { readonly kind: 'view'; readonly view: View }
  | {
      readonly kind: 'delivery';
      readonly message: Msg;
      readonly from: Member;
      readonly position: number;
      readonly order: Order;
      readonly view: View;
    }
  /** All multicasts of this node up to this id are stable. */
  | { readonly kind: 'stable'; readonly id: string }
  | { readonly kind: 'status'; readonly status: GroupStatus; readonly why: string }
  /** After this position, this replica's state differed from that of most others. The replica fetches the state anew. */
  | { readonly kind: 'diverged'; readonly position: number; readonly view: View };

/**
 * A delivered message, after the actor's function has run for it.
 *
 * @example
 * ```ts
 * const line = ({ position, from, message }: DeliveryEvent<Change>) => `${position} ${from.name} ${message.sku}`;
 * deliveries(stock).pipe(map(line)).subscribe(console.log);
 * ```
 */
export type DeliveryEvent<Msg = unknown> = Extract<GroupEvent<Msg>, { kind: 'delivery' }>;
