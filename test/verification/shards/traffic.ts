/** The calls of one run. Each outcome goes to the oracle at once. */
import { dispatch } from 'nact';
import { ask, multicast, read } from '../../../actors/index.js';
import { chance, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import type { Excused } from '../excusing/tally.js';
import { type Keyed, lastingKeys, type Message } from './actor.js';
import { KeyOracle } from './oracle.js';
import type { Plan } from './plan.js';

/** One process's calls. */
export interface Caller {
  /** No other process has the same. */
  readonly id: string;
  /** Undefined while the process has left the actors. */
  keyed: Keyed | undefined;
  /** True while faults may strike it. The calls of other processes never fail. */
  isExcused: boolean;
}

/** A call, while it is open. */
export interface Call {
  readonly caller: Caller;
  readonly keyed: Keyed;
  readonly key: string;
  readonly id: string;
  /** When it began. */
  readonly at: number;
  readonly oracle: KeyOracle;
  /** The calls to the key that were confirmed when this one began. */
  readonly before: readonly string[];
}

const timeout = 30_000;

/** Makes calls, and judges their outcomes. */
export class Traffic {
  readonly faults: string[] = [];
  readonly open = new Set<Call>();
  readonly excused: Excused[] = [];
  /** The keys whose removal was confirmed. */
  readonly removed: string[] = [];
  readonly #oracles = new Map<number, Map<string, KeyOracle>>();
  #dispatched: Call[] = [];
  #calls = 0;

  constructor(
    private readonly plan: Plan,
    private readonly random: SimulationRandom,
    private readonly world: {
      count(what: string): void;
      readonly domain: { readonly now: number };
      readonly outages: { excuseOf(call: Call, error?: Error): string | undefined };
    },
  ) {}

  oracleOf(shard: number, key: string): KeyOracle {
    const oracles = this.#oracles.get(shard) ?? new Map<string, KeyOracle>();
    this.#oracles.set(shard, oracles.set(key, oracles.get(key) ?? new KeyOracle()));
    return oracles.get(key)!;
  }

  /** Excuses the loss of what a shard has confirmed so far, except for the messages that are `kept`. */
  forgive(shard: number, name: string, kept: ReadonlySet<string> = new Set()): void {
    const oracles = this.#oracles.get(shard);
    for (const [key, oracle] of oracles ?? []) {
      const covers = oracle.owed.filter((id) => !kept.has(id)).map((id) => `${id} of ${key}`);
      if (covers.length > 0) this.excused.push({ name, covers });
      oracles?.set(key, oracle.keeping(kept));
    }
  }

  /** Call this when no call is open. A dispatch must have arrived unless it may have failed. */
  settleDispatches(): void {
    for (const call of this.#dispatched)
      if (!call.caller.isExcused || !this.world.outages.excuseOf(call)) call.oracle.confirmed.push(call.id);
    this.#dispatched = [];
  }

  /** Makes a few calls to one key. */
  call(caller: Caller, keyed: Keyed): void {
    const { random } = this;
    if (chance(random, 0.06)) {
      const key = `brief${++this.#calls}`;
      return this.#run(this.#begin(caller, keyed, key), 'remove', (call) => this.#remove(call));
    }
    const key = pick(random, lastingKeys(this.plan));
    // a read has to see these, if they ever succeed
    const earlier: Promise<string | undefined>[] = [];
    for (let left = integer(random, 1, 3); left > 0; left--) {
      const call = this.#begin(caller, keyed, key);
      const kind = pick(random, ['dispatch', 'multicast', 'ask', 'ask', 'read', 'leased read'] as const);
      this.#run(call, kind, () => {
        if (kind === 'read' || kind === 'leased read') return this.#read(call, kind !== 'read', [...earlier]);
        const written = this.#write(call, kind);
        if (kind !== 'dispatch')
          earlier.push(
            written.then(
              () => call.id,
              () => undefined,
            ),
          );
        return written;
      });
    }
  }

  #begin(caller: Caller, keyed: Keyed, key: string): Call {
    const oracle = this.oracleOf(keyed.shardOf(key), key);
    const at = this.world.domain.now;
    return { caller, keyed, key, oracle, at, id: `${caller.id}:${++this.#calls}`, before: [...oracle.confirmed] };
  }

  #run(call: Call, kind: string, make: (call: Call) => Promise<string | undefined>): void {
    const { caller, keyed, key, id, oracle } = call;
    const shard = keyed.shardOf(key);
    const end = (outcome: string, fault: string | undefined): void => {
      this.open.delete(call);
      this.world.count(`call: ${outcome}`);
      if (fault !== undefined) this.faults.push(`${kind} ${id} of ${key} in shard ${shard}: ${fault}`);
    };
    this.open.add(call);
    make(call).then(
      (fault) => end(kind, oracle === this.oracleOf(shard, key) ? fault : undefined),
      (error: Error) => {
        const isBug = error instanceof TypeError || error instanceof RangeError;
        const name = caller.isExcused && !isBug ? this.world.outages.excuseOf(call, error) : undefined;
        if (name) this.excused.push({ name, covers: [`the ${kind} ${id}`] });
        end(`fails with ${error.name}`, name ? undefined : `it fails: ${String(error)}`);
      },
    );
  }

  async #write(call: Call, kind: 'dispatch' | 'multicast' | 'ask'): Promise<string | undefined> {
    const { keyed, key, id, oracle, before } = call;
    const message: Message = { id, hops: pick(this.random, [0, 0, 0, 1, 3]) };
    if (kind === 'dispatch') {
      dispatch(keyed.of(key), message);
      return void this.#dispatched.push(call);
    }
    if (kind === 'multicast') {
      await multicast(keyed.of(key), message).delivered;
      return void oracle.confirmed.push(id);
    }
    const got = await reply(call, message);
    oracle.confirmed.push(id);
    return got.at(-1) === id ? oracle.faultInSafe(got, before) : `the reply is that to ${String(got.at(-1))}`;
  }

  async #read(call: Call, lease: boolean, earlier: Promise<string | undefined>[]): Promise<string | undefined> {
    const { caller, keyed, key, oracle, before } = call;
    const options = lease ? pick(this.random, [{ lease }, { linearizable: true }]) : undefined;
    const [got, wedged] = await read(keyed.of(key), (books, at) => [books.got, at.wedged] as const, options);
    if (wedged && !lease) return oracle.faultIn(got, []);
    const own = (await Promise.all(earlier)).filter((id) => id !== undefined);
    const owed = [...own, ...before.filter((id) => lease || id.startsWith(`${caller.id}:`))];
    // a replica applies a message before it is on all disks, so a power loss may undo what a read has seen
    return oracle.faultIn(got, owed) ?? (this.plan.isDurable && caller.isExcused ? undefined : oracle.forkIn(got));
  }

  async #remove(call: Call): Promise<string | undefined> {
    const [, , again] = await Promise.all([
      reply(call, { id: 'first', hops: 0 }),
      reply(call, { id: 'last', hops: 0, removes: true }),
      reply(call, { id: 'again', hops: 0, removes: true }),
    ]);
    this.removed.push(call.key);
    return again.join() === 'again' ? undefined : `a removed actor goes on with [${again.join(' ')}]`;
  }
}

async function reply({ keyed, key }: Call, message: Message): Promise<readonly string[]> {
  const [first] = await ask(keyed.of(key), message, { replies: 'one', timeout });
  return first?.value ?? [];
}
