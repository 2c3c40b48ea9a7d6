/** One process's part in the workload, simulated or real: it spawns the objects, calls and watches them, and tells all. */
import type { Ref } from 'nact';
import { Subscription } from 'rxjs';
import { multicast, read } from '../../../actors/index.js';
import { emitted, type ObjectProps, spawnObjects, watch } from '../../../actors/objects/index.js';
import { type ErrandPlan, Errands, rootKeys } from './errand.js';
import type { Metronomes } from './metronomes.js';
import { type Answer, archive, definitionOf, type Home, marksIn, type Order } from './object.js';
import type { Surroundings } from './surroundings.js';
import type { Call, ErrandCommits, Failure, Histories, Result } from './told.js';

/** The name of the objects. */
export const name = 'lists';

/** What a process runs. */
export interface Program {
  /** No two processes have the same. */
  readonly label: string;
  readonly release: number;
  readonly keys: number;
  readonly props: ObjectProps & { readonly timeLimit: number };
  readonly errands: ErrandPlan;
}

/** See the head of this file. */
export class Workload implements Home {
  readonly objects: Home['objects'];
  readonly errands: Errands;
  /** Only some simulated runs have these. */
  metronomes?: Metronomes;
  readonly keys: readonly string[];
  readonly timeLimit: number;
  /** Set it before the process leaves, which ends its subscriptions. */
  isLeaving = false;
  /** The calls of {@link step} that have not ended. */
  open = 0;
  readonly #subscriptions = new Set<Subscription>();
  #count = 0;
  #lastKey = 'k0';

  constructor(
    system: Ref<never>,
    readonly program: Program,
    readonly around: Surroundings,
  ) {
    this.keys = Array.from({ length: program.keys }, (_, i) => `k${i}`);
    this.timeLimit = program.props.timeLimit;
    this.objects = spawnObjects(system, definitionOf(this, program.release), name, program.props);
    this.errands = new Errands(system, this, program.errands, program.props);
  }

  get types() {
    return { [name]: this.objects, desks: this.errands.desks, ...(this.metronomes && { metronomes: this.metronomes }) };
  }

  pick<T>(list: readonly T[]): T {
    return list[Math.floor(this.around.random() * list.length)]!;
  }

  fresh(): string {
    return `${this.program.label}.${++this.#count}`;
  }

  /** An order that changes its object. Chains lead only to later keys, so no two wait for each other. */
  order(id: string, key: string, hops: number): Order {
    const { random } = this.around;
    const index = this.keys.indexOf(key);
    const later = random() < 0.3 ? this.keys.slice(index + 1).filter(() => random() < 0.5) : [];
    return { id, hops, verb: index % 2 === 1 && random() < 0.15 ? 'remove' : 'write', chain: later.slice(0, 2) };
  }

  /** Makes a few calls without waiting, mostly to one key. Now and then it replaces a watcher first, or begins an errand. */
  step(): void {
    const { random } = this.around;
    if (random() < 0.25) this.#beginErrand();
    for (let left = this.pick([1, 2, 3]); left > 0; left--) {
      const key = (this.#lastKey = random() < 0.6 ? this.#lastKey : this.pick(this.keys));
      if (this.#subscriptions.size < 2 || random() < 0.1) this.#watch(key);
      const how = random() < 0.85 ? 'call' : this.pick(['multicast', 'read'] as const);
      const order = this.order(this.fresh(), key, this.pick([0, 1, 2]));
      const isLook = how === 'read' || (how === 'call' && random() < 0.3);
      const end = (): void => void (this.open -= 1);
      this.open += 1;
      this.call(how, key, isLook ? { ...order, verb: 'look' } : order).then(end, end);
    }
  }

  /** Calls each key once. */
  callAll(): void {
    for (const key of this.keys)
      this.call('call', key, { id: this.fresh(), verb: 'write', hops: 0, chain: [] }).catch(() => undefined);
  }

  /** Makes a call that outlasts the time limit. No other object waits for its key. */
  hang(): void {
    this.call('call', 'k0', { id: this.fresh(), verb: 'hang', hops: 0, chain: [] }).catch(() => undefined);
  }

  async call(how: Call['how'], key: string, order: Order): Promise<void> {
    const { tell } = this.around;
    const ticket = how === 'nested' ? this.fresh() : order.id;
    tell({ event: 'call', id: order.id, verb: order.verb, ticket, key, how });
    try {
      tell({ event: 'result', ticket, ...(await this.#make(how, key, order)) });
    } catch (thrown) {
      const error = thrown as Error & Partial<Answer & Failure>;
      const { mark, seen = null, code = error.name, message, mayHaveTakenEffect = true } = error;
      if (mark !== undefined) return tell({ event: 'result', ticket, mark, seen, hasThrown: true });
      tell({ event: 'result', ticket, failure: { code, message, mayHaveTakenEffect } });
      throw error;
    }
  }

  /** Reads what has committed. It is whole only while nothing is under way. */
  async histories(): Promise<Histories> {
    const [archived = [], ...present] = await Promise.all([archive, ...this.keys].map((key) => this.marksOf(key)));
    const removedOf = (key: string): string[] =>
      archived.flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length + 1) : []));
    return Object.fromEntries(this.keys.map((key, i) => [key, [...removedOf(key), ...present[i]!]]));
  }

  /** Reads what has committed of the errands. */
  async errandCommits(): Promise<ErrandCommits> {
    const roots = await Promise.all(rootKeys.map((key) => this.marksOf(key)));
    return { roots: roots.flat(), entries: await this.errands.entries() };
  }

  #beginErrand(): void {
    const [errand, ref] = [this.errands.draw(), this.objects.of(this.pick(rootKeys))];
    const end = (): void => void (this.open -= 1);
    this.open += 1;
    (errand.how === 'call' ? ref.insist(errand) : ref.post(errand)).then(end, end);
  }

  /** Reads the marks in the state of a key. */
  marksOf(key: string): Promise<string[]> {
    return read(this.objects.of(key), (state) => marksIn(state, this.program.release), { linearizable: true });
  }

  #make(how: Call['how'], key: string, order: Order): Promise<Pick<Result, 'mark' | 'seen'>> {
    const ref = this.objects.of(key);
    if (how === 'read') return this.marksOf(key).then((marks) => ({ seen: marks.at(-1) ?? null }));
    return how === 'multicast' ? multicast(ref, ['act', order]).delivered.then(() => ({})) : ref.act(order);
  }

  #watch(key: string): void {
    const { tell } = this.around;
    const [watcher, ref, all] = [this.fresh(), this.objects.of(key), this.#subscriptions];
    if (all.size > 3) this.pick([...all]).unsubscribe();
    let why: string | undefined;
    const both: Subscription = new Subscription(() => (all.delete(both), tell({ event: 'unsubscribe', watcher, why })));
    const end = (cause?: string): void => ((why = cause), both.unsubscribe());
    const ends = {
      error: (error: unknown) => end(String(error)),
      complete: () => end(this.isLeaving ? undefined : 'it has completed'),
    };
    all.add(both);
    tell({ event: 'subscribe', watcher, key });
    both.add(
      watch(ref).subscribe({
        next: (state) => tell({ event: 'state', watcher, seen: marksIn(state, this.program.release).at(-1) ?? null }),
        ...ends,
      }),
    );
    both.add(
      emitted(ref).subscribe({
        next: (each) =>
          tell(each.kind === 'gap' ? { event: 'gap', watcher } : { event: 'event', watcher, mark: each.event }),
        ...ends,
      }),
    );
  }
}
