/** The subscribers of one process to the events of a queue. The group sends events only to processes that have some. */
import { Subject, type Subscriber } from 'rxjs';
import { unpack } from '../../common/packing.js';
import type { ToolLink } from '../link/link.js';
import { onePerLink } from '../link/registry.js';
import { failureOf } from './describing.js';
import type { Event, JobNotice } from './records.js';
import type { JobState } from './state.js';
import type { JobEvent } from './types.js';

/** Returns the function that adds a subscriber. Call its result when that has unsubscribed. */
export const eventsOf = onePerLink((link: ToolLink<JobState>) => {
  const events = new Subject<Event>();
  link.listeners.add({
    opened: () => events.observed && link.tell(['listen', true]),
    notice: (notice: JobNotice) => notice[0] === 'event' && events.next(notice),
  });
  return (subscriber: Subscriber<JobEvent<unknown>>) => {
    if (!events.observed) link.tell(['listen', true]);
    subscriber.add(events.subscribe((event) => subscriber.next(eventOf(link, event))));
    return () => events.observed || link.tell(['listen', false]);
  };
});

function eventOf({ env: { codec } }: ToolLink, [, kind, id, attempt, value, details]: Event): JobEvent<unknown> {
  if (kind === 'progress') return { kind, id, attempt, progress: unpack(codec, value) };
  if (kind === 'completed') return { kind, id, attempt, result: unpack(codec, value) };
  return { kind, id, attempt, error: String(value), ...failureOf(codec, details) };
}
