/**
 * A plain interpreter, which searches for ONE run of a method with given effects. It knows no journal, takeover or retry.
 *
 * A run is a term that is rewritten move by move. Calls that are under way take effect in any order, and each answer takes
 * any time. Whatever can fail may fail, and a toss falls either way.
 */
import { type Atom, type Call, type Code, isOdd, type Method } from './code.js';
import { type Answer, type Effects, type Entry, sumOf } from './effects.js';

/** What a run must explain. */
export interface Claim {
  readonly effects: Effects;
  readonly accepts: (answer: Answer) => boolean;
  /** The methods that may break off at any point, with the error `conflict`. */
  readonly mayBreakOff: (method: Method) => boolean;
}

type Done = { readonly is: 'done'; readonly answer: Answer };

type Term =
  | Done
  | { readonly is: 'called'; readonly atom: Atom; readonly by: string }
  | { readonly is: 'answered'; readonly answer: Answer }
  | { readonly is: 'all' | 'race'; readonly first: Term; readonly second: Term }
  | { readonly is: 'method'; readonly method: Method; readonly first: Term }
  /** `label` stands for `next`, where states are compared. */
  | { readonly is: 'awaiting'; readonly first: Term; readonly label: string; readonly next: (got: Answer) => Term[] };

interface State extends Effects {
  /** The branches that nobody awaits any more. */
  readonly strays: readonly Term[];
  readonly hasBrokenOff: boolean;
}

interface Move {
  readonly term: Term;
  readonly state: State;
}

const result = (text: string | number): Answer => ({ isError: false, text: String(text) });
const error = (text: string): Answer => ({ isError: true, text });
const done = (answer: Answer): Done => ({ is: 'done', answer });
const answered = (answer: Answer, state: State): Move => ({ term: { is: 'answered', answer }, state });
const joined = (first: Answer, second: Answer): Answer =>
  second.isError ? second : result(`${first.text} ${second.text}`);

/** True if one run of the method explains the claim. */
export function hasRun(method: Method, claim: Claim): boolean {
  return new Search(claim).from(method);
}

/** A branch that nobody awaits may end before any answer. But the calls that it has made take effect. */
function mayRest(term: Term): boolean {
  if (term.is === 'called' || term.is === 'method') return false;
  return (!('first' in term) || mayRest(term.first)) && (!('second' in term) || mayRest(term.second));
}

class Search {
  readonly #seen = new Set<string>();
  readonly #numbers = new Map<unknown, number>();

  constructor(private readonly claim: Claim) {}

  from(method: Method): boolean {
    const state = { lists: {}, stock: 0, credit: 0, strays: [], hasBrokenOff: false };
    return this.#reachesClaim({ term: this.#begin(method, ''), state });
  }

  #reachesClaim(move: Move): boolean {
    const { term, state } = move;
    if (term.is === 'answered' && !this.claim.accepts(term.answer)) return false;
    if (term.is === 'answered' && this.#isComplete(state)) return true;
    const key = JSON.stringify(move);
    if (this.#seen.has(key)) return false;
    this.#seen.add(key);
    if (term.is !== 'answered' && this.#moves(term, state).some((next) => this.#reachesClaim(next))) return true;
    return state.strays.some((stray, at) =>
      this.#moves(stray, state).some((next) => {
        const strays = next.state.strays.map((each, i) => (i === at ? next.term : each));
        return this.#reachesClaim({ term, state: { ...next.state, strays } });
      }),
    );
  }

