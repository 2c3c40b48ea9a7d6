/** One run of a generated method inside the real library, with real promises. */
import { read } from '../../../actors/index.js';
import { CallFailed, type ObjectContext, type Objects } from '../../../actors/objects/index.js';
import type { Case } from './case.js';
import { type Atom, type Call, type Code, isOdd, type Method } from './code.js';
import { type Entry, sumOf } from './effects.js';
import { titleOf } from './printing.js';

/** Longer than an inner call takes, so that a lag changes the order of answers. */
export const lagMillis = 12;

/** The objects that a method can call. */
export interface Targets {
  readonly cells: Objects<
    Entry[],
    Record<'get' | 'add' | 'take', (ctx: never, call: Call, by: string) => Promise<number>>
  >;
  readonly stocks: Objects<number, { move: (ctx: never, by: number) => undefined }>;
  readonly desks: Objects<Entry[], { run: (ctx: never) => Promise<string> }>;
}

/** The process in which a method runs. `tell` adds to a case's story, and returns false if the process is dead. */
export interface Process {
  readonly tell: (it: Case, text: string) => boolean;
  readonly sleep: (millis: number) => Promise<void>;
}

/** The text of an error in an answer. */
export function textOf(error: unknown): string {
  return error instanceof CallFailed ? error.code : (error as Error).message;
}

/** A run. */
export class Execution {
  #hasReturned = false;

  constructor(
    private readonly ctx: ObjectContext<Entry[]>,
    private readonly it: Case,
    private readonly method: Method,
    private readonly targets: Targets,
    private readonly process: Process,
  ) {}

  async run(): Promise<string> {
    const { name, body, commits } = this.method;
    this.#tell('begins');
    try {
      const text = await this.#evaluate(body, '');
      if (commits) this.ctx.state.push({ by: name, action: 'commit', text });
      this.#hasReturned = true;
      this.#tell(`returns '${text}'`);
      return text;
    } catch (error) {
      this.#tell(`throws ${textOf(error)}`);
      throw error;
    }
  }

  #tell(text: string): boolean {
    return this.process.tell(this.it, `${this.method.name} ${text}`);
  }

  /** `place` is the way from the body to this code. It gives each step its own name, as the manual asks. */
  async #evaluate(code: Code, place: string): Promise<string> {
    if (!('first' in code)) return this.#await(code, place);
    const first = this.#evaluate(code.first, `${place}a`);
    const evaluate = (next: Code, way = 'b'): Promise<string> => this.#evaluate(next, place + way);
    switch (code.op) {
      case 'sequence':
        return `${await first} ${await evaluate(code.second)}`;
      case 'all':
        return (await Promise.all([first, evaluate(code.second)])).join(' ');
      case 'race':
        return Promise.race([first, evaluate(code.second)]);
      case 'if':
        return first.then(
          async (got) => `${got} ${await (isOdd(got) ? evaluate(code.odd) : evaluate(code.even, 'c'))}`,
        );
      case 'retry':
        return first.catch(() => evaluate(code.first));
      case 'try':
        return first.catch(async (error: unknown) => {
          const handled = await evaluate(code.handler);
          if (code.end === 'return') return `${textOf(error)} ${handled}`;
          throw code.end === 'afresh' ? this.ctx.afresh(error) : error;
        });
    }
  }

  async #await(code: Atom | Method, place: string): Promise<string> {
    const title = titleOf(code);
    // what a branch calls after the return is outside the run, and has no promise to check
    if (this.#hasReturned || !this.#tell(`calls ${title}`)) return new Promise(() => undefined);
    try {
      const text = String((await this.#perform(code, place)) ?? 'ok');
      this.#tell(`gets ${text} from ${title}`);
      return text;
    } catch (error) {
      this.#tell(`gets ${String(error)} from ${title}`);
      // so the order's caller can tell a desk's conflict from the order's own
      throw code.op === 'method' && textOf(error) === 'conflict' ? new Error('conflict') : error;
    }
  }

  async #perform(code: Atom | Method, place: string): Promise<string | number | void> {
    const { it, targets } = this;
    switch (code.op) {
      case 'method':
        return targets.desks.of(it.keyOf(code.name)).run();
      case 'call':
        return this.#call(code);
      case 'move':
        if (code.what === 'stock') return targets.stocks.of(it.keyOf('stock')).move(code.by);
        return this.#step(`${code.by < 0 ? 'hold' : 'release'} at ${place}`, (id) => void it.credits.set(id, code.by));
      case 'charge':
        return this.#step(`charge at ${place}`, (id) => {
          if (it.charges.has(id)) return;
          if (code.fails.includes(it.nextTurn(code))) throw new Error('down');
          it.charges.set(id, { by: this.method.name, action: 'charge', text: '' });
          it.hasEffect = true;
        });
      case 'toss': {
        const toss = () => Number(code.heads.includes(it.nextTurn(code)));
        return code.isStep ? this.#step(`toss at ${place}`, toss) : toss();
      }
      case 'fetch':
        if (code.fails.includes(it.nextTurn(code))) throw new Error('down');
        return;
      case 'sleep':
        return this.process.sleep(code.lags.includes(it.nextTurn(code)) ? lagMillis : 1);
    }
  }

  async #call(call: Call): Promise<number> {
    const cell = this.targets.cells.of(this.it.keyOf(call.cell));
    if (call.method === 'read') return read(cell, sumOf);
    const sum = await cell[call.method](call, this.method.name);
    if (call.method !== 'get') this.it.hasEffect = true;
    return sum;
  }

  /** The service acts at once, and its answer takes a while. */
  #step<T>(name: string, act: (id: string) => T): Promise<T> {
    const action = async (id: string): Promise<T> => {
      if (!this.#tell(`runs the step '${name}' as ${id}`)) return new Promise(() => undefined);
      const result = act(id);
      await this.process.sleep(2);
      return result;
    };
    return this.ctx.step(name, action);
  }
}
