/**
 * The histories of system states: the timers, outboxes and counters of `ctx.after` and `ctx.send`.
 *
 * A *copy* is such a state in one process's memory. It begins empty, or with the bytes that another copy has saved for
 * a transfer or a snapshot. So the copies of a group form trees, and the path to a copy is all that its state has been
 * through. What a dying replica did alone is on a branch that ends, and a replayed log is a branch of its own.
 */
import type { Violation } from './finding.js';
import type { Traced } from '../../../lib/trace/format.js';
import type { History, Of } from './history.js';

const stepKinds = ['posted', 'taken', 'timer', 'outbox', 'entered', 'keyed', 'split', 'split-off'] as const;
/** A record of something that happens to a copy. */
export type Step = Of<(typeof stepKinds)[number]>;

/** One copy of a group's system state. */
export interface Copy {
  readonly group: string;
  /** In their order. A trace may lack some. */
  readonly steps: Step[];
  readonly saves: Of<'saved'>[];
  loaded: Of<'loaded'> | null;
  /** True if a member has this copy at the end of a quiesced run. */
  isFinal: boolean;
}

/** The copies of a run, and what excuses their groups. */
export interface Copies {
  readonly all: readonly Copy[];
  /** The records of the run, with those of its components. */
  readonly records: readonly Traced[];
  /** True if no member of a view lacks a trace. */
  readonly isComplete: boolean;
  /** By group: the views in which it began, went on from a former state, or was forced. None if it has only begun once. */
  readonly breaks: ReadonlyMap<string, readonly { readonly dom: string; readonly k: number }[]>;
  /** The groups in which a replica has found that it differs, so that its function is not deterministic. */
  readonly diverged: ReadonlySet<string>;
  /** The groups that have a member at the end of a quiesced run. */
  readonly living: ReadonlySet<string>;
  /** The steps of replicas in memory that had begun to flush their view. An excluded member may not know their order. */
  readonly flushed: ReadonlySet<Step>;
}

/** Sorts the records of a settled history into copies. */
export function copiesIn(history: History, records: readonly Traced[], isComplete: boolean): Copies {
  const copies = new Map<string, Copy>();
  const diverged = new Set<string>();
  const blocked = new Map<string, string>();
  const flushed = new Set<Step>();
  const durable = new Set(
    records.flatMap((record) => (record.e === 'resumed' || record.e === 'durable' ? record.g : [])),
  );
  const copyOf = ({ g, c }: { readonly g: string; readonly c: string }): Copy =>
    copies.getOrInsertComputed(keyOf(g, c), () => ({ group: g, steps: [], saves: [], loaded: null, isFinal: false }));
  for (const record of records) {
    if (record.e === 'diverged') diverged.add(record.g);
    else if (record.e === 'saved') copyOf(record).saves.push(record);
    else if (record.e === 'loaded') copyOf(record).loaded = record;
    else if (record.e === 'blocked') blocked.set(keyOf(record.p, record.g), record.v);
    else if (isStep(record)) {
      copyOf(record).steps.push(record);
      if (blocked.get(keyOf(record.p, record.g)) === record.v && !durable.has(record.g)) flushed.add(record);
    }
  }
  const all = [...copies.values()];
  const ends = history.stays.filter(({ until }) => until === 'end').map(({ record }) => record);
  const lastViews = new Set(ends.map(({ p, g, dom, v }) => keyOf(p, g, dom, v)));
  for (const copy of all) {
    // a copy may outlive an incarnation, and so stand in several traces
    const last = copy.steps.sort((one, other) => one.i - other.i).at(-1);
    copy.isFinal = last !== undefined && !last.replayed && lastViews.has(keyOf(last.p, last.g, last.dom, last.v));
  }
  const living = new Set(ends.map(({ g }) => g));
  return { all, records, isComplete, diverged, flushed, breaks: breaksIn(history), living };
}

function isStep(record: Traced): record is Step {
  return (stepKinds as readonly string[]).includes(record.e);
}

/** One key for several names and numbers. */
export function keyOf(...parts: readonly (string | number)[]): string {
  return parts.join('\0');
}

function breaksIn({ groups }: History): Copies['breaks'] {
  const entries = [...groups.values()].map(({ name, lineages }) => {
    const starts = [...lineages].flatMap(([dom, { epochs }]) => epochs.map(([first]) => ({ ...first!, dom })));
    const isAnew = starts.filter(({ resumed }) => !resumed?.from).length > 1;
    return [name, starts.filter(({ resumed }) => resumed?.forced === true || (isAnew && !resumed?.from))] as const;
  });
  return new Map(entries);
}

/** True if a group may have lost a step: it has had a break after it, and before `later`. Lineages have no order. */
export function mayBeLost({ breaks }: Copies, step: Step, later?: Step): boolean {
  return (breaks.get(step.g) ?? []).some(({ dom, k }) => {
    if (dom !== step.dom && later?.dom === step.dom) return false;
    return (dom !== step.dom || k > Number(step.v)) && (dom !== later?.dom || k <= Number(later.v));
  });
}

/** Follows what a state has been through. */
export interface Follower<State> {
  /** `isKnown`: the state is empty. Otherwise the traces do not show what it has been through. */
  begin(isKnown: boolean): State;
  step(state: State, step: Step): void;
  /** Gets the state of each copy that is final. */
  end?(state: State, copy: Copy): void;
}

