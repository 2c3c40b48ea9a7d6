/** Orders through three replicated actors in three processes (`orders-node.ts`), which are killed again and again. */
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ExecutionContext } from 'ava';
import { runCli } from '../../harness/commands.js';
import { startEventProcess, type Event, type EventProcess } from '../../harness/event-process.js';
import { freePort } from '../../harness/ports.js';
import { root, type Stage } from '../../harness/stage.js';
import { eventually, freshDomain, monotonic, patience } from '../../harness/waiting.js';
import { phrases } from '../../harness/phrases.js';
import type { Setup } from './orders-node.js';

/**
 * Whom a round kills: the process that has run longest, the newest one, or all three. 'all twice' kills them again as
 * soon as one is back, while overdue timers fire and sends are repeated.
 */
export type Victim = 'oldest' | 'newest' | 'all' | 'all twice';

/** A run. */
export interface Course extends Pick<Setup, 'expiry' | 'snapshotEvery'> {
  /** Callers get at least so many orders confirmed. */
  readonly orders: number;
  readonly kills: readonly Victim[];
  readonly isDurable: boolean;
  /** Sets the processes up as three machines: TCP, voters, and a directory for each. */
  readonly isApart?: boolean;
  /** Lets the processes write traces, and checks them. */
  readonly isTraced?: boolean;
}

/** The state of an actor, as a process tells it. */
interface ToldBook {
  readonly steps: readonly (readonly [string, string])[];
  readonly faults: readonly string[];
}

const names = ['a', 'b', 'c'];
const program = path.join(root, 'dist/test/system/processes/orders-node.js');

/** The steps of a right order at orders, stock and payment. A payment after the expiry goes back. */
const outcomes = new Map([
  ['op rp c', 'paid'],
  ['oe re c', 'expired'],
  ['oe rep cb', 'refunded'],
]);

class Shop {
  /** The oldest first. */
  running: EventProcess[] = [];
  readonly all: EventProcess[] = [];
  readonly #domain = freshDomain();
  readonly #key = randomBytes(32).toString('hex');

  constructor(
    private readonly stage: Stage,
    private readonly course: Course,
    private readonly seeds: string[] | undefined,
  ) {}

