/** The state of the model. Copies share whatever is `readonly`. */
import type { Faults } from './world.js';

/** Texts by the name of an object or a method. */
export type Table = Readonly<Record<string, string>>;

/** What one group replicates. */
export interface Rows {
  /** The names of the methods that have written the object, in order. */
  readonly value: string;
  readonly lock: string;
  readonly intents: readonly { readonly id: string; readonly base: string }[];
  /** The tips, by attempt. */
  readonly decisions: Readonly<Record<string, Table>>;
  /** By call: what each of its methods has seen. The caller knows it as soon as it is confirmed. */
  readonly answers: Readonly<Record<string, Table>>;
}

/** Why an attempt gives way. */
export type Retreat = 'wounded' | 'overlap' | 'unlocked' | `blocked at ${string}`;

interface Envelope {
  readonly to: string;
  readonly attempt: string;
}

/** Without a `method` it only locks. */
export interface Visit extends Envelope {
  readonly kind: 'visit';
  readonly method: string;
  readonly sender: string;
  readonly tips: Table;
  readonly isSerial: boolean;
  readonly isPatient: boolean;
}

/** What a run and its calls have done. `bases` has each object that they have touched. */
interface Work {
  bases: Table;
  tips: Table;
  seen: Table;
}

/** The answer to a visit. */
export interface Visited extends Envelope, Readonly<Work> {
  readonly kind: 'visited';
  readonly visit: Visit;
  readonly retreat: Retreat | undefined;
}

/** The root's word, which also answers an inquiry. An empty tip only unlocks. */
export interface Settle extends Envelope {
  readonly kind: 'settle';
  readonly tip: string;
}

/** What coordinators tell each other. */
export type Message =
  | Visit
  | Visited
  | Settle
  | (Envelope & { readonly kind: 'settled'; readonly from: string })
  | (Envelope & { readonly kind: 'wound' });

/** A method that runs in a transaction. The root's run has no visit, and the id of its attempt. */
export interface Run extends Work {
  readonly id: string;
  readonly attempt: string;
  readonly visit: Visit | undefined;
  readonly isSerial: boolean;
  sent: number;
  open: readonly string[];
}

/** An attempt at its root. */
export interface Root {
  readonly attempt: string;
  readonly tries: number;
  readonly isSerial: boolean;
  /** The objects to lock before the method runs, and how many of them it has. */
  readonly order: readonly string[];
  locked: number;
}

/** An attempt that has the lock, or wants it. */
export interface Claim {
  readonly attempt: string;
  readonly isPatient: boolean;
  visits: readonly Visit[];
}

/** A message that waits for so many commits. If the term ends first, the request that it answers comes again. */
interface Parcel {
  readonly message: Message;
  readonly commits: number;
  readonly heedsHold: boolean;
  readonly request: Message | undefined;
}

/** The memory of one coordinator. */
export interface Term {
  readonly at: string;
  isDeposed: boolean;
  confirmed: Rows;
  /** The rows after each unconfirmed commit. */
  staged: readonly Rows[];
  outbox: readonly Parcel[];
  /** The attempt or the ordinary method that has the key. */
  holder: string;
  worker: string;
  claims: Claim[];
  roots: Root[];
  runs: Run[];
  /** Each is an attempt and a writer that has not answered its decision. */
  awaited: readonly string[];
}

/** All that decides the future, and the verdict. */
export interface State {
  terms: Term[];
  network: readonly Message[];
  faults: Readonly<Faults>;
  /** By call: the calls that had their answers when it began. */
  begun: Table;
  /** By read: the attempt for which it waits, and then its result. */
  waiting: Table;
  results: Table;
  /** Defined while a backup holds the nodes. */
  pins: Readonly<Record<string, Rows>> | undefined;
  flaw: string | undefined;
}

/** A term that has only its rows. */
export function termOn(at: string, confirmed: Rows): Term {
  const memory = { holder: '', worker: '', claims: [], roots: [], runs: [], awaited: [] };
  return { at, isDeposed: false, confirmed, staged: [], outbox: [], ...memory };
}

/** The term of an object that can commit. */
export function termAt({ terms }: State, object: string): Term {
  return terms.find(({ at, isDeposed }) => at === object && !isDeposed) as Term;
}

/** A copy that a step may change. */
export function copy(state: State): State {
  const each = <Item>(items: Item[]): Item[] => items.map((item) => ({ ...item }));
  const terms = state.terms.map((term) => ({
    ...term,
    claims: each(term.claims),
    roots: each(term.roots),
    runs: each(term.runs),
  }));
  return { ...state, terms };
}

/** Both tables in one. Its keys are sorted, so that equal tables have equal texts. */
export function merged<Value>(one: Record<string, Value>, other: Record<string, Value>): Record<string, Value> {
  return Object.fromEntries(Object.entries({ ...one, ...other }).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** The table without that key. */
export function omit<Value>(table: Record<string, Value>, key: string): Record<string, Value> {
  const { [key]: _omitted, ...rest } = table;
  return rest;
}

/** The first id that occurs nowhere in the state. */
export function freshId(state: State, name: string): string {
  const text = JSON.stringify(state);
  for (let number = 1; ; number++) if (!text.includes(`"${name}${number}`)) return `${name}${number}`;
}