/** Takes each copy through its steps, after the copy from which it comes. A state is cloned once for each load. */
export function follow<State extends object>({ all }: Copies, follower: Follower<State>): void {
  const waiting = Map.groupBy(
    all.filter(({ loaded }) => loaded !== null),
    ({ group, loaded }) => keyOf(group, loaded!.h),
  );
  const ready = all.filter(({ loaded }) => loaded === null).map((copy) => ({ copy, state: follower.begin(true) }));
  const release = (key: string, make: () => State): void => {
    for (const copy of waiting.get(key) ?? []) ready.push({ copy, state: make() });
    waiting.delete(key);
  };
  const followCopy = (copy: Copy, state: State): void => {
    const saves = Map.groupBy(copy.saves, ({ i }) => i);
    let count = 0;
    const save = (): void => saves.get(count)?.forEach(({ g, h }) => release(keyOf(g, h), () => clone(state)));
    save();
    for (const step of copy.steps) {
      if (step.i !== count) state = follower.begin(false);
      follower.step(state, step);
      count = step.i + 1;
      save();
    }
    if (copy.isFinal) follower.end?.(state, copy);
  };
  const drain = (): void => {
    for (let next = ready.pop(); next; next = ready.pop()) followCopy(next.copy, next.state);
  };
  drain();
  const saved = new Set(all.flatMap(({ saves }) => saves.map(({ g, h }) => keyOf(g, h))));
  // first the bytes that nobody is known to have saved; a copy may also save again just what it has loaded
  for (const key of [...[...waiting.keys()].filter((each) => !saved.has(each)), ...waiting.keys()]) {
    release(key, () => follower.begin(false));
    drain();
  }
}

/** A state with maps and sets of its own. It shares their entries and its other fields, which never change in place. */
export function clone<State extends object>(state: State): State {
  const own = (field: unknown) =>
    field instanceof Map ? new Map(field) : field instanceof Set ? new Set(field) : field;
  return Object.fromEntries(Object.entries(state).map(([name, field]) => [name, own(field)])) as State;
}

/** A step that takes the position of a uniform multicast, on which even dying replicas agree. */
type Placed = Of<'taken' | 'timer'>;

/** The one excuse of {@link Agreement}, in the words of docs/reference/guarantees.md. */
export const otherOrder = 'It may order the undelivered messages of its last view differently';

/** Finds replicas that differ in what they do at a position, or in what they did last before a view or the end. */
export class Agreement {
  readonly #lost = new Set<Placed>();
  readonly #steps = new Map<string, Placed[]>();
  readonly #lasts = new Map<string, Placed | null>();

  constructor(
    private readonly copies: Copies,
    /** Names the send or the timer of a step. */
    private readonly nameOf: (step: Placed) => string,
    private readonly differ: (one: Placed, other: Placed | null) => void,
  ) {}

  /** Compares a step with those of the same position, and of the same name in its view. */
  place(step: Placed): void {
    const { g, dom, v, pos } = step;
    const name = this.nameOf(step);
    const lists = [keyOf(g, dom, v, 'at', pos), keyOf(g, dom, v, 'of', name)].map((key) =>
      this.#steps.getOrInsertComputed(key, () => []),
    );
    for (const list of lists) if (!list.some((each) => this.#standsFor(each, step))) list.push(step);
    const other = lists
      .flat()
      // what one copy does twice has a sentence of its own
      .filter((each) => each.c !== step.c && !this.#isSame(each, step))
      .find((each) => !this.#supersedes(each, step) && !this.#supersedes(step, each));
    if (other && !this.copies.diverged.has(g)) this.differ(step, other);
  }

  /** The steps of lost flushes that a replay has put in another order. */
  excused(property: Violation['property']): Violation[] {
    return [...this.#lost].map((step) => ({ property, sentence: otherOrder, events: [step] }));
  }

  #standsFor(one: Placed, other: Placed): boolean {
    const { flushed } = this.copies;
    return one.replayed === other.replayed && flushed.has(one) === flushed.has(other) && this.#isSame(one, other);
  }

  /**
   * In memory only an excluded replica replays: it ends its last view alone when its group goes on from it (rule H3).
   * Notes the step that is lost.
   */
  #supersedes(step: Placed, lost: Placed): boolean {
    if (!step.replayed || !this.copies.flushed.has(lost) || !mayBeLost(this.copies, lost)) return false;
    this.#lost.add(lost);
    return true;
  }

  /** Compares the last step of a state with those of the others that enter the view, or that are there at the end. */
  meet({ g, dom, v }: Step, when: 'entry' | 'end', last: Placed | null): void {
    const key = keyOf(g, dom, v, when);
    const other = this.#lasts.get(key);
    if (other === undefined) return void this.#lasts.set(key, last);
    if (this.copies.diverged.has(g)) return;
    if (last && !(other && this.#isSame(last, other))) this.differ(last, other);
    else if (other && !last) this.differ(other, null);
  }

  #isSame(one: Placed, other: Placed): boolean {
    return one.pos === other.pos && one.v === other.v && this.nameOf(one) === this.nameOf(other);
  }
}
