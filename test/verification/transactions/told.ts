/**
 * What the processes tell. A *unit* is what must be serializable: an atomic method with all its inner calls, an ordinary
 * method without them, or a read of one object. It has one `id`, and each of its runs has a mark and values of its own.
 */
import type { Failure, Outage } from '../objects/told.js';
import type { Access, Lists } from './checker/history.js';

/** A step of a run: an access, the id of a send or timer, or the marks of the parallel visits that have answered it. */
export type Deed = Access | { readonly post: string } | { readonly visits: readonly string[] };

/** The end of a unit's run, or of a visit within a transaction. */
export interface Return {
  readonly event: 'return' | 'visited';
  readonly id: string;
  readonly mark: string;
  readonly deeds: readonly Deed[];
  readonly hasThrown?: boolean;
}

/** How a unit is set off. A `keyed` call has an idempotency key, and an ordinary method makes a `nested` one. */
export type How = 'call' | 'keyed' | 'nested' | 'send' | 'timer' | 'read' | 'query' | 'hang';

/** A `ticket` names one try. Its result has the marks of the runs that have answered. */
export type Word =
  | { readonly event: 'call'; readonly id: string; readonly ticket: string; readonly how: How; readonly what: string }
  | { readonly event: 'run' | 'visit'; readonly id: string; readonly key: string; readonly mark: string }
  | Return
  | { readonly event: 'claim'; readonly id: string; readonly token: string; readonly list: string }
  | { readonly event: 'refusal'; readonly id: string; readonly token: string }
  | { readonly event: 'shown'; readonly watcher: string; readonly list: string; readonly seen: readonly string[] }
  | {
      readonly event: 'result';
      readonly ticket: string;
      readonly marks: readonly string[];
      readonly failure?: Failure;
    };

/** A word with its process, and with the time by a clock that all processes share. */
export type Told<Kind extends Word['event'] = Word['event']> = Word & {
  readonly event: Kind;
  readonly process: string;
  readonly time: number;
};

/** All that the checker gets. */
export interface Evidence {
  /** In the order of time. */
  readonly told: readonly Told[];
  readonly lists: Lists;
  readonly outages: readonly Outage[];
  /** The processes that run at the end. */
  readonly living: readonly string[];
}

/** What binds a backup that began at this time. It may hold later runs too, but need not keep what they have answered. */
export function heldByBackup(told: readonly Told[], began: number): Told[] {
  return told.filter(({ event, time }) => time < began || !['result', 'refusal', 'shown'].includes(event));
}
