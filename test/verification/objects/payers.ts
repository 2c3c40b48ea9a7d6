/** Clients outside the domain. They outlive its processes, and repeat each payment at any of them. */
import { chance, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import { type Payment, tillKeys, tryPayment } from './payment.js';
import type { Workload } from './workload.js';

/** Tries begin for so many milliseconds. The default of `rememberFor` leaves time for the last one to arrive. */
export const repeatMillis = 200_000;
/** A client repeats a failed try at once, so many times in a row. */
const retriesMax = 3;

/** The payments that share one idempotency key. */
const namesakes = (['list', 'desk', 'relay'] as const).flatMap((at) =>
  tillKeys.flatMap((key) => [undefined, 'ann', 'bob'].map((user) => ({ at, key, user }))),
);

/** What clients see of the domain: its time, and the processes that take calls. */
interface Reach {
  readonly domain: { readonly now: number };
  readonly able: readonly Workload[];
}

interface Bill extends Payment {
  readonly since: number;
  /** The tries that are open, or whose outcome is unknown. */
  doubtful: number;
}

/** See the head of this file. */
export class Payers {
  readonly #bills: Bill[] = [];
  #unused: typeof namesakes = [];

  constructor(
    private readonly world: Reach,
    private readonly random: SimulationRandom,
  ) {}

  /** By chance begins a payment, at times at two processes at once, and repeats an earlier one. */
  step(): void {
    const { random } = this;
    if (chance(random, 0.25)) {
      const bill = this.#draw();
      this.#try(bill, 1);
      if (chance(random, 0.3)) this.#try(bill, chance(random, 0.2) ? 2 : 1);
    }
    if (this.#bills.length > 0 && chance(random, 0.5))
      this.#try(pick(random, this.#bills.slice(-pick(random, [1, 4, 1000]))), chance(random, 0.2) ? 2 : 1);
  }

  /** Repeats each payment that is still remembered. */
  repeatAll(): void {
    for (const bill of this.#bills) this.#try(bill, 1);
  }

  #draw(): Bill {
    const count = this.#bills.length;
    const target = pick(this.random, this.#unused.length > 0 ? this.#unused : (this.#unused = namesakes));
    this.#unused = this.#unused.filter((each) => each !== target);
    const idempotencyKey = `order ${Math.floor(count / namesakes.length)}`;
    const bill = { ...target, id: `pay${count}`, idempotencyKey, since: this.world.domain.now, doubtful: 0 };
    this.#bills.push(bill);
    return bill;
  }

  #try(bill: Bill, amount: number, retries = retriesMax): void {
    const { able, domain } = this.world;
    if (able.length === 0 || domain.now > bill.since + repeatMillis) return;
    const isRepetition = bill.doubtful++ > 0;
    void tryPayment(pick(this.random, able), bill, amount, isRepetition).then(({ end, code }) => {
      if (end !== 'unknown') bill.doubtful -= 1;
      const isPassing = end === 'unknown' || (end === 'refused' && code !== 'conflict');
      if (isPassing && retries > 0) this.#try(bill, amount, retries - 1);
    });
  }
}
