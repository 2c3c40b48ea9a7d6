/**
 * What the processes of a workload tell. Each run of a method draws a *mark*, and adds it to its object's state. So the
 * last states say which runs have committed, and in which order.
 */

/** The last mark of a state; null for an object that is not stored. */
export type Seen = string | null;

/** What a method is to do. `look` changes nothing, and `hang` outlasts the time limit. */
export type Verb = 'write' | 'look' | 'remove' | 'hang';

/** A call, told before it is made. Each run of a method repeats its `nested` calls, with the same `id`. */
export interface Call {
  readonly event: 'call';
  readonly id: string;
  readonly ticket: string;
  readonly key: string;
  readonly verb: Verb;
  readonly how: 'call' | 'nested' | 'multicast' | 'read';
}

/** An error of the library. */
export interface Failure {
  readonly code: string;
  readonly message: string;
  readonly mayHaveTakenEffect: boolean;
}

/** The end of a call: the run that has answered and the state that it began with, or else a failure. */
export interface Result {
  readonly event: 'result';
  readonly ticket: string;
  readonly mark?: string;
  readonly seen?: Seen;
  readonly hasThrown?: boolean;
  readonly failure?: Failure;
}

/** The beginning of a run, for the call, send or timer `id`. */
export interface Run {
  readonly event: 'run';
  readonly mark: string;
  readonly id: string;
  readonly key: string;
  readonly verb: Verb;
  readonly seen: Seen;
  readonly contextId: string;
  readonly version: number;
  readonly clock: number;
}

/** What a run has asked of its context. A timer's slot is its name, or else its id. */
export type Effect =
  | { readonly kind: 'send'; readonly id: string; readonly to: string }
  | { readonly kind: 'timer'; readonly id: string; readonly slot: string; readonly due: number }
  | { readonly kind: 'cancel'; readonly slot: string };

/**
 * How a try of an errand has ended. A desk has `entered` it or has `thrown`, with the mark of that run. Or the library
 * has `refused` it, or has left its outcome `unknown`, with a code. Any other error is `broken`.
 */
export interface TryEnd {
  readonly end: 'entered' | 'thrown' | 'refused' | 'unknown' | 'broken';
  readonly mark?: string;
  readonly code?: string;
}

/** What is told of the errand `id`: a `run` of its root, that run's tries from number 1 on, and the runs of desks. */
export type ErrandWord =
  | {
      readonly event: 'errand';
      readonly id: string;
      readonly run: string;
      readonly how: 'call' | 'send' | 'timer';
      readonly isRelayed: boolean;
    }
  | { readonly event: 'try'; readonly run: string; readonly number: number }
  | ({ readonly event: 'tried'; readonly run: string; readonly number: number } & TryEnd)
  | {
      readonly event: 'desk';
      readonly id: string;
      readonly mark: string;
      readonly method: 'enter' | 'relay';
      readonly throws: boolean;
      readonly contextId: string;
    };

/** What is told of a try of the payment `id`. Its `amount` is the argument in which tries may differ. */
export type PaymentWord =
  | {
      readonly event: 'pay';
      readonly id: string;
      readonly ticket: string;
      readonly amount: number;
      readonly isRepetition: boolean;
      readonly isRelayed: boolean;
    }
  | ({ readonly event: 'paid'; readonly ticket: string } & TryEnd);

/** What a process tells. A `watcher` subscribes to both the states and the events of a key. */
export type Word =
  | Call
  | Result
  | Run
  | ErrandWord
  | PaymentWord
  | { readonly event: 'return'; readonly mark: string; readonly effects: readonly Effect[] }
  | { readonly event: 'confirmed'; readonly key: string; readonly seen: Seen }
  | { readonly event: 'subscribe'; readonly watcher: string; readonly key: string }
  | { readonly event: 'state'; readonly watcher: string; readonly seen: Seen }
  | { readonly event: 'event'; readonly watcher: string; readonly mark: string }
  | { readonly event: 'gap'; readonly watcher: string }
  | { readonly event: 'unsubscribe'; readonly watcher: string; readonly why?: string | undefined };

/** A word with its process, and with the time by a clock that all processes share. */
export type Told<Kind extends Word['event'] = Word['event']> = Extract<Word, { event: Kind }> & {
  readonly process: string;
  readonly time: number;
};

/** A time in which the calls of some processes may fail. */
export interface Outage {
  readonly processes: readonly string[] | 'all';
  readonly from: number;
  until: number;
}

/** The marks of each key's committed runs, also of those before a removal. */
export type Histories = Readonly<Record<string, readonly string[]>>;

/** What the errand `id` leaves at a desk. */
export interface Entry {
  readonly id: string;
  readonly mark: string;
}

/** What the payment `id` leaves at its object. */
export interface Booking extends Entry {
  readonly amount: number;
}

/** What has committed of the errands: the marks of their roots' runs, and their entries. */
export interface ErrandCommits {
  readonly roots: readonly string[];
  readonly entries: readonly Entry[];
}

/** All that the checker gets. */
export interface Evidence {
  /** In the order of time. */
  readonly told: readonly Told[];
  readonly histories: Histories;
  readonly errands: ErrandCommits;
  /** Only a run with payments has these. */
  readonly bookings?: readonly Booking[];
  readonly outages: readonly Outage[];
  /** The processes that run at the end. */
  readonly living: readonly string[];
}

/** The words of one kind. */
export function wordsOf<Kind extends Word['event']>(told: readonly Told[], kind: Kind): Told<Kind>[] {
  return told.filter(({ event }) => event === kind) as Told<Kind>[];
}
