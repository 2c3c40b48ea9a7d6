/** One call of one method, on keys of its own: the world outside the domain, and what was seen there. */
import type { Code, Program } from './code.js';
import type { Answer, Effects, Entry } from './effects.js';

/**
 * How a method is called.
 *
 * - `call`: once.
 * - `followed`: likewise, and at the fault another process calls the same object.
 * - `repeated`: with an idempotency key. Another process repeats it at the fault, and again after the answers.
 * - `retried`: with an idempotency key, and again after each error of the method.
 * - `sent`: as a send, which the library retries.
 */
export const manners = ['call', 'followed', 'repeated', 'retried', 'sent'] as const;

/** One of them. */
export type Manner = (typeof manners)[number];

/** A method, and how it is called. */
export interface Subject {
  readonly program: Program;
  readonly manner: Manner;
}

/** An answer at a caller. */
export interface Reply extends Answer {
  readonly message?: string;
  readonly tookEffect?: readonly string[] | undefined;
  /** True if the run that gave it is known to have had an effect. */
  readonly followsEffect: boolean;
}

/** A run of the order's method. */
export interface OrderRun {
  readonly user: string | undefined;
  hasThrown: boolean;
}

/** A case. */
export class Case {
  readonly story: { readonly time: number; readonly text: string }[] = [];
  readonly runs: OrderRun[] = [];
  readonly replies: Reply[] = [];
  /** The results and errors with which runs of the order have ended after an effect. */
  readonly endsAfterEffect = new Set<string>();
  readonly warnings: string[] = [];
  /** What the outside service has done, by the ids of the steps. */
  readonly charges = new Map<string, Entry>();
  readonly credits = new Map<string, number>();
  /** The calls of living processes that have no answer yet. */
  open = 0;
  hasLostCaller = false;
  /** True if one of its objects has run methods at two nodes. */
  wasTakenOver = false;
  hasEffect = false;
  /** True if a call that was made after an effect has found the order without its commit. */
  wasOvertaken = false;
  /** These two are filled in at the end. `failure` is the reason in the operator's list. */
  effects: Effects = { lists: {}, stock: 0, credit: 0 };
  failure: string | undefined;
  readonly #turns = new Map<Code, number>();
  readonly #nodes = new Map<string, string>();

  constructor(
    readonly id: number,
    readonly subject: Subject,
    /** It begins so many milliseconds before the fault. A rehearsal meets none. */
    readonly lead: number | undefined,
  ) {}

  keyOf(name: string): string {
    return `case${this.id}-${name}`;
  }

  /** Notes where a method of an object runs. */
  runsAt(key: string, node: string): void {
    this.wasTakenOver ||= (this.#nodes.get(key) ?? node) !== node;
    this.#nodes.set(key, node);
  }

  /** Counts an execution of a piece of code, and returns its number. */
  nextTurn(code: Code): number {
    const turn = this.#turns.get(code) ?? 0;
    this.#turns.set(code, turn + 1);
    return turn;
  }
}

/** The case whose key is in a text. */
export function caseIdIn(text: string): number {
  return Number(/case(\d+)-/.exec(text)?.[1]);
}
