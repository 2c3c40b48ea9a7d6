/** The simulated domain of a round. Two nodes only call: `caller`, which a course may kill, and `witness`. */
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { explain, leaveDomain, read } from '../../../actors/index.js';
import { TestDomain } from '../../../actors/testkit/domain.js';
import { askingAt } from '../../actors/groups/admin/asking.js';
import { type Case, caseIdIn } from './case.js';
import { piecesOf } from './code.js';
import { type Course, holdersOf, type Level, levels, type Strike } from './courses.js';
import type { Entry } from './effects.js';
import { type Shop, spawnShop } from './shop.js';

/** Long enough for the test kit to skip idle time. */
const restMillis = 125_000;

/** A leaver finishes short methods itself. Only those that wait so long are taken over. */
const stallMillis = 600;

/** A domain, with its cases. */
export class World {
  readonly domain: TestDomain<Shop>;
  readonly cases = new Map<number, Case>();
  readonly faults: Case['story'] = [];
  /** The node that has last run a method of each level. */
  readonly #coordinators = new Map<Level, string>();
  /** The promises of a killed process still settle, but it does nothing more. */
  readonly #killed = new Set<string>();
  readonly #struck = new Set<string>();
  #lastEvent = 0;
  #stalledUntil = 0;

  constructor(
    seed: number,
    readonly course: Course,
    delay: readonly [number, number],
  ) {
    this.domain = new TestDomain({ seed, network: { delay }, spawn: (system, node) => this.#spawn(system, node) });
  }

  #spawn(system: Ref<never>, node: string): Shop {
    // the log limits its lines of one kind by real time, so this listens before that limit
    const { notes } = hostOf(system);
    const note = notes.note.bind(notes);
    notes.note = (level, kind, message, fields) => {
      this.cases.get(caseIdIn(message))?.warnings.push(message);
      note(level, kind, message, fields);
    };
    return spawnShop(system, {
      node,
      cases: this.cases,
      holds: (level) => holdersOf(this.course, level).includes(node),
      coordinates: (level) => this.#coordinators.set(level, node),
      stall: () => Math.max(0, this.#stalledUntil - this.domain.now),
      tell: (it, text) => this.tell(node, it, text),
    });
  }

  async start(): Promise<void> {
    const holders = new Set(levels.flatMap((level) => holdersOf(this.course, level)));
    for (const node of ['witness', 'caller', ...holders]) await this.domain.join(node);
    await this.domain.expectConverged();
  }

  /** Adds to the story of a case. Returns false if the node is dead. */
  tell(node: string, it: Case, text: string): boolean {
    if (this.#killed.has(node)) return false;
    this.#lastEvent = this.domain.now;
    it.story.push({ time: this.domain.now, text: `${node}: ${text}` });
    return true;
  }

  /** The order of a case, as a node sees it. */
  orderAt(node: string, it: Case): ReturnType<Shop['orders']['of']> {
    return this.domain.node(node).actors.orders.of(it.keyOf('order'));
  }

  isAlive(node: string): boolean {
    return !this.#killed.has(node);
  }

  /** True once a node that was not struck runs the methods of this level. */
  isTakenOver(level: Level): boolean {
    return !this.#struck.has(this.#coordinators.get(level) ?? '');
  }

  kill(node: string): void {
    this.#note(`${node} crashes`);
    this.#killed.add(node);
    this.domain.crash(node);
  }

  async strike({ level, how }: Strike): Promise<void> {
    const holders = holdersOf(this.course, level).filter((each) => !this.#struck.has(each));
    const node = holders.find((each) => each === this.#coordinators.get(level)) ?? holders[0]!;
    this.#struck.add(node);
    if (how === 'crash') return this.kill(node);
    if (how === 'leave') {
      this.#note(`${node} begins to leave, and cells and services stall`);
      this.#stalledUntil = this.domain.now + stallMillis;
      return void leaveDomain(this.domain.node(node).system, { grace: stallMillis / 6 });
    }
    this.#note(`the other holders cease to hear ${node}`);
    this.domain.partition(holders.filter((each) => each !== node));
    await this.domain.advance(20);
    this.kill(node);
    await this.domain.advance(5);
    this.domain.heal();
  }

  #note(text: string): void {
    this.faults.push({ time: this.domain.now, text: `== ${text}` });
  }

  /** Waits until no method has moved for longer than any can wait. */
  async rest(): Promise<void> {
    const { domain } = this;
    const deadline = domain.now + 5 * restMillis;
    do {
      if (domain.now > deadline) throw new Error('the methods never come to rest');
      await domain.advance(restMillis);
    } while (domain.now - this.#lastEvent < restMillis / 2);
  }

  /** Gives each case its effects and its row of the operator's list. */
  async collect(): Promise<void> {
    const { domain, cases } = this;
    await domain.until(Promise.all([...cases.values()].map((it) => this.#readEffects(it))));
    const { orders } = domain.node('witness').actors;
    await this.#readFailures(explain(orders.of('any')).group);
  }

  async #readEffects(it: Case): Promise<void> {
    const { cells, desks, stocks } = this.domain.node('witness').actors;
    const copy = (entries: readonly Entry[]) => [...entries];
    const lists: Record<string, Entry[]> = { service: [...it.charges.values()] };
    let stock: number | undefined;
    lists['order'] = await read(this.orderAt('witness', it), copy);
    for (const code of piecesOf(it.subject.program.method.body)) {
      if (code.op === 'call') lists[code.cell] ??= await read(cells.of(it.keyOf(code.cell)), copy);
      if (code.op === 'method') lists[code.name] ??= await read(desks.of(it.keyOf(code.name)), copy);
      if (code.op === 'move') stock ??= await read(stocks.of(it.keyOf('stock')), (amount) => amount);
    }
    it.effects = { lists, stock: stock ?? 0, credit: [...it.credits.values()].reduce((sum, by) => sum + by, 0) };
  }

  async #readFailures(group: string): Promise<void> {
    for (let offset = 0; ;) {
      const { rows, count, dropped } = await askingAt(this.domain, 'witness')(group, 'failed.list', { offset });
      if (dropped > 0) throw new Error(`the round is too large: the failed list has dropped ${dropped} rows`);
      for (const { message, why } of rows) this.cases.get(caseIdIn(Buffer.from(message).toString()))!.failure = why;
      offset += rows.length;
      if (offset >= count) return;
    }
  }
}
