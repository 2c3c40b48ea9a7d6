/**
 * Atomic methods among objects under test. Each run makes its calls one at a time, as it may in a domain (rule Y3).
 *
 * Invariant: an attempt never waits for a lock. It frees all of its own, and runs again when the holder's call has ended.
 */
import { InvalidOption } from '../groups/api/index.js';
import { isError } from '../objects/model/answer.js';
import type { ObjectType } from '../objects/model/definition.js';
import type { Effect } from '../objects/replica/records/shard.js';
import type { InnerCall, InnerCalls, InnerStep } from '../objects/run/inner-calls.js';
import { LooseEnds } from '../objects/run/loose-ends.js';
import type { Outcome } from '../objects/run/outcome.js';
import type { Run } from '../objects/run/run.js';
import type { Turn, Turns } from './object-turns.js';

/** An object, as a transaction sees it. */
export interface Party {
  readonly turns: Turns;
  commit(effects: readonly Effect[]): void;
  /** The failure, if these would give it another object's unique value. */
  refusalOf(intents: Intents): Outcome | undefined;
}

/** Runs a method on top of these uncommitted effects. */
export type Begin = (earlier: readonly Effect[], callsOf: (run: Run) => InnerCalls) => Outcome | Promise<Outcome>;

/** The effects of the calls that have returned, in their order. */
export type Intents = readonly { readonly party: Party; readonly effects: readonly Effect[] }[];

/** The effects of these intents on one object. */
export function effectsOn(party: Pick<Party, 'turns'>, intents: Intents): Effect[] {
  return intents.flatMap((intent) => (intent.party === party ? intent.effects : []));
}

/** Runs an atomic method whose turn it is. If it returns, this commits all, with `first` before its own effects. */
export async function transact(root: Party, turn: Turn, begin: Begin, first: readonly Effect[]): Promise<Outcome> {
  for (;;) {
    const attempt = new Attempt(root, turn);
    const { outcome, intents } = await attempt.run(root, begin, [{ party: root, effects: first }]);
    const hasReturned = !isError(outcome.answer);
    const refusal = hasReturned ? intents.map(({ party }) => party.refusalOf(intents)).find(Boolean) : undefined;
    if (hasReturned && !refusal) for (const { party, effects } of intents) party.commit(effects);
    attempt.end();
    if (refusal) return refusal;
    if (!attempt.nextTurn) return outcome;
    await attempt.nextTurn;
  }
}

class Attempt {
  /** Set if it has given way. */
  nextTurn: Promise<void> | undefined;
  /** The root's is the first. */
  readonly #runs: Run[] = [];
  readonly #locked: Turns[] = [];

  constructor(
    private readonly root: Party,
    private readonly turn: Turn,
  ) {}

  async run(party: Party, begin: Begin, before: Intents): Promise<{ outcome: Outcome; intents: Intents }> {
    let branch!: Branch;
    const outcome = await begin(effectsOn(party, before), (run) => {
      this.#runs.push(run);
      return (branch = new Branch(run, this, before));
    });
    const intents = [...branch.intents, { party, effects: outcome.effects }];
    return { outcome, intents };
  }

  /** Takes an object's lock, or else ends. */
  lock({ turns }: Pick<Party, 'turns'>): void {
    const { holder } = turns;
    if (!this.#runs[0]?.isOpen) return this.#stopRuns();
    if (!holder) {
      turns.holder = this.turn;
      this.#locked.push(turns);
    } else if (holder !== this.turn) {
      this.end();
      this.nextTurn = this.root.turns.standAside(this.turn, holder);
    }
  }

  holds({ turns }: Party): boolean {
    return turns.holder === this.turn;
  }

  end(): void {
    this.#stopRuns();
    for (const turns of this.#locked.splice(0)) turns.release();
  }

  #stopRuns(): void {
    for (const run of this.#runs) if (run.isOpen) run.rollBack();
  }
}

/** The calls of one run. It adopts the intents of a call that has returned. */
export class Branch implements InnerCalls {
  readonly looseEnds: LooseEnds;
  #calls = 0;
  #last: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly run: Run,
    private readonly attempt: Attempt,
    public intents: Intents,
  ) {
    this.looseEnds = new LooseEnds(run.runner.type.env);
  }

  /** Calls another object under test. Each attempt gives that call the same id. */
  visit(party: Party, beginWith: (id: string) => Begin): Promise<Outcome> {
    const { run, attempt } = this;
    const begin = beginWith(`${run.origin.id}/${++this.#calls}`);
    const visit = async (): Promise<Outcome> => {
      if (run.isOpen) attempt.lock(party);
      const ended = run.isOpen && (await attempt.run(party, begin, this.intents));
      if (!ended || !run.isOpen) throw run.refusal();
      if (!isError(ended.outcome.answer)) this.intents = ended.intents;
      return ended.outcome;
    };
    return (this.#last = this.#last.then(visit, visit));
  }

  /** Locks another object under test for a `read`. Gives what the transaction has done to it. */
  look(party: Pick<Party, 'turns'>): Promise<Effect[]> {
    const look = (): Effect[] => {
      if (this.run.isOpen) this.attempt.lock(party);
      if (!this.run.isOpen) throw this.run.refusal();
      return effectsOn(party, this.intents);
    };
    return (this.#last = this.#last.then(look, look));
  }

  /** True if the transaction has this object's lock. */
  holds(party: Party): boolean {
    return this.attempt.holds(party);
  }

  call({ client, key }: InnerCall): never {
    const what = `${this.run.title} cannot commit together with ${client.type.title(key)}, which is in a domain`;
    throw new InvalidOption(`${what}: make both by testObject, or spawn both in a testDomain`);
  }

  read(_kind: ObjectType, _key: string, read: () => Promise<unknown>): Promise<unknown> {
    return read();
  }

  step({ name }: InnerStep): never {
    const why = `${this.run.title} is part of an atomic method, which may run again or roll back`;
    throw new InvalidOption(`${why}: move the step '${name}' into a method of its own, and call that by ctx.send`);
  }

  beforeReturn(): void {
    // no earlier run has left anything
  }
}
