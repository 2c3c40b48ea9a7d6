/** The bank's clients, and all that they have ordered and were told. */
import { fileURLToPath } from 'node:url';
import { type Event, type EventProcess, startEventProcess } from '../../harness/event-process.js';
import type { Stage } from '../../harness/stage.js';
import { eventually, patience } from '../../harness/waiting.js';
import type { ClientSetup } from './client.js';
import type { Kind, Order } from './orders.js';

const program = fileURLToPath(new URL('client.js', import.meta.url));

/** How many orders each client has open at most. */
export const lanes = 10;

/** One process for each release. */
export class Clients {
  readonly #all: EventProcess[] = [];
  #running: EventProcess[] = [];
  #kinds: readonly Kind[] = [];

  constructor(
    private readonly stage: Stage,
    private readonly urls: string[],
    private readonly releases: readonly string[],
  ) {}

  get orders(): Order[] {
    return this.#events('ordered').map(({ order }) => order as Order);
  }

  /** The answers, by the order's id. */
  get told(): Map<string, string> {
    return new Map(this.#events('told').map(({ id, told }) => [id as string, String(told)]));
  }

  /** From now on they order these kinds. Starts them if none runs. */
  order(kinds = this.#kinds): void {
    this.#kinds = kinds;
    for (const { child } of this.#running) child.stdin?.write(`${JSON.stringify(kinds)}\n`);
    if (this.#running.length === 0) this.#running = this.releases.map((release) => this.#launch(release));
  }

  /** Waits until each has had further answers. */
  async progress(): Promise<void> {
    await Promise.all(
      this.#running.map(({ name, events }) => {
        const before = events.length;
        const answers = () => events.slice(before).filter(({ event }) => event === 'told').length;
        return eventually(() => answers() >= lanes, `answers for ${name}`);
      }),
    );
  }

  /** Waits for the answers to all orders so far. No client may have died. */
  async catchUp(): Promise<void> {
    const { orders } = this;
    await eventually(() => {
      const { told } = this;
      return orders.every(({ id }) => told.has(id));
    }, 'the answers to earlier orders');
  }

  /** They go on with their open calls, and begin no others. */
  pause(): void {
    for (const { child } of this.#running) child.stdin?.write('[]\n');
  }

  kill(): void {
    for (const { child } of this.#running.splice(0)) child.kill('SIGKILL');
  }

  /** Waits until they have all their answers. */
  async finish(): Promise<void> {
    const ending = this.#running.splice(0);
    for (const { child } of ending) child.stdin?.end();
    for (const each of ending) await each.event(({ event }) => event === 'finished', 'last answer', 0, 2 * patience);
  }

  #launch(release: string): EventProcess {
    const name = `client${this.#all.length}`;
    const setup: ClientSetup = { release, name, lanes, urls: this.urls, kinds: this.#kinds };
    const started = startEventProcess(this.stage, name, process.execPath, [program, JSON.stringify(setup)]);
    this.#all.push(started);
    return started;
  }

  #events(name: string): Event[] {
    return this.#all.flatMap(({ events }) => events.filter(({ event }) => event === name));
  }
}
