/** A program that uses every tool without end and writes down what it sees. It runs in the test kit and as a real process. */
import type { Ref } from 'nact';
import { domain, environment, GroupWedged, MulticastFailed, NotAMember } from '../../../../actors/index.js';
import {
  type JobContext,
  jobs,
  lock,
  rateLimit,
  type SharedMap,
  sharedMap,
  topic,
  WaitTimedOut,
  whileLeader,
} from '../../../../actors/toolkit/index.js';
import { between, chance, createRandom, integer } from '../../../../transport/simulation/random.js';
import { type Fact, type Fields, terms } from './facts.js';

/** How a process takes part. */
export interface Part {
  /** No other process of the run has this seed. */
  readonly seed: number;
  readonly replica: boolean;
  readonly durable: boolean;
  /** The longest pause between two calls, in milliseconds. */
  readonly pace: number;
  /** The `maxEntries` that this version of the program gives a map; 0 is none. */
  readonly cap: number;
  /** Stands for a job that computes for so many milliseconds. */
  readonly block: (millis: number) => void;
  readonly crash: () => void;
  readonly clock: () => number;
  readonly write: (fact: Fact) => void;
}

/** The data of a job. One that computes does so in every attempt. */
type Job = 'plain' | 'computes' | 'poison';

const computeMillis = 2500;

/** See the top of this file. */
export class Workload {
  readonly #env;
  readonly #random;
  readonly #options;
  readonly #map;
  readonly #brief;
  readonly #capped;
  readonly #queue;
  readonly #loops: Promise<void>[] = [];
  /** For each loop, those who wait for it to succeed once more. */
  readonly #waiting: (() => void)[][] = [];
  #isOver = false;
  #count = 0;
  #running = 0;

