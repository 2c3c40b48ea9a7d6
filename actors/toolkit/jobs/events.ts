/** The subscribers of one process to the events of a queue. The group sends events only to processes that have some. */
import type { Subscriber } from 'rxjs';
import { unpack } from '../base/packing.js';
import type { ToolLink } from '../link/link.js';
import type { ToolListener } from '../link/listener.js';
import { onePerLink } from '../link/registry.js';
import { failureOf } from './describing.js';
import type { Event, JobNotice } from './records.js';
import type { JobState } from './state.js';
import type { JobEvent } from './types.js';

class Events implements ToolListener {
  readonly #subscribers = new Set<Subscriber<JobEvent<unknown>>>();

  constructor(private readonly link: ToolLink<JobState>) {
    link.listeners.add(this);
  }

  /** The result removes the subscriber. */
  add(subscriber: Subscriber<JobEvent<unknown>>): () => void {
    if (this.#subscribers.add(subscriber).size === 1) this.opened();
    return () => {
      if (this.#subscribers.delete(subscriber) && this.#subscribers.size === 0) this.link.tell(['listen', false]);
    };
  }

  opened(): void {
    if (this.#subscribers.size > 0) this.link.tell(['listen', true]);
  }

  notice(notice: JobNotice): void {
    if (notice[0] === 'event') for (const subscriber of [...this.#subscribers]) subscriber.next(this.#eventOf(notice));
  }

  #eventOf([, kind, id, attempt, value, details]: Event): JobEvent<unknown> {
    const { codec } = this.link.env;
    if (kind === 'progress') return { kind, id, attempt, progress: unpack(codec, value) };
    if (kind === 'completed') return { kind, id, attempt, result: unpack(codec, value) };
    return { kind, id, attempt, error: String(value), ...failureOf(codec, details) };
  }
}

/** The events of a process. */
export const eventsOf = onePerLink((link: ToolLink<JobState>) => new Events(link));
