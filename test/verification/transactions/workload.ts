/** One process's part in the workload, simulated or real: it spawns two types, calls, reads and queries them, and tells all. */
import { isDeepStrictEqual } from 'node:util';
import type { Ref } from 'nact';
import { read } from '../../../actors/index.js';
import { callAs, spawnObjects } from '../../../actors/objects/index.js';
import type { Player } from '../objects/arena.js';
import type { Surroundings } from '../objects/surroundings.js';
import type { Failure } from '../objects/told.js';
import type { Program } from '../objects/workload.js';
import type { Lists } from './checker/history.js';
import { definitionOf, type Home, indexesOf, type Ledgers, listIn, markIn, type Order, unique } from './object.js';
import { append, callOf, scriptOf, Scripts, type Step, textOf, wandering } from './scripts.js';
import { takenIn } from './tokens.js';
import type { How, Word } from './told.js';
import { Watcher } from './watcher.js';

/** Only the call that hangs uses these, so it keeps no other waiting. */
const lonely = ['x-lonely', 'y-lonely'] as const;

/** See the head of this file. A key begins with the name of its type. */
export class Workload implements Home, Player {
  readonly types: { readonly x: Ledgers; readonly y: Ledgers };
  readonly objects: Ledgers;
  readonly watcher = new Watcher(this);
  isLeaving = false;
  /** The calls from outside that have not ended. */
  open = 0;
  readonly #keys: readonly string[];
  readonly #scripts: Scripts;
  #count = 0;

  /** `unrepeated` holds calls with idempotency keys. Processes that share it repeat each other's. */
  constructor(
    system: Ref<never>,
    readonly program: Omit<Program, 'errands'>,
    readonly around: Surroundings<Word>,
    private readonly unrepeated: Order[] = [],
  ) {
    const { keys, release, props } = program;
    this.#keys = Array.from({ length: keys }, (_, i) => `${i % 2 === 0 ? 'x' : 'y'}${i}`);
    this.#scripts = new Scripts(this.#keys, around.random);
    this.objects = spawnObjects(system, definitionOf(this, release), 'x', props);
    this.types = {
      x: this.objects,
      y: spawnObjects(system, definitionOf(this, release), 'y', { ...props, shards: 2 }),
    };
  }

  of(key: string): ReturnType<Ledgers['of']> {
    return this.types[key.startsWith('x') ? 'x' : 'y'].of(key);
  }

  ownerOf(token: string): ReturnType<Home['ownerOf']> {
    return this.types[token.startsWith('x') ? 'x' : 'y'].index('byToken').get(token);
  }

  fresh(): string {
    return `${this.program.label}.${++this.#count}`;
  }