  constructor(
    private readonly system: Ref<never>,
    private readonly part: Part,
  ) {
    const { seed, replica, durable } = part;
    this.#env = environment(system);
    this.#random = createRandom(seed);
    const options = (this.#options = { replica, whileWedged: chance(this.#random, 0.5) ? 'queue' : 'refuse' } as const);
    domain(system).views.subscribe(({ number, nodes }) =>
      this.#note('domain', { number, nodes: nodes.map(({ id }) => id) }),
    );
    this.#map = sharedMap(system, 'data', { ...options, durable });
    this.#brief = sharedMap<[string, number]>(system, 'brief', { ...options, durable, ttl: terms.ttl });
    this.#capped = sharedMap(system, 'capped', { ...options, durable, maxEntries: part.cap || undefined });
    const concurrency = integer(this.#random, 1, 4);
    const queueOptions = { ...options, durable, concurrency, attempts: Infinity, backoff: 5, keep: Infinity };
    this.#queue = jobs(system, 'work', (data: Job, job) => this.#work(data, job), queueOptions);
    this.#queue.repeat('tick', 'plain', { every: 700 }).catch((error: unknown) => this.#judge(error));
    if ('changes' in this.#brief) this.#watch(this.#brief);
    this.#useMaps();
    this.#useLocks();
    this.#useJobs();
    this.#useLimit();
    this.#useTopic();
  }

  /** Resolves when every tool has completed a call that began after this one. */
  async progress(): Promise<void> {
    await Promise.all(this.#waiting.map((waiting) => new Promise<void>((resolve) => waiting.push(resolve))));
  }

  /** Has a job done that stalls each process that begins it. */
  async compute(): Promise<void> {
    const job = this.#token();
    await this.#insist(() => this.#queue.add('computes', { id: job }));
    this.#note('added', { job });
    await this.#insist(() => this.#queue.result(job));
  }

  /** Adds a job that crashes each process that begins it. */
  async poison(): Promise<void> {
    const id = this.#token();
    await this.#insist(() => this.#queue.add('poison', { id }));
  }

  /** Removes such jobs. */
  async cure(): Promise<void> {
    await this.#insist(async () => {
      const open = await Promise.all([this.#queue.list('running'), this.#queue.waiting()]);
      for (const { id, data } of open.flat()) if (data === 'poison') await this.#queue.remove(id, { force: true });
    });
  }

  /** Finds out which limit the map with a changing one has now. */
  async fill(): Promise<void> {
    const tried = 10;
    await this.#capped.clear();
    const writes = await Promise.allSettled(Array.from({ length: tried }, (_, n) => this.#capped.set(String(n), n)));
    const accepted = writes.filter(({ status }) => status === 'fulfilled').length;
    this.#note('filled', { cap: this.part.cap, tried, accepted });
  }

  /** Makes no more calls. */
  async rest(): Promise<void> {
    this.#isOver = true;
    await Promise.all([...this.#loops, this.#insist(() => this.#queue.stopRepeating('tick'))]);
  }

  /** Waits until no job is left, and writes down the state. All processes must rest first. */
  async conclude(): Promise<void> {
    for (;;) {
      await this.#sleep(2 * terms.ttl);
      const { delayed, waiting, running } = await this.#queue.counts();
      if (delayed + waiting + running === 0) break;
    }
    await Promise.all([this.#map.ready(), this.#brief.ready()]);
    if (!('size' in this.#map && 'size' in this.#brief)) return;
    const update = [...this.#map.values()].filter(Array.isArray).flat() as string[];
    this.#note('final', {
      set: [...this.#map.keys()],
      update,
      sum: Number(this.#map.get('sum')),
      brief: this.#brief.size,
    });
  }

  #useMaps(): void {
    const map = this.#map;
    const list = () => `list ${Math.floor(this.#env.now() / 1000)}`;
    this.#loop((token) => this.#write('set', token, map.set(token, 1, this.#patience())));
    this.#loop((token) =>
      this.#write(
        'update',
        token,
        map.update(list(), (old = []) => [...(old as string[]), token], this.#patience()),
      ),
    );
    this.#loop(async () => this.#note('counted', { sum: await map.increment('sum') }));
    this.#loop((token) => this.#brief.set(String(this.#count % 40), [token, this.#env.now()]));
  }

  async #write(how: 'set' | 'update', token: string, written: Promise<unknown>): Promise<void> {
    await written.catch((error: unknown) => {
      const isRefused = error instanceof GroupWedged || (error instanceof WaitTimedOut && !error.mayHaveTakenEffect);
      this.#note('wrote', { how, token, outcome: isRefused ? 'refused' : 'unknown' });
      throw error;
    });
    this.#note('wrote', { how, token, outcome: 'confirmed' });
  }

  #watch(brief: SharedMap<[string, number]>): void {
    let incarnation = '';
    let after: string | undefined;
    brief.changes.subscribe(({ kind, value, old }) => {
      const { self } = domain(this.system);
      if (incarnation !== self) {
        // these are the differences to a new state, which come all at once
        after = undefined;
        if (brief.status.isCurrent) void Promise.resolve().then(() => (incarnation = self));
        return;
      }
      const [token, written] = value ?? old;
      const change = `${kind} ${token}`;
      if (after !== undefined) this.#note('changed', { change, after, age: this.#env.now() - written });
      after = change;
    });
  }

  #useLocks(): void {
    this.#loop((hold) => this.#lock(hold, 'mutex', chance(this.#random, 0.4) ? 0 : 1));
    this.#loop((hold) => this.#lock(hold, 'semaphore', terms.permits));
    // short holds in a row, so that a process takes a lock again that it has kept
    this.#loop(async () => {
      for (let left = integer(this.#random, 1, 5); left > 0; left--)
        await this.#lock(this.#token(), 'kept', chance(this.#random, 0.05) ? 0 : 1, between(this.#random, 1, 3));
      await this.#sleep();
    });
    const { replica } = this.part;
    whileLeader(
      this.system,
      'boss',
      async ({ signal, term }) => {
        const hold = this.#token();
        this.#note('granted', { hold, lock: 'boss', fence: term, permits: 1, asked: 0 });
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
        // a leader that is cut off has to stop at once, but one that leaves may finish its step
        if (this.#env.isLeaving()) await this.#sleep();
        this.#note('ended', { hold });
      },
      { replica },
    );
  }

  async #lock(hold: string, name: string, permits: number, millis?: number): Promise<void> {
    const wanted = lock(this.system, name, { ...this.#options, ...(permits === 0 ? { shared: true } : { permits }) });
    const asked = this.part.clock();
    const held = await (chance(this.#random, 0.2) ? wanted.tryAcquire() : wanted.acquire(this.#patience()));
    if (!held) return;
    this.#note('granted', { hold, lock: name, fence: held.fence, permits, asked });
    // a process without a replica may end its session while it stays in the domain
    if (!this.part.replica) held.lost.addEventListener('abort', () => this.#note('ended', { hold }));
    await this.#sleep(millis);
    this.#note('ended', { hold });
    await held.release();
  }

  #useJobs(): void {
    this.#loop(async (job) => {
      const { done } = await this.#queue.add('plain', { id: job, delay: chance(this.#random, 0.2) ? 20 : 0 });
      this.#note('added', { job });
      this.#note('result', { job, attempt: await done });
    });
  }

  async #work(data: Job, { id: job, attempt, signal }: JobContext): Promise<number> {
    this.#note('began', { job, attempt });
    this.#running += 1;
    if (data === 'computes') this.part.block(computeMillis);
    await this.#sleep();
    this.#running -= 1;
    if (data === 'poison') {
      this.#note('crashing', { job, neighbours: this.#running });
      this.part.crash();
      await new Promise(() => undefined);
    }
    const isSuccess = data === 'computes' || chance(this.#random, 0.8);
    this.#note('returned', { job, attempt, isSuccess, wasAborted: signal.aborted });
    if (!isSuccess) throw new Error('bad luck');
    return attempt;
  }

  #useLimit(): void {
    const { limit, window } = terms;
    const calls = rateLimit(this.system, 'calls', { ...this.#options, limit, window, durable: this.part.durable });
    this.#loop(async () => this.#note('took', await calls.take('key')));
  }

  #useTopic(): void {
    const own = topic<number>(this.system, `news.${this.part.seed}`, this.#options);
    let after: string | null = null;
    let isInGap = false;
    // the kept messages follow at once, and each topic may lack others
    const onGap = () => {
      isInGap = true;
      after = null;
      queueMicrotask(() => (isInGap = false));
    };
    topic<number>(this.system, 'news.*', this.#options)
      .messages({ onGap })
      .subscribe(({ topic: publisher, message: n }) => {
        this.#note('heard', { publisher, n, after });
        if (!isInGap) after = `${publisher} ${n}`;
      });
    this.#loop(() => Promise.all([own.publish(++this.#count), own.publish(++this.#count)]));
  }

  #loop(step: (token: string) => Promise<unknown>): void {
    const waiting: (() => void)[] = [];
    const run = async () => {
      while (!this.#isOver && !this.#env.isStopped()) {
        const { length } = waiting;
        await step(this.#token()).then(
          () => waiting.splice(0, length).forEach((resolve) => resolve()),
          (error: unknown) => this.#judge(error),
        );
        await this.#sleep();
      }
    };
    this.#waiting.push(waiting);
    this.#loops.push(run());
  }

  /** Repeats a call until it succeeds. */
  async #insist(call: () => Promise<unknown>): Promise<void> {
    const fails = () =>
      call().then(
        () => false,
        (error: unknown) => (this.#judge(error), true),
      );
    while ((await fails()) && !this.#env.isStopped()) await this.#sleep();
  }

  #judge(error: unknown): void {
    if ([GroupWedged, MulticastFailed, WaitTimedOut].some((kind) => error instanceof kind)) return;
    if (this.#env.isLeaving() && error instanceof NotAMember) return;
    if (!this.#env.isStopped()) this.#note('surprise', { error: String((error as Error).stack) });
  }

  #patience(): { timeout?: number } {
    return chance(this.#random, 0.2) ? { timeout: between(this.#random, 0, 5) } : {};
  }

  #token(): string {
    return `${this.part.seed}:${++this.#count}`;
  }

  #sleep(millis = between(this.#random, 0, this.part.pace)): Promise<void> {
    return new Promise((resolve) => this.#env.after(millis, resolve));
  }

  #note<Kind extends keyof Fields>(kind: Kind, fields: Fields[Kind]): void {
    this.part.write({ ...fields, kind, node: domain(this.system).self, at: this.part.clock() });
  }
}
