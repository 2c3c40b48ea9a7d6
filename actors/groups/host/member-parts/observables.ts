/**
 * The events of a group, as one ordered stream.
 *
 * `views`, `deliveries` and `status` are synchronous filters of this stream. So they keep the order between views and messages, which is
 * what virtual synchrony guarantees. A subscriber loses this order with operators such as `observeOn`.
 *
 * The library creates the events of messages only while somebody listens.
 */
import { filter, Observable, Subject } from 'rxjs';
import type { Delivery, GroupStatus } from '../../../../lib/events.js';
import { copyOfValue } from '../../../storage/codec/copying.js';
import type { GroupEvent } from '../../types/group-events.js';
import type { Member, View } from '../../types/views.js';

/** The events of a group. The other fields hold what a new subscriber gets first. */
export class GroupStream {
  readonly subject = new Subject<GroupEvent>();
  /** The subscriptions that get deliveries. Those to views and to the status do not count. */
  readers = 0;
  view: View | undefined;
  status: GroupStatus = 'joining';
  why = 'spawned';
  /** When the status began, in milliseconds since 1970. */
  since = Date.now();
}

/** Sets the status and tells subscribers. */
export function emitStatus(stream: GroupStream, status: GroupStatus, why: string): void {
  if (status !== stream.status) stream.since = Date.now();
  stream.status = status;
  stream.why = why;
  stream.subject.next({ kind: 'status', status, why });
}

/** Sets the view and tells subscribers. */
export function emitView(stream: GroupStream, view: View): void {
  stream.view = view;
  stream.subject.next({ kind: 'view', view });
}

/**
 * Creates the event for a delivery. The member's function may keep the message in its state, so subscribers get a copy that they may
 * change. The copy is made when a subscriber first reads it.
 */
export function deliveryEvent(
  message: unknown,
  from: Member,
  { position, order }: Pick<Delivery, 'position' | 'order'>,
  view: View,
): GroupEvent {
  if (typeof message !== 'object' || message === null)
    return { kind: 'delivery', message, from, position, order, view };
  let copy: unknown;
  return {
    kind: 'delivery',
    get message() {
      return (copy ??= copyOfValue(message));
    },
    from,
    position,
    order,
    view,
  };
}

/** All events from now on. Completes when the member has left. */
export function eventsOf<Msg>(stream: GroupStream): Observable<GroupEvent<Msg>> {
  return new Observable<GroupEvent>((subscriber) => {
    stream.readers += 1;
    subscriber.add(() => (stream.readers -= 1));
    return stream.subject.subscribe(subscriber);
  }) as Observable<GroupEvent<Msg>>;
}

/** The views and changes of status among {@link eventsOf}. Messages cost such a subscriber nothing. */
export function changesOf<Msg>(stream: GroupStream): Observable<GroupEvent<Msg>> {
  return stream.subject.pipe(filter((event) => event.kind === 'view' || event.kind === 'status'));
}
