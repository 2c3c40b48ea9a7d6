/** The replicated state of all rate limits: a counter for each key whose window is open. */
import type { SummaryTable } from '../../groups/api/index.js';
import { Heap, place } from '../../../lib/heap.js';
import {
  dueMax,
  type Full,
  type Machine,
  rowsOf,
  type Saved,
  skewMillisMax,
  type MachineContext,
} from '../link/machine.js';

/** A take brings its own terms, so replicas agree even if processes were given different options. */
export type Take = readonly [
  'take',
  name: string,
  key: string,
  cost: number,
  limit: number,
  window: number,
  maxKeys: number,
];

/** An operation. `lower` and `prolong` refund their `cost` too. */
export type LimitOp =
  | Take
  | readonly ['refund', name: string, key: string, cost: number]
  | readonly ['lower', name: string, key: string, cost: number, window: number]
  | readonly ['prolong', name: string, key: string, cost: 0, window: number, millis: number]
  | readonly ['reset', name: string, key: string]
  | readonly ['clear', name: string];

/** A counter after an operation. `resetAt` is the present if no window is open. */
export type WindowCount = readonly [used: number, resetAt: number, allowed?: boolean];

interface Counter {
  readonly name: string;
  readonly key: string;
  used: number;
  resetAt: number;
  /** The length of the window that ends at `resetAt`. 0 if it is unknown. */
  window: number;
  /** Orders counters that end at the same time. */
  readonly number: number;
  [place]: number;
}

type CounterRow = readonly [name: string, key: string, used: number, resetAt: number, number: number, window?: number];

type LimitMoment = Pick<MachineContext<never>, 'time'>;

/** Counters that have ended are only garbage, so an idle group sweeps them this much later, in milliseconds. */
const sweepMillis = 1000;

/** The state machine of the rate limits. */
export class LimitState implements Machine<LimitOp, never> {
  readonly limits = new Map<string, Map<string, Counter>>();
  opened = 0;
  readonly #byEnd = new Heap<Counter>(
    place,
    (one, other) => (one.resetAt - other.resetAt || one.number - other.number) < 0,
  );

  get isWritten(): boolean {
    return this.opened > 0;
  }

  get isTransient(): boolean {
    return true;
  }

  apply(op: LimitOp, _session: string, { time }: LimitMoment): WindowCount | Full | undefined {
    if (op[0] === 'take') return this.#take(op, time);
    if (op[0] === 'clear') return void this.limits.get(op[1])?.forEach((counter) => this.#remove(counter));
    const counter = this.find(op[1], op[2], time);
    if (!counter) return [0, time];
    if (op[0] === 'reset') return void this.#remove(counter);
    counter.used = Math.max(0, counter.used - op[3]);
    if (op[0] === 'refund') return [counter.used, counter.resetAt];
    const end = endOf(counter, op[4], time);
    if (end <= time) return [0, time];
    if (op[0] === 'lower') return [counter.used, end];
    this.#move(counter, Math.max(end, time + op[5]), op[4]);
    return [counter.used, counter.resetAt];
  }

  /** What a take with this window would find; undefined if it would open a window. Without a window, an open one keeps its end. */
  look(name: string, key: string, window: number | undefined, time: number): WindowCount | undefined {
    const counter = this.find(name, key, time);
    if (!counter) return undefined;
    const end = window === undefined ? counter.resetAt : endOf(counter, window, time);
    return end > time ? [counter.used, end] : undefined;
  }

  /** The counter of a key, if its window is open at this time. */
  find(name: string, key: string, time: number): Counter | undefined {
    const counter = this.limits.get(name)?.get(key);
    return counter && counter.resetAt > time ? counter : undefined;
  }

  #take(op: Take, time: number): WindowCount | Full {
    const [, name, key, , , window] = op;
    const counter = this.find(name, key, time);
    if (counter && counter.window !== window)
      this.#move(counter, endOf(counter, window, time), counter.window && window);
    return this.#count(op, counter, time, window);
  }

  /** A take after which an open window keeps its end, whatever length the take gives. A new one gets no known length. */
  takeAsStored(op: Take, time: number): WindowCount | Full {
    return this.#count(op, this.find(op[1], op[2], time), time, 0);
  }

  #count(op: Take, counter: Counter | undefined, time: number, knownWindow: number): WindowCount | Full {
    const [, name, key, cost, limit, window, maxKeys] = op;
    if (counter && counter.resetAt > time) {
      const allowed = counter.used + cost <= limit;
      if (allowed) counter.used += cost;
      return [counter.used, counter.resetAt, allowed];
    }
    if (cost > limit) return [0, time + window, false];
    const counters = this.limits.get(name);
    const ended = counters?.get(key);
    if (ended) this.#remove(ended);
    if (counters && counters.size >= maxKeys) this.advance({ time });
    if (counters && counters.size >= maxKeys) return { option: 'maxKeys', limit: maxKeys };
    this.loadRow([name, key, cost, time + window, ++this.opened, knownWindow]);
    return [cost, time + window, true];
  }

  advance({ time }: { readonly time: number }): void {
    for (let count = 0; count < dueMax && this.#byEnd.first && this.#byEnd.first.resetAt <= time; count++) {
      this.#remove(this.#byEnd.first);
    }
  }

  due(): number | undefined {
    return this.#byEnd.first && this.#byEnd.first.resetAt + sweepMillis;
  }

  save(): Saved {
    const counters = [...this.limits.values()].flatMap((byKey) => [...byKey.values()]);
    const counts = counters.map(({ used }) => used);
    const ends = counters.map(({ resetAt }) => resetAt);
    const windows = counters.map(({ window }) => window);
    const rows = rowsOf(counters, ({ name, key, number }, at) => [
      name,
      key,
      counts[at],
      ends[at],
      number,
      windows[at],
    ]);
    return { head: this.opened, rows };
  }

  loadHead(opened: number): void {
    this.opened = opened;
  }

  loadRow([name, key, used, resetAt, number, window = 0]: CounterRow): void {
    const counter = { name, key, used, resetAt, window, number, [place]: -1 };
    this.limits.set(name, (this.limits.get(name) ?? new Map<string, Counter>()).set(key, counter));
    this.#byEnd.add(counter);
  }

  summary(): SummaryTable[] {
    const rows = rowsOf(this.limits, ([name, { size }]) => [name, size]);
    return [{ title: 'Rate limits', columns: ['name', 'keys'], rows, total: this.limits.size }];
  }

  #move(counter: Counter, resetAt: number, window: number): void {
    this.#byEnd.remove(counter);
    counter.resetAt = resetAt;
    counter.window = window;
    this.#byEnd.add(counter);
  }

  #remove(counter: Counter): void {
    const counters = this.limits.get(counter.name);
    counters?.delete(counter.key);
    if (counters?.size === 0) this.limits.delete(counter.name);
    this.#byEnd.remove(counter);
  }
}

/** The end of an open counter for a caller with this window. Windows of all lengths begin at the same time. */
function endOf(counter: Counter, window: number, time: number): number {
  if (counter.window === window) return counter.resetAt;
  if (counter.window > 0) return counter.resetAt - counter.window + window;
  // its beginning is unknown. If more than a whole window is left, it was opened for a longer one
  return counter.resetAt > time + window + skewMillisMax ? time : counter.resetAt;
}
