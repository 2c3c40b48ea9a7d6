/**
 * The event queue of a simulation: a binary heap, ordered by time and then by insertion, so that ties are
 * deterministic.
 */

interface ScheduledEvent {
  readonly at: number;
  readonly order: number;
  readonly run: () => void;
}

/** The events that are scheduled. */
export interface EventQueue {
  readonly heap: ScheduledEvent[];
  inserted: number;
}

export function createEventQueue(): EventQueue {
  return { heap: [], inserted: 0 };
}

function before(a: ScheduledEvent, b: ScheduledEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}

/** Schedules an event for this time. */
export function schedule(agenda: EventQueue, at: number, run: () => void): void {
  const { heap } = agenda;
  const entry = { at, order: agenda.inserted, run };
  agenda.inserted += 1;
  let index = heap.length;
  heap.push(entry);
  while (index > 0) {
    const parent = (index - 1) >> 1;
    const above = heap[parent] as ScheduledEvent;
    if (!before(entry, above)) break;
    heap[index] = above;
    index = parent;
  }
  heap[index] = entry;
}

/** When the next event is due; infinity if the queue is empty. */
export function nextTime(agenda: EventQueue): number {
  return agenda.heap[0]?.at ?? Infinity;
}

/** Removes the next event from the queue, and returns it. */
export function takeNext(agenda: EventQueue): ScheduledEvent | undefined {
  const { heap } = agenda;
  const first = heap[0];
  const last = heap.pop();
  if (first === undefined || last === undefined || heap.length === 0) return first;
  let index = 0;
  for (;;) {
    let child = 2 * index + 1;
    if (child >= heap.length) break;
    const right = child + 1;
    if (right < heap.length && before(heap[right] as ScheduledEvent, heap[child] as ScheduledEvent)) child = right;
    if (!before(heap[child] as ScheduledEvent, last)) break;
    heap[index] = heap[child] as ScheduledEvent;
    index = child;
  }
  heap[index] = last;
  return first;
}
