/** Carries out a map's operations on its keyed actors, with the results and errors that a map without shards has. */
import { ask, AskFailed, AskTimedOut, type Environment, MulticastFailed, read, type Replies } from '../../../index.js';
import type { Sharded } from '../../../sharding/index.js';
import type { Packed } from '../../../common/packing.js';
import { type Full, skewMillisMax } from '../../link/machine.js';
import type { EntryMessage } from '../entry.js';
import type { MapOp, Pairs } from '../state.js';
import { type EntryOp, type FoundEntry, noTimer, type ShardEntry } from './entry.js';

/** The keyed actors of a map. */
export type Entries = Sharded<EntryOp, ShardEntry | undefined>;

const underLease = { lease: true };

/** The shards of one map. Each call sends all its messages before it returns, so calls keep their order. */
export class Shards {
  /** How far the shards' time was ahead of this process's clock in the last reply that told it. */
  #clockOffset: number | undefined;

  constructor(
    private readonly env: Environment,
    readonly entries: Entries,
    private readonly count: number,
  ) {}

  /** The number of requests that an operation takes. */
  requestsFor(op: MapOp): number {
    if (op[0] === 'many') return op[1].length;
    return op[0] === 'count' || op[0] === 'clear' ? this.count : 1;
  }

  /** Calls `done` once. Times in the result are by this process's clock. `timeout` is in milliseconds. */
  run(op: MapOp, timeout: number, done: (result: unknown, error?: Error) => void): void {
    const failed = (error: Error) => done(undefined, asInMap(error));
    if (op[0] === 'bound' || op[0] === 'seed') done(undefined);
    else if (op[0] === 'count' || op[0] === 'clear') this.entries[op[0]]().then(done, failed);
    else if (op[0] === 'many') this.#setMany(op[1], op[2], timeout).then(done, failed);
    else {
      const answered = (replies: Replies) =>
        done(op[0] === 'get' ? this.#found(op[1], replies) : this.#result(replies));
      this.#ask(op[1] as string, op.toSpliced(1, 1) as unknown as EntryOp, timeout).then(answered, failed);
    }
  }

  /** An entry with all completed writes; null if there is none. Undefined if the shard has to decide. */
  async readUnderLease(key: string): Promise<EntryMessage | null | undefined> {
    const entry = await read(this.entries.of(key), (state) => state, underLease);
    if (!entry) return null;
    const [data, version, end = 0] = entry;
    if (end !== 0 && end - (this.#clockOffset ?? Infinity) <= this.env.now()) return undefined;
    return this.#rowOf(key, data, version, end);
  }

  async #setMany(pairs: Pairs, ttl: number, timeout: number): Promise<unknown> {
    // later steps must not begin while some writes of this one are open
    const writes = await Promise.allSettled(pairs.map(([key, data]) => this.#ask(key, ['set', data, ttl], timeout)));
    let full: unknown;
    for (const write of writes) {
      if (write.status === 'rejected') throw write.reason;
      full ??= this.#result(write.value);
    }
    return full;
  }

  #found(key: string, replies: Replies): EntryMessage | undefined {
    const found = replies[0]?.value as FoundEntry | undefined;
    if (!found) return undefined;
    const clockOffset = found[3] - this.env.now();
    this.#clockOffset = clockOffset > skewMillisMax ? clockOffset : 0;
    return this.#rowOf(key, found[0], found[1], found[2]);
  }

  #rowOf(key: string, data: Packed, version: number, end: number): EntryMessage {
    return [key, data, version, end === 0 ? 0 : end - (this.#clockOffset ?? 0)];
  }

  #result(replies: Replies): unknown {
    const value = replies[0]?.value;
    return value === noTimer ? ({ option: 'shards', limit: this.count } satisfies Full) : value;
  }

  #ask(key: string, op: EntryOp, timeout: number): Promise<Replies> {
    return ask(this.entries.of(key), op, { replies: 'one', timeout });
  }
}

function asInMap(error: Error): Error {
  if (!(error instanceof AskFailed || error instanceof AskTimedOut)) return error;
  return new MulticastFailed(error.group, error.mayHaveTakenEffect, error.message);
}