  /** Starts processes, and waits until they have the three states, or until the first has. */
  async start(starting: readonly string[], awaited: 'all' | 'first' = 'all'): Promise<void> {
    const started = starting.map((name) => this.#launch(name));
    const ready = started.map((each) => each.event(({ event }) => event === 'ready', 'states', 0, 2 * patience));
    await (awaited === 'all' ? Promise.all(ready) : Promise.race(ready));
  }

  #launch(name: string): EventProcess {
    const { stage, seeds } = this;
    const { isDurable, isTraced, expiry, snapshotEvery } = this.course;
    const label = `${name}${this.all.length}`;
    const options: Setup['options'] = {
      domain: this.#domain,
      name,
      ...(seeds && { key: this.#key, quorum: 'majority', voters: names.length }),
      ...(isDurable && { directory: path.join(stage.folder, seeds ? `data-${name}` : 'data') }),
      ...(isTraced && { trace: path.join(stage.folder, `${label}.jsonl`) }),
    };
    const network = seeds && { seeds, listen: seeds[names.indexOf(name)] ?? '' };
    const setup: Setup = { label, options, network, expiry, snapshotEvery };
    const started = startEventProcess(stage, name, process.execPath, [program, JSON.stringify(setup)]);
    this.running.push(started);
    this.all.push(started);
    return started;
  }

  /** Returns the names of the processes that it has killed. */
  async kill(victim: Victim): Promise<string[]> {
    const killed = victim.startsWith('all')
      ? this.running.splice(0)
      : this.running.splice(victim === 'oldest' ? 0 : -1, 1);
    for (const { child } of killed) child.kill('SIGKILL');
    await Promise.all(killed.map(({ exited }) => exited));
    return killed.map(({ name }) => name);
  }

  told(kind: string): Event[] {
    return this.all.flatMap(({ events }) => events.filter(({ event }) => event === kind));
  }

  get confirmedCount(): number {
    return this.told('confirmed').reduce((sum, { ids }) => sum + (ids as string[]).length, 0);
  }

  /** Lets the processes place the orders that `upTo` lacks, and returns as soon as `until` are confirmed. */
  async place(upTo: number, until: number): Promise<void> {
    const share = Math.ceil(Math.max(0, upTo - this.confirmedCount) / this.running.length);
    for (const { child } of this.running) child.stdin?.write(`place ${share}\n`);
    const what = () => `${until} confirmed orders, not ${this.confirmedCount}`;
    await eventually(() => this.confirmedCount >= until, what, 2 * patience);
  }

  ask(command: 'progress' | 'books'): Promise<Omit<Event, 'at'>[]> {
    return Promise.all(
      this.running.map(async (each) => {
        each.child.stdin?.write(`${command}\n`);
        const { at, ...answer } = await each.event(({ event }) => event === command, command, each.events.length);
        return answer;
      }),
    );
  }

  /** Waits until no actor has a timer or an unconfirmed send. */
  async settle(): Promise<void> {
    let last: Omit<Event, 'at'>[] = [];
    const isQuiet = async (): Promise<boolean> => {
      const before = last;
      last = await this.ask('progress');
      const isIdle = last.every(({ pending, underway }) => (pending as unknown[]).length === 0 && underway === 0);
      return isIdle && isDeepStrictEqual(before, last);
    };
    await eventually(isQuiet, () => `rest; ${JSON.stringify(last)}`, 2 * patience);
  }
}

/** Runs the course, and checks the actors' own states against what the callers were told. Logs the figures. */
export async function runOrders(t: ExecutionContext, stage: Stage, course: Course): Promise<void> {
  const { orders, kills, isApart } = course;
  const from = monotonic();
  const seeds = isApart ? await Promise.all(names.map(async () => `127.0.0.1:${await freePort()}`)) : undefined;
  const shop = new Shop(stage, course, seeds);
  await shop.start(names);
  const perRound = orders / kills.length;
  for (const [round, victim] of kills.entries()) {
    // each kill comes at another point of its round
    await shop.place((round + 1) * perRound, (round + 0.3 + 0.1 * (round % 6)) * perRound);
    if (victim === 'all twice') await shop.start(await shop.kill(victim), 'first');
    await shop.start(await shop.kill(victim));
  }
  await shop.place(orders, orders);
  await shop.settle();
  const [books = [], ...others] = (await shop.ask('books')).map((answer) => answer['books'] as ToldBook[]);
  await shop.kill('all');

  for (const other of others) t.true(isDeepStrictEqual(other, books), 'the replicas are equal');
  t.deepEqual(books.flatMap(({ faults }) => faults).slice(0, 10), []);
  const steps = books.map((book) => new Map(book.steps));
  const confirmed = shop.told('confirmed').flatMap(({ ids }) => ids as string[]);
  const counts: Record<string, number> = { paid: 0, expired: 0, refunded: 0 };
  const wrong: string[] = [];
  for (const id of new Set([...confirmed, ...steps.flatMap((map) => [...map.keys()])])) {
    const history = steps.map((map) => map.get(id) ?? '-').join(' ');
    const outcome = outcomes.get(history);
    if (outcome && (outcome === 'expired') === id.endsWith('0')) counts[outcome] = (counts[outcome] ?? 0) + 1;
    else wrong.push(`${id}: ${history}`);
  }
  const seconds = Math.round((monotonic() - from) / 1000);
  const figures = { confirmed: confirmed.length, failed: shop.told('failed').length, ...counts, wrong: wrong.length };
  t.log(
    `${JSON.stringify(figures)} with ${kills.length} kills of ${shop.all.length - names.length} processes in ${seconds} s`,
  );
  t.deepEqual(wrong.slice(0, 10), []);
  t.true(confirmed.length >= orders);
  const alarms = shop.all.flatMap(({ log }) =>
    log.filter((line) => phrases('leads to another state', 'threw', 'differ').test(line)),
  );
  t.deepEqual(alarms.slice(0, 10), []);
  if (!course.isTraced) return;
  const { code, stdout } = await runCli('check', '--expect', 'SEND,TIMER', ...stage.traces());
  t.is(code, 0, stdout);
}