  #isComplete(state: State): boolean {
    const { lists, stock, credit } = this.claim.effects;
    if (state.stock !== stock || state.credit !== credit) return false;
    if (!state.hasBrokenOff && !state.strays.every(mayRest)) return false;
    return Object.entries(lists).every(([name, list]) => list.length === (state.lists[name]?.length ?? 0));
  }

  #begin(code: Code, by: string): Term {
    if (code.op === 'method') return { is: 'method', method: code, first: this.#begin(code.body, code.name) };
    if (!('first' in code)) return { is: 'called', atom: code, by };
    if (!this.#numbers.has(code)) this.#numbers.set(code, this.#numbers.size);
    const awaiting = (part: Code, next: (got: Answer) => Term[], earlier?: Answer): Term => {
      const label = `${this.#numbers.get(code)!} ${earlier?.text ?? ''}`;
      return { is: 'awaiting', first: this.#begin(part, by), label, next };
    };
    const goOn = (got: Answer, parts: Code[]): Term[] =>
      got.isError ? [done(got)] : parts.map((part) => awaiting(part, (last) => [done(joined(got, last))], got));
    switch (code.op) {
      case 'all':
      case 'race':
        return { is: code.op, first: this.#begin(code.first, by), second: this.#begin(code.second, by) };
      case 'sequence':
        return awaiting(code.first, (got) => goOn(got, [code.second]));
      case 'if':
        return awaiting(code.first, (got) => goOn(got, [isOdd(got.text) ? code.odd : code.even]));
      case 'retry':
        return awaiting(code.first, (got) => [got.isError ? this.#begin(code.first, by) : done(got)]);
      case 'try':
        return awaiting(code.first, (got) => {
          if (!got.isError) return [done(got)];
          if (code.end === 'return') return goOn(result(got.text), [code.handler]);
          return [awaiting(code.handler, (last) => [done(last.isError ? last : got)], got)];
        });
    }
  }

  #moves(term: Term, state: State): Move[] {
    switch (term.is) {
      case 'done':
        return [];
      case 'answered':
        return [{ term: done(term.answer), state }];
      case 'called':
        return this.#perform(term.atom, term.by, state);
      case 'awaiting':
        return this.#moves(term.first, state).flatMap((move) => {
          const terms = move.term.is === 'done' ? term.next(move.term.answer) : [{ ...term, first: move.term }];
          return terms.map((each) => ({ term: each, state: move.state }));
        });
      case 'method':
        return this.#movesOfMethod(term.method, term.first, state);
      case 'all':
      case 'race':
        return [
          ...this.#moves(term.first, state).map((move) => combine(term.is, move.term, term.second, move.state)),
          ...this.#moves(term.second, state).map((move) => combine(term.is, term.first, move.term, move.state)),
        ];
    }
  }

  #movesOfMethod(method: Method, body: Term, state: State): Move[] {
    const moves = this.#moves(body, state).flatMap((move): Move[] => {
      if (move.term.is !== 'done') return [{ term: { is: 'method', method, first: move.term }, state: move.state }];
      const { answer } = move.term;
      if (answer.isError || !method.commits) return [answered(answer, move.state)];
      return this.#write(method.name, { by: method.name, action: 'commit', text: answer.text }, answer, move.state);
    });
    if (this.claim.mayBreakOff(method)) moves.push(answered(error('conflict'), { ...state, hasBrokenOff: true }));
    return moves;
  }

  #perform(atom: Atom, by: string, state: State): Move[] {
    const ok = result('ok');
    const failures = 'fails' in atom && atom.fails.length > 0 ? [answered(error('down'), state)] : [];
    switch (atom.op) {
      case 'call':
        return [...this.#call(atom, by, state), ...failures];
      case 'charge':
        return [...this.#write('service', { by, action: 'charge', text: '' }, ok, state), ...failures];
      case 'move':
        return [answered(ok, { ...state, [atom.what]: state[atom.what] + atom.by })];
      case 'toss':
        return [answered(result(0), state), answered(result(1), state)];
      case 'fetch':
      case 'sleep':
        return [answered(ok, state), ...failures];
    }
  }

  #call({ cell, method, item }: Call, by: string, state: State): Move[] {
    const sum = sumOf(state.lists[cell] ?? []);
    if (method === 'get' || method === 'read') return [answered(result(sum), state)];
    const entry = { by, action: method, text: item };
    if (method === 'take' && sum <= 0) return [answered(error('empty'), state)];
    return this.#write(cell, entry, result(method === 'add' ? sum + 1 : sum - 1), state);
  }

  /** There is no such move if the claim lacks the entry. That keeps the search small. */
  #write(name: string, entry: Entry, answer: Answer, state: State): Move[] {
    const list = state.lists[name] ?? [];
    const next = this.claim.effects.lists[name]?.[list.length];
    const fits = next?.by === entry.by && next.action === entry.action && next.text === entry.text;
    return fits ? [answered(answer, { ...state, lists: { ...state.lists, [name]: [...list, entry] } })] : [];
  }
}

/** `Promise.all` or `Promise.race`, after one of its branches has moved. */
function combine(is: 'all' | 'race', first: Term, second: Term, state: State): Move {
  const decides = (term: Term) => term.is === 'done' && (is === 'race' || term.answer.isError);
  if (decides(first)) return { term: first, state: { ...state, strays: [...state.strays, second] } };
  if (decides(second)) return { term: second, state: { ...state, strays: [...state.strays, first] } };
  if (first.is === 'done' && second.is === 'done') return { term: done(joined(first.answer, second.answer)), state };
  return { term: { is, first, second }, state };
}
