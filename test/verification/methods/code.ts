/**
 * The language of the generated methods. An *order* calls *desks*, and both call *cells*. Each piece of code gives a text
 * or throws. A method's result holds all the answers that it got, so a wrong one shows.
 */

/** Which executions of a piece of code go the other way, counted from 0 over all runs of a case. */
export type Turns = readonly number[];

/** A call of a cell. A cell begins with 1, and lists its writes. `take` throws at 0. `read` is `read(ref, f)`. */
export interface Call {
  readonly op: 'call';
  readonly cell: 'x' | 'y';
  readonly method: 'get' | 'read' | 'add' | 'take';
  /** An argument that only tells calls apart. */
  readonly item: string;
  readonly fails: Turns;
  readonly lags: Turns;
}

/** The method of an object. With `commits` it adds its result to its own state. */
export interface Method {
  readonly op: 'method';
  readonly name: string;
  readonly commits: boolean;
  readonly body: Code;
}

/** Code without parts. */
export type Atom =
  | Call
  /** Changes a bare number, which can be put back exactly: `stock` by a call, `credit` by a step. */
  | { readonly op: 'move'; readonly what: 'stock' | 'credit'; readonly by: 1 | -1 }
  /** A step at a service that acts once for each id. */
  | { readonly op: 'charge'; readonly fails: Turns }
  /** Gives 1 or 0, as a clock or a cache would. */
  | { readonly op: 'toss'; readonly isStep: boolean; readonly heads: Turns }
  /** An outside action without a step and without an effect. */
  | { readonly op: 'fetch'; readonly fails: Turns }
  | { readonly op: 'sleep'; readonly lags: Turns };

/** Code with parts. `retry` tries its body twice at most. */
type Compound =
  | { readonly op: 'sequence' | 'all' | 'race'; readonly first: Code; readonly second: Code }
  | { readonly op: 'if'; readonly first: Code; readonly odd: Code; readonly even: Code }
  | { readonly op: 'try'; readonly first: Code; readonly handler: Code; readonly end: 'return' | 'rethrow' | 'afresh' }
  | { readonly op: 'retry'; readonly first: Code };

/** Any piece of code. A {@link Method} inside another is the call of a desk. */
export type Code = Atom | Method | Compound;

/** The method of an order, and what retries owe it. */
export interface Program {
  readonly title: string;
  readonly method: Method;
  /** It undoes its work when it fails. Retries must bring it to succeed if it throws `ctx.afresh`. */
  readonly saga?: 'plain' | 'afresh';
}

/** What an `if` asks of an answer. */
export function isOdd(answer: string): boolean {
  return /[13579]$/.test(answer);
}

/** The code itself and all its parts, in the order of the text. */
export function piecesOf(code: Code): Code[] {
  const parts = Object.values(code).filter((value): value is Code => typeof value === 'object' && 'op' in value);
  return [code, ...parts.flatMap(piecesOf)];
}
