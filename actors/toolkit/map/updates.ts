/**
 * `update`: read, compute, and compare-and-set, until that succeeds. A process runs its updates of one key in order and
 * combines them into one write, so a thousand of them do not compete with each other.
 */
import { invalid } from '../../groups/errors/checks.js';
import { pack, type Packed, unpack } from '../../storage/codec/packed.js';
import type { WaitOptions } from '../base/types.js';
import { limited, type Settler } from '../base/waiting.js';
import type { Handle } from '../link/handle.js';
import type { Full } from '../link/machine.js';
import type { EntryMessage } from './entry.js';
import type { Sequence } from './late-writes.js';
import type { MapState } from './state.js';

interface Update {
  readonly f: (old: unknown) => unknown;
  readonly ttl: number | null;
  readonly settler: Settler<unknown>;
  stage: 'waiting' | 'sent' | 'over';
  result?: unknown;
  /** Ends the wait for its function. */
  abandon?: () => void;
}

/** So many updates share a write at most. */
const sharingMax = 1000;
/** After so many losses an update pauses between its tries, because another process may take long over its turn. */
const quickTries = 4;
const pauseMillisMax = 10;

/** The updates of one map object that have not won yet. */
export class Updates {
  /** The updates that wait for their turn together, by their place in the sequence. */
  readonly #waiting = new WeakMap<Promise<unknown>, Update[]>();

  constructor(
    private readonly map: Handle<MapState>,
    private readonly sequence: Sequence,
  ) {}

  add(key: string, f: Update['f'], ttl: number | null, options: WaitOptions, settler: Settler<unknown>): void {
    this.map.link.measure(['yield', key]);
    const giveUp = (): boolean => {
      const wasSent = update.stage === 'sent';
      update.stage = 'over';
      update.abandon?.();
      return wasSent;
    };
    const update: Update = { f, ttl, stage: 'waiting', settler: limited(this.map, options, settler, giveUp) };
    const before = this.sequence.before(key);
    const others = before && this.#waiting.get(before);
    // a list is empty once its turn has come
    if (others?.length && others.length < sharingMax) return void others.push(update);
    const updates = [update];
    this.sequence.add(key, () => this.#win(key, updates.splice(0)));
    this.#waiting.set(this.sequence.before(key) as Promise<unknown>, updates);
  }

  async #win(key: string, updates: readonly Update[]): Promise<void> {
    let mayBeInLine = true;
    try {
      let outcome = await this.#try(key, updates);
      mayBeInLine = outcome === false;
      for (let losses = 1; outcome === false; losses++) {
        if (losses > quickTries) await this.#pause(Math.min(losses - quickTries, pauseMillisMax));
        outcome = await this.#try(key, updates);
      }
      // only the updates that do not fit may fail
      if (outcome !== true && updates.length > 1) for (const update of updates) await this.#win(key, [update]);
      else this.map.unlessFull(outcome);
    } catch (error) {
      for (const { settler } of updates) settler.reject(error);
    }
    if (mayBeInLine) this.map.link.tell(['yield', key]);
  }

  /**
   * Returns false if the updates have to be tried again. What a function throws counts only once the value that it saw
   * has proved to be the latest.
   */
  async #try(key: string, all: readonly Update[]): Promise<boolean | Full> {
    const { link, env } = this.map;
    const isLocal = link.machine !== undefined && link.isCurrent;
    const row = isLocal ? link.machine?.entries.get(key)?.row : await this.#fetch(key);
    const updates = all.filter(({ stage }) => stage !== 'over');
    const thrown = new Map<Update, unknown>();
    let data = row?.[1];
    let ttl: number | null = null;
    for (const update of updates) {
      if (update.stage === 'over') return false;
      this.sequence.computing += 1;
      try {
        const result = update.f(data === undefined ? undefined : unpack(env.codec, data));
        if (result instanceof Promise) for (const release of this.sequence.reads.values()) release();
        update.result = result instanceof Promise ? await unlessAbandoned(update, result) : result;
        data = this.#pack(key, update.result);
        ttl = update.ttl ?? ttl;
      } catch (error) {
        thrown.set(update, error);
      }
      this.sequence.computing -= 1;
    }
    if (updates.length === 0) return true;
    if (updates.some(({ stage }) => stage === 'over')) return false;
    for (const update of updates) update.stage = 'sent';
    const outcome = await this.#commit(key, thrown.size < updates.length ? data : undefined, ttl, row?.[2] ?? 0);
    for (const update of updates) {
      if (update.stage === 'sent') update.stage = 'waiting';
      if (outcome !== true) continue;
      if (thrown.has(update)) update.settler.reject(thrown.get(update));
      else update.settler.resolve(update.result);
    }
    return outcome;
  }

  #pause(millis: number): Promise<void> {
    const { env } = this.map.link;
    return new Promise((resolve) => {
      if (env.isStopped()) return resolve();
      const forget = env.onStop(resolve);
      env.after(millis, () => resolve(forget()));
    });
  }

  #pack(key: string, value: unknown): Packed {
    if (value === undefined) throw invalid('the result of the function of update', 'the new value', value);
    const data = pack(this.map.env.codec, value);
    this.map.link.measure(['update', key, data]);
    return data;
  }

  /** Writes if the entry still has this version. Without `data` it only compares. */
  async #commit(key: string, data: Packed | undefined, ttl: number | null, version: number): Promise<boolean | Full> {
    if (data === undefined) return ((await this.#fetch(key))?.[2] ?? 0) === version;
    return this.map.link.call(['update', key, data, ttl, version], this.map.mode);
  }

  #fetch(key: string): Promise<EntryMessage | undefined> {
    return this.map.link.call(['get', key], this.map.mode);
  }
}

function unlessAbandoned(update: Update, result: Promise<unknown>): Promise<unknown> {
  return new Promise((resolve, reject) => {
    update.abandon = () => resolve(undefined);
    result.then(resolve, reject);
  });
}
