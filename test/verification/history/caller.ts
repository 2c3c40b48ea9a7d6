/** The program of each process. It calls a map, a lock and two replicated actors, and writes down what it is told. */
import type { Ref } from 'nact';
import {
  ask,
  AskTimedOut,
  type Context,
  domain,
  environment,
  explain,
  type Explanation,
  type GroupRef,
  groupRef,
  read,
  spawnReplicated,
} from '../../../actors/index.js';
import { lock, sharedMap } from '../../../actors/toolkit/index.js';
import { between, chance, pick } from '../../../transport/simulation/random.js';
import { changeOf, writesIn } from './facts.js';
import { Reader } from './reader.js';
import type { Surroundings } from './surroundings.js';

type Writes = readonly string[];

const briefly = { timeout: 3000 };

/** One process. */
export class Caller {
  readonly reader: Reader;
  readonly #shown = new Map<string, ReadonlySet<string>>();
  readonly #explainers = new Map<string, () => Explanation>();
  readonly #firstCall: number;
  #writes = 0;

  constructor(
    private readonly system: Ref<unknown>,
    private readonly around: Surroundings,
  ) {
    this.reader = new Reader(system, around);
    this.#firstCall = between(around.random, 0, around.plan.idleMax);
    this.#useMap();
    this.#useActor('all', true);
    this.#useActor('few', around.plan.few.includes(around.machine));
    // some holds last much longer than it takes to notice a partition
    this.#useLock('door', 1, [10, 500, 3 * around.plan.notice]);
    // a process keeps this lock between its holds
    this.#useLock('hatch', 4, [5, 40]);
  }

  /** What `explain` says of each group of which this process is a member. */
  explain(): { group: string; waiting: readonly string[] }[] {
    return [...this.#explainers].map(([group, explainer]) => ({ group, waiting: explainer().waiting }));
  }

  #isDurable(group: string): boolean {
    return this.around.plan.groups.some(({ name, isDurable }) => name === group && isDurable);
  }

  #sleep(millis: number): Promise<void> {
    return new Promise((resolve) => environment(this.system).after(millis, resolve));
  }

  /** Makes one call after the other, until the node stops. */
  async #repeat(group: string, call: (asked: number) => Promise<void>): Promise<void> {
    const { random, now, fail } = this.around;
    await this.#sleep(this.#firstCall);
    while (!environment(this.system).isStopped()) {
      await call(now()).catch((error: unknown) => fail(group, error));
      await this.#sleep(between(random, 100, 900));
    }
  }

  #show(group: string, writes: Iterable<string>): void {
    const now = new Set(writes);
    const change = changeOf(this.#shown.get(group) ?? new Set(), now);
    this.#shown.set(group, now);
    if (!change) return;
    const { process, tell, hasLogged } = this.around;
    tell('shows', { process, group, ...change });
    if (change.lost.length > 0 && hasLogged('setAside'))
      tell('setAside', { process, group, writes: writesIn(domain(this.system).setAside) });
  }

  #newWrite(): string {
    return `${this.around.process}.${++this.#writes}`;
  }

  #useMap(): void {
    const { process, random, tell } = this.around;
    const group = 'map';
    const map = sharedMap<number>(this.system, group, { durable: this.#isDurable(group) });
    this.#explainers.set(group, () => map.explain());
    this.reader.addMap(group, map);
    const show = (): void => this.#show(group, map.keys());
    map.changes.subscribe({ next: show, error: () => undefined });
    map.ready().then(show, () => undefined);
    void this.#repeat(group, async (asked) => {
      const write = chance(random, 0.8) ? this.#newWrite() : undefined;
      await (write ? map.set(write, 1, briefly) : map.fetch('none', briefly));
      show();
      if (write) tell('wrote', { process, group, write, asked });
      else tell('read', { process, group, asked });
    });
  }

  #spawn(group: string): GroupRef<string, Writes, Writes> {
    const append = (state: Writes, write: string, ctx: Context<string, Writes>): Writes => {
      const next = [...state, write];
      this.#show(group, next);
      ctx.reply(next);
      return next;
    };
    const props = { initialState: [] as Writes, durable: this.#isDurable(group) };
    return spawnReplicated(this.system, append, group, props);
  }

  #useActor(group: string, isMember: boolean): void {
    const { process, random, tell } = this.around;
    const ref = isMember ? this.#spawn(group) : groupRef<string, Writes, Writes>(this.system, group);
    // a replica may get writes with a state, which the function does not see
    const look = (): void => void read(ref, (state) => this.#show(group, state)).catch(() => undefined);
    if (isMember) look();
    if (isMember) this.#explainers.set(group, () => explain(ref));
    if (isMember) this.reader.addActor(group, ref);
    void this.#repeat(group, async (asked) => {
      if (isMember) look();
      const write = this.#newWrite();
      const options = { replies: pick(random, ['one', 'all'] as const), uniform: true, ...briefly };
      const replies = await ask(ref, write, options).catch((error: unknown) => {
        // one reply confirms a uniform message. Another may wait behind a multicast to a group that waits (L1)
        if (error instanceof AskTimedOut && error.replies.length > 0) return error.replies;
        throw error;
      });
      const saw = replies[0]?.value as Writes | undefined;
      if (saw) tell('wrote', { process, group, write, asked, saw });
    });
  }

  /** Takes a lock so many times in a row, each time for one of these lengths. */
  #useLock(name: string, times: number, lengths: readonly number[]): void {
    const { process, random, now, tell } = this.around;
    const wanted = lock(this.system, name);
    const take = async (asked: number): Promise<void> => {
      const { fence, lost, release } = await wanted.acquire(briefly);
      if (lost.aborted) return;
      const hold = { process, lock: name, fence };
      tell('granted', { ...hold, asked });
      await new Promise((resolve) => {
        lost.addEventListener('abort', resolve);
        void this.#sleep(pick(random, lengths)).then(resolve);
      });
      tell('released', hold);
      await release();
    };
    void this.#repeat(name, async () => {
      for (let left = times; left > 0; left--) await take(now());
    });
  }
}
