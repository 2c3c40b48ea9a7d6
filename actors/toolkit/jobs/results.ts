/** What the users in one process learn of jobs: descriptions, results and events. */
import { Subject, type Subscriber } from 'rxjs';
import { JobFailed } from '../base/errors.js';
import { pack, type Packed, unpack } from '../../storage/codec/packed.js';
import type { Settler } from '../base/waiting.js';
import type { ToolLink, ToolListener } from '../link/link.js';
import { ErrorClasses } from '../../groups/errors/classes.js';
import { revive, stackOf, type Thrown } from '../../storage/codec/thrown.js';
import { onePerLink } from '../link/one-per-link.js';
import type { Codec } from '../../groups/api/index.js';
import { cancelled, type Described, type Event, type JobNotice } from './records.js';
import type { JobState } from './state.js';
import type { JobEvent, JobInfo } from './types.js';

/** Packs the details of a failure. */
export function packDetails(codec: Codec, thrown: Thrown): Packed {
  return pack(codec, typeof thrown === 'string' ? [thrown] : thrown);
}

/** Undefined if there are no details. */
function unpackDetails(codec: Codec, details: Packed | undefined): Thrown | undefined {
  const thrown = details ? (unpack(codec, details) as Thrown | [string]) : undefined;
  return Array.isArray(thrown) ? thrown[0] : thrown;
}

/** The stack and the cause of a failure, as far as the queue has them. */
function failureOf(codec: Codec, details: Packed | undefined): { stack?: string; cause?: unknown } {
  const thrown = unpackDetails(codec, details);
  if (typeof thrown !== 'object') return {};
  return { stack: stackOf(thrown), ...(thrown.cause !== undefined && { cause: thrown.cause }) };
}

/** Describes a job. */
export function infoOf({ env: { codec }, clockOffset }: ToolLink<JobState>, job: Described): JobInfo<unknown, unknown> {
  const { id, data, stage, attempt, priority, addedAt, dueAt, outcome, details, progress } = job;
  const isDone = stage === 'done';
  return {
    id,
    data: unpack(codec, data),
    state: stage,
    attempt,
    priority,
    addedAt: addedAt - clockOffset,
    dueAt: dueAt - clockOffset,
    result: isDone ? unpack(codec, outcome) : undefined,
    // a job that is done has details only if its result could not be sent: they say why
    error: (isDone ? unpackDetails(codec, details) : outcome || undefined) as string | undefined,
    ...failureOf(codec, details),
    ...(progress !== undefined && { progress: unpack(codec, progress) }),
  };
}

/** The callers that wait for results, by the id of their job. They go on waiting across an exclusion. */
export class Results implements ToolListener {
  readonly #waiting = new Map<string, Settler<unknown>[]>();
  /** The callers whose turn has not come. An end that is told before it may be undone by an earlier call. */
  readonly #early = new WeakSet<Settler<unknown>>();

  constructor(private readonly link: ToolLink<JobState>) {}

  /** `isWatched`: the group already knows that this session waits for the job. */
  add(id: string, settler: Settler<unknown>, isWatched: boolean): void {
    const others = this.#waiting.get(id);
    if (others) others.push(settler);
    else this.#waiting.set(id, [settler]);
    if (!isWatched) this.link.tell(['watch', id]);
  }

  /** Begins a wait behind the calls so far: the answer to the first `watch` marks its turn. */
  addInTurn(id: string, settler: Settler<unknown>): void {
    const begin = () => this.#early.delete(settler);
    this.#early.add(settler);
    this.add(id, settler, true);
    this.link.enqueue(['watch', id], 'queue').settler = { resolve: begin, reject: begin };
    this.link.enqueue(['watch', id], 'queue');
  }

  delete(id: string, settler: Settler<unknown>): void {
    const others = this.#waiting.get(id)?.filter((other) => other !== settler) ?? [];
    if (others.length > 0) this.#waiting.set(id, others);
    else this.#waiting.delete(id);
  }

  opened(): void {
    for (const id of this.#waiting.keys()) this.link.tell(['watch', id]);
  }

  notice(notice: JobNotice): void {
    if (notice[0] !== 'over') return;
    const [, id, how, outcome, details] = notice;
    const { codec } = this.link.env;
    const all = this.#waiting.get(id) ?? [];
    const early = all.filter((settler) => this.#early.has(settler));
    for (const settler of all) {
      if (this.#early.has(settler)) continue;
      const thrown = unpackDetails(codec, details);
      if (how !== 'done') {
        const options = thrown === undefined ? {} : { cause: revive(thrown, new ErrorClasses()) };
        settler.reject(new JobFailed(id, outcome === cancelled ? 'cancelled' : how, String(outcome), options));
      } else if (thrown === undefined) settler.resolve(unpack(codec, outcome));
      else settler.reject(new JobFailed(id, 'unsendable', typeof thrown === 'string' ? thrown : stackOf(thrown)));
    }
    if (early.length > 0) this.#waiting.set(id, early);
    else this.#waiting.delete(id);
  }

  /** A durable job survives the loss of all replicas, so its callers wait until the link ends. */
  ended(why: Error): void {
    for (const settlers of this.#waiting.values()) for (const settler of settlers) settler.reject(why);
    this.#waiting.clear();
  }
}

/**
 * Returns the function that adds a subscriber to the events. Call its result when that has unsubscribed: the group
 * sends events only to processes that have subscribers.
 */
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
