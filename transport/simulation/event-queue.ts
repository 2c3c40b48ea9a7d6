/**
 * The event queue of a simulation: a binary heap, ordered by time and then by insertion, so that ties are
 * deterministic.
 */
import { type Heap, heapByTime, place, type Timed } from '../../lib/heap.js';

interface ScheduledEvent extends Timed {
  readonly run: () => void;
}

/** The events that are scheduled. */
export interface EventQueue {
  heap: Heap<ScheduledEvent>;
  inserted: number;
}

export function createEventQueue(): EventQueue {
  return { heap: heapByTime(), inserted: 0 };
}

/** Schedules an event for this time. */
export function schedule(agenda: EventQueue, at: number, run: () => void): void {
  agenda.heap.add({ at, number: agenda.inserted++, [place]: -1, run });
}

/** When the next event is due; infinity if the queue is empty. */
export function nextTime(agenda: EventQueue): number {
  return agenda.heap.first?.at ?? Infinity;
}

/** Removes the next event from the queue, and returns it. */
export function takeNext({ heap }: EventQueue): ScheduledEvent | undefined {
  const { first } = heap;
  if (first !== undefined) heap.remove(first);
  return first;
}

/** Removes all events from the queue, and returns them in their order. */
export function takeAll(agenda: EventQueue): ScheduledEvent[] {
  const { heap } = agenda;
  agenda.heap = heapByTime();
  return heap.firsts(heap.size);
}
