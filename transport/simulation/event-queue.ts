/**
 * The event queue of a simulation: a binary heap, ordered by time and then by insertion, so that ties are
 * deterministic.
 */
import { addToHeap, removeFromHeap, type Timed } from '../../lib/heap.js';

interface ScheduledEvent extends Timed {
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

/** Schedules an event for this time. */
export function schedule(agenda: EventQueue, at: number, run: () => void): void {
  addToHeap(agenda.heap, { at, number: agenda.inserted++, place: 0, run });
}

/** When the next event is due; infinity if the queue is empty. */
export function nextTime(agenda: EventQueue): number {
  return agenda.heap[0]?.at ?? Infinity;
}

/** Removes the next event from the queue, and returns it. */
export function takeNext({ heap }: EventQueue): ScheduledEvent | undefined {
  const first = heap[0];
  if (first !== undefined) removeFromHeap(heap, first);
  return first;
}