  /** Makes a call, and reads as soon as it has ended. That is when a participant may not know the decision yet. */
  step(): void {
    const { random } = this.around;
    const repeated = random() < 0.3 ? this.unrepeated.shift() : undefined;
    const order = repeated ?? { id: this.fresh(), script: this.#scripts.draw() };
    const isKeyed = repeated !== undefined || random() < 0.15;
    if (isKeyed && !repeated) this.unrepeated.push(order);
    this.#track(this.call(isKeyed ? 'keyed' : 'call', order).then(() => this.#look()));
    if (random() < 0.5) this.#track(this.#look());
    if (random() < 0.25) this.watcher.follow(this.#scripts.pick(this.#keys));
  }

  hang(): void {
    const wait: Step = { kind: 'wait', millis: this.program.props.timeLimit + 100 };
    const script = scriptOf('atomic', lonely[0], append, callOf(lonely[1]), wait);
    this.#track(this.call('hang', { id: this.fresh(), script }));
  }

  /** Changes all objects in one transaction. */
  callAll(): Promise<void> {
    const keys = [...this.#keys, ...lonely];
    const root = this.#scripts.pick(keys);
    const calls = keys.filter((key) => key !== root).map((key) => callOf(key));
    return this.call('call', { id: this.fresh(), script: scriptOf('atomic', root, append, ...calls) });
  }

  call(how: How, order: Order): Promise<void> {
    const { id, script } = order;
    const ref = how === 'keyed' ? callAs(this.of(script.key), { idempotencyKey: id }) : this.of(script.key);
    return this.#told(how, id, textOf(script), async () => [await ref[script.method](order)]);
  }

  read(how: How, id: string, key: string): Promise<void> {
    return this.#told(how, id, `leased ${key}`, async () => [
      this.#tellRead(id, key, await read(this.of(key), listIn, { lease: true })),
    ]);
  }

  /** Reads what has committed. It is whole only while nothing is under way. */
  async lists(): Promise<Lists> {
    const all = await Promise.all([...this.#keys, ...lonely].map((key) => this.of(key).lists()));
    const parts = await Promise.all(wandering.homes.map((key) => this.of(key).lists()));
    all.push({
      [wandering.list]: wandering.homes.flatMap((key, i) => [...parts[i]![`${key}.rows`]!, ...parts[i]![key]!]),
    });
    return Object.fromEntries(all.flatMap((lists) => Object.entries(lists)));
  }

  /** Compares each index with a scan of its objects. Call it while nothing is under way. */
  async faultsInIndexes(): Promise<string[]> {
    const faults: string[] = [];
    const indexes = { ...indexesOf(this.program.release), byToken: { by: unique.byToken } };
    for (const [type, objects] of Object.entries(this.types)) {
      const keys: string[] = [];
      for await (const key of objects.keys()) keys.push(key);
      if (wandering.homes.every((key) => keys.includes(key))) faults.push('LEFT: a removed object is among the keys');
      const itemOf = (key: string) => read(objects.of(key), (state) => ({ key, state }), { linearizable: true });
      const scan = await Promise.all(keys.sort().map(itemOf));
      for (const name of ['byLength', 'byLast', 'byToken'] as const) {
        const [index, { by }] = [objects.index(name), indexes[name]];
        const expected = scan
          .filter(({ state }) => by(state) !== undefined)
          .sort(({ state: one }, { state: other }) => Number(by(one)! > by(other)!) - Number(by(one)! < by(other)!));
        const [{ items }, count] = await Promise.all([index.list(), index.count()]);
        if (!isDeepStrictEqual(items, expected) || count !== expected.length)
          faults.push(`INDEX: ${type}.${name} has ${count}: ${JSON.stringify({ items, expected })}`);
        // an outdated entry may still be in the right order
        for (const { key, state } of expected) {
          const page = await index.list({ from: by(state), to: by(state) });
          if (!page.items.some((item) => item.key === key)) faults.push(`INDEX: ${type}.${name} misplaces ${key}`);
        }
      }
    }
    return faults;
  }

  #track(work: Promise<void>): void {
    const end = (): void => void (this.open -= 1);
    this.open += 1;
    work.then(end, end);
  }

  async #look(): Promise<void> {
    if (this.isLeaving) return;
    if (this.around.random() < 0.15) return this.#query(this.#scripts.pick(['x', 'y']));
    await this.read('read', this.fresh(), this.#scripts.pick(this.#keys));
    if (this.around.random() < 0.5) await this.#look();
  }

  /** A query is no snapshot, so it counts as one read of each object. */
  #query(type: 'x' | 'y'): Promise<void> {
    const id = this.fresh();
    return this.#told('query', id, `index ${type}`, async () => {
      const { items } = await this.types[type].index('byLength').list();
      const found = new Map(items.map(({ key, state }) => [key, listIn(state)]));
      return this.#keys.filter((key) => key.startsWith(type)).map((key) => this.#tellRead(id, key, found.get(key)));
    });
  }

  #tellRead(id: string, list: string, seen: readonly string[] = []): string {
    const mark = this.fresh();
    this.around.tell({ event: 'return', id, mark, deeds: [{ list, seen }] });
    return mark;
  }

  /** Tells the beginning and the end of one try. `make` gives the marks of the runs that answer it. */
  async #told(how: How, id: string, what: string, make: () => Promise<string[]>): Promise<void> {
    const { tell } = this.around;
    const ticket = how === 'nested' || how === 'keyed' ? this.fresh() : id;
    tell({ event: 'call', id, ticket, how, what });
    try {
      tell({ event: 'result', ticket, marks: await make() });
    } catch (error) {
      const [mark, token] = [markIn(error), takenIn(error)];
      if (token) tell({ event: 'refusal', id, token });
      const { name, code = name, message, mayHaveTakenEffect = !token } = error as Error & Partial<Failure>;
      const end = mark ? { marks: [mark] } : { marks: [], failure: { code, message, mayHaveTakenEffect } };
      tell({ event: 'result', ticket, ...end });
      throw error;
    }
  }
}
