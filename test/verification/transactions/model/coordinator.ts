/** What roots and participants need of their coordinator: commits, messages and claims. */
import type { Claim, Message, Rows, State, Term } from './state.js';
import type { Rule, Script } from './world.js';

/** One term, during one step. */
export class Coordinator {
  constructor(
    readonly script: Script,
    readonly state: State,
    readonly term: Term,
  ) {}

  /** The rows with all staged commits. */
  get rows(): Rows {
    return this.term.staged.at(-1) ?? this.term.confirmed;
  }

  stage(change: Partial<Rows>): void {
    this.term.staged = [...this.term.staged, { ...this.rows, ...change }];
  }

  /** Confirms the first staged commit. */
  confirm(): void {
    const { term } = this;
    term.confirmed = term.staged[0] as Rows;
    term.staged = term.staged.slice(1);
    term.outbox = term.outbox.map((parcel) => ({ ...parcel, commits: Math.max(0, parcel.commits - 1) }));
    this.#flush();
  }

  /** The network is a set: only the fault `repeats` makes a message arrive twice. */
  send(message: Message): void {
    const { state } = this;
    const text = JSON.stringify(message);
    const texts = state.network.map((each) => JSON.stringify(each));
    if (texts.includes(text)) return;
    const place = texts.filter((each) => each < text).length;
    state.network = [...state.network.slice(0, place), message, ...state.network.slice(place)];
  }

  /** By one rule the message waits until all so far is confirmed, and by the other for the end of a backup. */
  safely(message: Message, confirmation: Rule, hold: Rule, request?: Message): void {
    const { script, term } = this;
    if (!script.has(confirmation)) return this.send(message);
    if (term.isDeposed) return;
    term.outbox = [...term.outbox, { message, commits: term.staged.length, heedsHold: script.has(hold), request }];
    this.#flush();
  }

  /** The attempt's claim, which is made if there is none. */
  claim(attempt: string, isPatient: boolean): Claim {
    const { script, term } = this;
    const known = term.claims.find((claim) => claim.attempt === attempt);
    if (known) return known;
    const claim = { attempt, isPatient, visits: [] };
    const sign = script.has('the oldest claim comes first') ? 1 : -1;
    term.claims.push(claim);
    term.claims.sort((one, other) => sign * (script.rankOf(one.attempt) - script.rankOf(other.attempt)));
    return claim;
  }

  /** Drops all that the term has of an attempt. */
  release(attempt: string): void {
    const { term } = this;
    const isOther = (each: { attempt: string }): boolean => each.attempt !== attempt;
    term.claims = term.claims.filter(isOther);
    term.runs = term.runs.filter(isOther);
    term.roots = term.roots.filter(isOther);
    if (term.holder === attempt) term.holder = '';
  }

  #flush(): void {
    const { state, term } = this;
    const due = term.outbox.filter(({ commits, heedsHold }) => commits === 0 && !(heedsHold && state.pins));
    term.outbox = term.outbox.filter((parcel) => !due.includes(parcel));
    for (const { message } of due) this.send(message);
  }
}
