/** The kinds of work that the toolkit and Redis are both given. */

/** One process's connection to the toolkit or to Redis. */
export interface Side {
  /** Returns a promise only if the caller has to wait. */
  get(key: string): unknown;
  /** Reads so that every completed write is seen. */
  fetch(key: string): Promise<unknown>;
  set(key: string, value: string): Promise<unknown>;
  increment(key: string): Promise<unknown>;
  publish(message: string): Promise<unknown>;
  /** Takes a lock and releases it. */
  lock(name: string): Promise<unknown>;
  addJobs(jobs: readonly string[]): Promise<unknown>;
}

/** The best way to make one call at a time, and the best way to make many. */
export type Sides = Readonly<Record<'single' | 'pipelined', Side>>;

/** One line of the report. */
export interface Work {
  /** The calls that each process has under way. With 1, only one process at a time makes calls. */
  readonly lanes: number;
  /** Makes one call. `lane` is a name that no other lane of any process has. */
  readonly step: (side: Side, key: string, lane: string) => unknown;
  /** The operations in a call. Default 1. */
  readonly batch?: number;
  /** What each call must return. */
  readonly result?: string;
  /** How many processes handle each operation afterwards. The clock runs until they have. Default 0. */
  readonly handlers?: number;
}

/** The number of processes of each side, without the Redis server. */
export const processes = 3;
/** How many jobs each process does at once. */
export const concurrency = 100;
/** The keys that are read and written. */
export const keys = Array.from({ length: 10_000 }, (_, i) => `key-${i}`);
/** Each value, message and job. */
export const value = 'x'.repeat(100);

const lanes = 256;
const jobs = Array<string>(100).fill(value);

/** All kinds, in the order of the report. */
export const works = {
  reads: { lanes, step: (side, key) => side.get(key), result: value },
  'linearizable-reads': { lanes, step: (side, key) => side.fetch(key), result: value },
  writes: { lanes, step: (side, key) => side.set(key, value) },
  increments: { lanes, step: (side, key) => side.increment(`count-${key}`) },
  publishes: { lanes, step: (side) => side.publish(value), handlers: processes },
  locks: { lanes, step: (side, _key, lane) => side.lock(lane) },
  jobs: { lanes: 2, step: (side) => side.addJobs(jobs), batch: jobs.length, handlers: 1 },
  'single-writes': { lanes: 1, step: (side, key) => side.set(key, value) },
  'single-locks': { lanes: 1, step: (side, _key, lane) => side.lock(lane) },
} as const satisfies Record<string, Work>;

/** The name of a kind of work. */
export type WorkName = keyof typeof works;
