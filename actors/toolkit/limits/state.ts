/** The replicated state of all rate limits: a counter for each key whose window is open. */
import type { SummaryTable } from '../../index.js';
import { Heap, place } from '../base/heap.js';
import { dueMax, type Full, type Machine, rowsOf, type Saved } from '../link/machine.js';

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

type Op =
  | Take
  | readonly ['refund', name: string, key: string, cost: number]
  | readonly ['reset', name: string, key: string]
  | readonly ['clear', name: string];

/** A counter after an operation. `resetAt` is the present if no window is open. */
export type Count = readonly [used: number, resetAt: number, allowed?: boolean];

interface Counter {
  readonly name: string;
  readonly key: string;
  used: number;
  readonly resetAt: number;
  /** Orders counters that end at the same time. */
  readonly number: number;
  [place]: number;
}

type Row = readonly [name: string, key: string, used: number, resetAt: number, number: number];

/** Counters that have ended are only garbage, so an idle group sweeps them this much later, in milliseconds. */
const sweepMillis = 1000;

/** See the top of this file. */
export class LimitState implements Machine<Op, never> {
  readonly limits = new Map<string, Map<string, Counter>>();
  opened = 0;
  readonly #byEnd = new Heap<Counter>(
    place,
    (one, other) => (one.resetAt - other.resetAt || one.number - other.number) < 0,
  );

  get isWritten(): boolean {
    return this.opened > 0;
  }

  apply(op: Op, _session: string, { time }: { readonly time: number }): Count | Full | undefined {
    if (op[0] === 'take') return this.take(op, time);
    if (op[0] === 'clear') return void this.limits.get(op[1])?.forEach((counter) => this.#remove(counter));
    const counter = this.find(op[1], op[2], time);
    if (!counter) return [0, time];
    if (op[0] === 'reset') return void this.#remove(counter);
    counter.used = Math.max(0, counter.used - op[3]);
    return [counter.used, counter.resetAt];
  }

  /** The counter of a key, if its window is open at this time. */
  find(name: string, key: string, time: number): Counter | undefined {
    const counter = this.limits.get(name)?.get(key);
    return counter && counter.resetAt > time ? counter : undefined;
  }

  take([, name, key, cost, limit, window, maxKeys]: Take, time: number): Count | Full {
    const counter = this.find(name, key, time);
    if (counter) {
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
    this.loadRow([name, key, cost, time + window, ++this.opened]);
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
    const rows = rowsOf(counters, ({ name, key, resetAt, number }, at) => [name, key, counts[at], resetAt, number]);
    return { head: this.opened, rows };
  }

  loadHead(opened: number): void {
    this.opened = opened;
  }

  loadRow([name, key, used, resetAt, number]: Row): void {
    const counter = { name, key, used, resetAt, number, [place]: -1 };
    this.limits.set(name, (this.limits.get(name) ?? new Map<string, Counter>()).set(key, counter));
    this.#byEnd.add(counter);
  }

  summary(): SummaryTable[] {
    const rows = rowsOf(this.limits, ([name, { size }]) => [name, size]);
    return [{ title: 'Rate limits', columns: ['name', 'keys'], rows, total: this.limits.size }];
  }

  #remove(counter: Counter): void {
    const counters = this.limits.get(counter.name);
    counters?.delete(counter.key);
    if (counters?.size === 0) this.limits.delete(counter.name);
    this.#byEnd.remove(counter);
  }
}
