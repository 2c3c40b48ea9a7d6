/**
 * A client outside the domain that gives the metronomes their orders, mostly with idempotency keys (rule B7). Unlike the
 * payers it closes its calls, as a gateway's client does, and may find the room for receipts full.
 */
import { callAs, CallFailed } from '../../../actors/objects/index.js';
import { chance, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import { type Order, planned, type Score } from '../ticking/metronome.js';
import type { Metronomes } from './metronomes.js';
import { repeatMillis } from './payers.js';

/** How a try has ended. A number is the method's answer. */
type End = number | 'thrown' | 'unknown' | 'busy' | 'conflict';

interface Call {
  readonly key: string;
  readonly order: Order;
  readonly since: number;
  readonly serial: string;
  /** If this is not the serial, the receipt must outlast the closing. */
  readonly idempotencyKey: string;
  /** One for each try. */
  readonly ends: End[];
  isClosed: boolean;
}

/** What the client sees of the domain. */
interface Reach {
  readonly domain: { readonly now: number };
  readonly able: readonly { readonly metronomes?: Metronomes }[];
  note(what: string, detail: string): void;
}

const client = 'c'.repeat(28);

/** See the head of this file. */
export class Patron {
  readonly #calls: Call[] = [];
  readonly #faults: string[] = [];

  constructor(
    private readonly world: Reach,
    private readonly random: SimulationRandom,
  ) {}

  /** Gives an order. By chance a duplicate of an earlier one arrives too. */
  give(key: string, order: Order): void {
    const { random, world } = this;
    // these go on while the room is full
    if (chance(random, 0.3)) return void this.#anyRef(key).obey(order).catch(endOf);
    const number = this.#calls.length;
    const oldest = this.#calls.findIndex(({ isClosed }) => !isClosed);
    const serial = `serial:${client}:${number}:${oldest < 0 ? 0 : number - oldest}`;
    const idempotencyKey = chance(random, 0.3) ? order.id : serial;
    const call: Call = { key, order, serial, idempotencyKey, since: world.domain.now, ends: [], isClosed: false };
    this.#calls.push(call);
    void this.#insist(call);
    if (chance(random, 0.6)) void this.#try(pick(random, this.#calls.slice(-pick(random, [1, 4, 1000]))));
  }

  /** Repeats each call that is still remembered. */
  repeatAll(): void {
    for (const call of this.#calls) void this.#try(call);
  }

  /** What is wrong with the calls of a key, by its last state. */
  *faultsAt(key: string, { notes }: Score): Iterable<string> {
    yield* this.#faults.splice(0);
    for (const { order, ends } of this.#calls.filter((call) => call.key === key)) {
      const places = notes.flatMap((id, place) => (id === `${order.id}/0` ? place : []));
      const answers = ends.filter((end) => typeof end === 'number');
      const story = `${order.id} has committed at [${places.join(' ')}], and was told [${ends.join(' ')}]`;
      if (places.length > 1) yield `ONCE: ${story}`;
      else if (answers.some((answer) => answer !== places[0])) yield `ANSWER: ${story}`;
      else if (places.length > answers.length && !ends.includes('unknown')) yield `REFUSED: ${story}`;
    }
  }

  async #insist(call: Call): Promise<void> {
    for (let left = 3; left > 0; left--) if ((await this.#try(call)) !== 'unknown') break;
    call.isClosed = true;
  }

  async #try(call: Call): Promise<End | undefined> {
    const { key, order, serial, idempotencyKey, ends, since } = call;
    const { able, domain } = this.world;
    if (able.length === 0 || domain.now > since + repeatMillis) return undefined;
    const caller = { serial, idempotencyKey, fingerprint: order.id, isRepetition: ends.length > 0 };
    const wasAnswered = ends.some((end) => typeof end === 'number');
    const place = ends.push('unknown') - 1;
    const end = await callAs(this.#anyRef(key), caller).obey(order).catch(endOf);
    ends[place] = end;
    this.world.note(`orders: ${typeof end === 'number' ? 'answered' : end}`, order.id);
    const hasReceipt = wasAnswered && (idempotencyKey !== serial || !call.isClosed);
    if (end === 'conflict' ? hasReceipt || !call.isClosed : end === 'busy' && hasReceipt)
      this.#faults.push(`ANSWER: a try of ${order.id} is refused as ${end}, among [${ends.join(' ')}]`);
    return end;
  }

  #anyRef(key: string) {
    return pick(this.random, this.world.able).metronomes!.of(key);
  }
}

function endOf(error: Error): End {
  if (error.message === planned) return 'thrown';
  if (!(error instanceof CallFailed) || error.mayHaveTakenEffect) return 'unknown';
  return error.code === 'busy' || error.code === 'conflict' ? error.code : 'unknown';
}
