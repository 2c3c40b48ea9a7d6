/** Gives orders to the metronomes of a run, hears their notes, and knows which of those a fault has met. */
import { type Ref, spawnStateless } from 'nact';
import { environment, type ReplicatedContext } from '../../../actors/index.js';
import type { TestDomain } from '../../../actors/testkit/index.js';
import { createRandom, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import type { Excused } from '../excusing/tally.js';
import { emptyScore, type Means, type Note, obey, type Order, type Score } from './metronome.js';
import { type Calm, type Fate, faultsInNotes, faultsInTicks, type Outcome } from './oracle.js';

/** Without faults a note arrives within so many milliseconds, even from the slowest disks. */
const arrivalMillis = 2000;
const verbs = ['start', 'start', 'start', 'tell', 'tell', 'tell', 'throw', 'cancel'] as const;
const lifetimes = [1000, 6000, 12_000];

/** Only these seeds have metronomes. So the others still find what needs an idle group. */
export const hasMetronomes = (seed: number): boolean => seed % 3 === 0;

/** What the conductor needs of a simulator. */
interface Hall {
  readonly domain: Pick<TestDomain<unknown>, 'nodes' | 'now' | 'advance'>;
  readonly counts: Map<string, number>;
  readonly excused: Excused[];
  /** Gives some metronome an order of {@link Conductor.draw}. */
  conduct(): void;
}

/** The node of a plain actor, in the incarnation that an order has named. */
interface Receiver {
  readonly id: string;
  readonly system: Ref<unknown>;
}

/** A note that may still be under way. The `sender` has multicast its cause. */
interface Flight {
  readonly fate: Fate;
  readonly sender: string;
  readonly at: number;
}

/** See the head of this file. */
export class Conductor {
  /** For all choices about metronomes. */
  readonly random: SimulationRandom;
  readonly #listeners = new Map<string, Ref<Note>>();
  readonly #orders = new Map<string, Pick<Fate, 'receiver' | 'isOrdered'> & { readonly source: string }>();
  /** By metronome and note. */
  readonly #fates = new Map<string, Map<string, Fate>>();
  /** Each replica repeats a run, and so does a replay. */
  readonly #runs = new Set<string>();
  #flights: Flight[] = [];
  /** The incarnations that faults have met since the last calm, and those from which a replica has ever left. */
  readonly #struck = new Set<string>();
  readonly #leavers = new Set<string>();
  /** Those of them that have begun to leave since the last calm. The end of any other one is a fault. */
  readonly #leaving = new Set<string>();
  readonly #calms: Calm[] = [];
  readonly #faults: string[] = [];
  #arrivals = 0;

  constructor(
    seed: number,
    private readonly hall: Hall,
  ) {
    this.random = createRandom(~seed);
  }

  /** A new order for the metronome `source`. See {@link Fate.isOrdered}. */
  draw(source: string, { id: receiver, system }: Receiver, isOrdered = false): Order {
    const { random } = this;
    const id = `o${this.#orders.size}`;
    this.#orders.set(id, { source, receiver, isOrdered });
    const listen = () => spawnStateless(system, (note: Note) => this.#hear(note, receiver), `listener-${id}`);
    return {
      id,
      verb: pick(random, verbs),
      to: this.#listeners.getOrInsertComputed(receiver, listen),
      delay: pick(random, [0, 5, 400]),
      every: pick(random, [300, 700, 1100]),
      lasts: pick(random, lifetimes),
    };
  }

  /** Runs a metronome's function. `sender` is the node that multicasts the cause or the commit. */
  run(score: Score | undefined, order: Order, sender: string, means: Means): Score {
    const next = obey(score, order, means);
    const id = next.notes.at(-1)!;
    const { source, ...route } = this.#orders.get(order.id)!;
    const fresh = (): Fate => ({ ...route, madeAt: means.time, isStruck: false, isHurried: false, arrivals: [] });
    const fate = this.#fatesOf(source).getOrInsertComputed(id, fresh);
    const run = `${id} ${sender} ${means.time}`;
    if (!this.#runs.has(run)) this.#flights.push({ fate, sender, at: this.hall.domain.now });
    this.#runs.add(run);
    return next;
  }

  /** The same in a replicated or keyed actor, whose message has the order as a field. */
  runActor<Message extends { readonly order?: Order }>(
    score: Score | undefined,
    message: Message,
    ctx: ReplicatedContext<Message>,
  ): Score {
    return this.run(score, message.order!, ctx.from.id, {
      time: ctx.time,
      send: (to, note) => ctx.send(to, note),
      after: (millis, order, options) => ctx.after(millis, { ...message, order }, options),
      cancel: (name) => ctx.cancel(name),
    });
  }

  /** Says that a fault meets these nodes. One that ends or is excluded needs no such word, unless it leaves. */
  strike(nodes: readonly string[]): void {
    for (const { name, id } of this.hall.domain.nodes) if (nodes.includes(name)) this.#struck.add(id);
  }

  /** Says that a node or its replicas begin to leave. That alone loses none of the notes that it sends. */
  noteLeave(node: string): void {
    for (const { id } of this.hall.domain.nodes.filter(({ name }) => name === node)) {
      this.#leavers.add(id);
      this.#leaving.add(id);
    }
  }

  /** Lets some seconds pass in a repaired domain. Ticks must be on time then, and no later fault excuses earlier notes. */
  async calm(): Promise<void> {
    const { domain } = this.hall;
    await domain.advance(arrivalMillis);
    this.#land();
    this.#struck.clear();
    this.#leaving.clear();
    const from = this.#clock();
    await domain.advance(1200);
    for (let left = 3; left > 0; left--) this.hall.conduct();
    await domain.advance(arrivalMillis + 100);
    this.#land();
    this.#calms.push([from, this.#clock()]);
  }

  /** Call it after the last calm. Waits until each series must have cancelled itself. */
  async finish(): Promise<void> {
    const from = this.#clock();
    await this.hall.domain.advance(Math.max(...lifetimes) + 2 * arrivalMillis);
    this.#calms.push([from, this.#clock()]);
  }

  /** What is wrong with a metronome at the end. Here `lostAt` is a time of the simulation. */
  faultsOf(source: string, score: Score = emptyScore(), { isDurable, lostAt }: Omit<Outcome, 'score'>): string[] {
    const { domain, excused } = this.hall;
    this.#land();
    const outcome = { score, isDurable, lostAt: lostAt + this.#clock() - domain.now + 1 };
    const fates = this.#fatesOf(source);
    this.#count('ticks of repeating timers', score.series.flatMap(({ ticks }) => ticks).length);
    for (const { isStruck } of fates.values()) this.#count(`sends to plain actors${isStruck ? ' in a fault' : ''}`, 1);
    return [
      ...this.#faults.splice(0).map((fault) => `TELL: ${fault}`),
      ...[...faultsInTicks(outcome, this.#calms)].map((fault) => `EVERY: at ${source}, ${fault}`),
      ...[...faultsInNotes(outcome, fates, excused)].map((fault) => `TELL: from ${source}, ${fault}`),
    ];
  }

  /** Marks the notes that faults have met, and ends the flights that have had their time. */
  #land(): void {
    const { nodes, now } = this.hall.domain;
    const isGone = (node: string): boolean => !nodes.some(({ id }) => id === node);
    for (const { fate, sender } of this.#flights) {
      const ends = [sender, fate.receiver];
      const hasEnded = isGone(fate.receiver) || (isGone(sender) && !this.#leaving.has(sender));
      fate.isStruck ||= hasEnded || ends.some((id) => this.#struck.has(id));
      fate.isHurried ||= ends.some((id) => this.#leavers.has(id));
      fate.isOrdered &&= !this.#leavers.has(fate.receiver);
    }
    this.#flights = this.#flights.filter(({ at }) => at > now - arrivalMillis);
  }

  #hear({ id, isVoid }: Note, hearer: string): void {
    const { source, receiver } = this.#orders.get(id.split('/')[0]!)!;
    if (isVoid) this.#faults.push(`${id} comes from a call that threw`);
    else if (hearer !== receiver) this.#faults.push(`${id} is for ${receiver}, and has come to ${hearer}`);
    else
      this.#fatesOf(source)
        .get(id)!
        .arrivals.push(++this.#arrivals);
  }

  #fatesOf(source: string): Map<string, Fate> {
    return this.#fates.getOrInsertComputed(source, () => new Map<string, Fate>());
  }

  #clock(): number {
    return environment(this.hall.domain.nodes[0]!.system).now();
  }

  #count(what: string, amount: number): void {
    this.hall.counts.set(what, (this.hall.counts.get(what) ?? 0) + amount);
  }
}
