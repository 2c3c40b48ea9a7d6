/**
 * A *metronome* keeps a repeating timer, and sends to plain actors. Replicated actors, keyed actors and objects all run
 * this one function. A *series* is the life of one timer, and a *note* is one send.
 */
import type { Ref } from 'nact';
import { MembersStopped } from '../../../actors/testkit/index.js';

/** What a plain actor gets. A cause that comes again makes a note with the same id. */
export interface Note {
  readonly id: string;
  /** Its call has thrown, so it must never arrive. */
  readonly isVoid: boolean;
}

/** A message of a metronome. A tick is a copy of the order that has started its series. */
export interface Order {
  readonly id: string;
  readonly verb: 'start' | 'tick' | 'cancel' | 'tell' | 'throw';
  readonly to: Ref<Note>;
  /** In milliseconds: until the first tick, between ticks, and until a tick cancels the series. */
  readonly delay: number;
  readonly every: number;
  readonly lasts: number;
}

/** Its periods count from `since`. */
export interface Series {
  readonly id: string;
  readonly since: number;
  readonly every: number;
  /** The times of the ticks that have not thrown. */
  readonly ticks: number[];
  endedAt?: number;
}

/** The state. Only the last series may be running. */
export interface Score {
  readonly series: Series[];
  readonly notes: string[];
  readonly faults: string[];
}

/** What differs between actors and objects. */
export interface Means {
  readonly time: number;
  send(to: Ref<Note>, note: Note): void;
  after(millis: number, tick: Order, options: { readonly name: string; readonly every: number }): void;
  cancel(name: string): void;
}

/** The error of a call that is meant to throw. */
export const planned = 'a planned throw';
const name = 'metronome';

/** Throws an error of `expectConverged` again, unless it only reports planned throws. */
export function unlessPlanned(error: unknown): void {
  if (!(error instanceof MembersStopped) || !error.members.every(({ why }) => why.includes(planned))) throw error;
}

/** The state before the first order. */
export const emptyScore = (): Score => ({ series: [], notes: [], faults: [] });

/** The number of the period in which a time lies. */
export const periodOf = ({ since, every }: Series, time: number): number => Math.floor((time - since) / every);

/** Ticks throw in these periods. */
export const isUnlucky = (period: number): boolean => period % 4 === 1;

/** Returns the next state. Changes nothing if it throws. */
export function obey(before: Score | undefined, order: Order, means: Means): Score {
  const score = structuredClone(before) ?? emptyScore();
  const { id, verb, to, delay, every, lasts } = order;
  const { time } = means;
  const running = score.series.find(({ endedAt }) => endedAt === undefined);
  const ticking = verb === 'tick' && running?.id === id ? running : undefined;
  if (verb === 'tick' && !ticking) score.faults.push(`${id} ticks, and is cancelled or replaced`);
  ticking?.ticks.push(time);
  const isVoid = verb === 'throw' || (ticking !== undefined && isUnlucky(periodOf(ticking, time)));
  const note = { id: `${id}/${ticking?.ticks.length ?? 0}`, isVoid };
  means.send(to, note);
  score.notes.push(note.id);
  // a throw must undo the cancel too
  const cancels = isVoid || verb === 'cancel' || (ticking !== undefined && time >= ticking.since + lasts);
  if (cancels) means.cancel(name);
  if (running && (cancels || verb === 'start')) running.endedAt = time;
  if (verb === 'start') {
    means.after(delay, { ...order, verb: 'tick' }, { name, every });
    score.series.push({ id, since: time + delay, every, ticks: [] });
  }
  if (isVoid) throw new Error(planned);
  return score;
}
