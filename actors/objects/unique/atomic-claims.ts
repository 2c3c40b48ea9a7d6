/**
 * Claims the values of a run in a transaction, when its method has returned (rule UQ4). The index shows none of the
 * transaction's changes. So a value's lock keeps the earlier claimants as intents, and each rival is read through the transaction.
 */
import { sizeOf } from '../../common/packing.js';
import { must } from '../assert.js';
import type { Seen, Touch } from '../atomic/records.js';
import { isDeparture, type ShardClient } from '../calls/shard-client.js';
import type { Site } from '../coordinator.js';
import { CallFailed } from '../errors.js';
import { failedTag, positionsIn } from '../indexes/entries.js';
import { addressOf } from '../origin.js';
import type { Run } from '../run/run.js';
import { claimantOf, holdersOf, type Plea } from './lookup.js';
import { NotUnique } from './not-unique.js';
import type { ClaimEffect } from './records.js';
import { listingBefore, lockKeyOf, schemaOf, shownAt, unlessThrown, type Value, widen } from './values.js';

/** What it needs of `AtomicCalls`. */
interface Calls {
  readonly touched: ReadonlyMap<string, Touch>;
  canLock(kind: Site['kind'], key: string): boolean;
  stateOf(client: ShardClient, key: string): Promise<Seen>;
  claimantsBefore(client: ShardClient, key: string, claim: ClaimEffect): Promise<string[]>;
}

/** Those of one run. */
export class AtomicClaims {
  /** By position: the tip of the value's lock after this run's claim. */
  readonly #tips = new Map<string, string | undefined>();
  #had: readonly string[] | undefined;

  constructor(
    private readonly run: Run,
    private readonly calls: Calls,
    private readonly site: Site,
  ) {}

  /** The values of the present state that are new, or that one of the run's calls has claimed meanwhile. */
  get due(): Value[] {
    const values = this.#present();
    if (values.length > 0) this.#had ??= positionsIn(listingBefore(this.run));
    return values.filter((value) => {
      const touch = this.#touchOf(value);
      if (this.#tips.has(value.position)) return touch?.tip !== this.#tips.get(value.position);
      return !this.#had?.includes(value.position) || touch?.tip !== touch?.base;
    });
  }

  /** Rejects if the run must fail. */
  async claim(): Promise<void> {
    const { run, due } = this;
    const { env, kind, tally } = this.site;
    if (due.length === 0) return;
    const data = kind.stored(run.code, run.state);
    kind.checkSize(run.key, 'the state', sizeOf(data), kind.bytesMax, 'spread it over more keys');
    const claimant = claimantOf(env.codec, run.key, data, run.code.version);
    const count = tally.claim(run.method, run.origin.trace);
    try {
      await Promise.all(due.map((value) => this.#claim(value, { claimant, patience: kind.limits.timeLimit / 2 })));
      count();
    } catch (error) {
      count(error);
      // the term is about to end, and the next one begins afresh
      if (error instanceof CallFailed && isDeparture(error)) await new Promise(() => undefined);
      throw error;
    }
  }

  #present(): Value[] {
    const { run } = this;
    const schema = schemaOf(run);
    // the executor repeats a run of other code
    if (!run.isOpen || schema.code !== run.code || !unlessThrown(() => this.run.leavesObject)) return [];
    return schema.unique.flatMap((index) => {
      const position = unlessThrown(() => schema.positionOf(index, run.key, run.state));
      return position === undefined ? [] : { index, position };
    });
  }

  async #claim(value: Value, plea: Plea, positions = new Set([value.position])): Promise<void> {
    const { run, calls, site } = this;
    const { index, position } = value;
    const claim = { kind: 'claim', key: run.key, position } as const;
    const earlier: string[] = [];
    for (const each of positions) {
      const lockKey = lockKeyOf({ position: each });
      earlier.push(...(await calls.claimantsBefore(this.#clientOf(lockKey), lockKey, claim)));
    }
    this.#tips.set(position, this.#touchOf(value)?.tip);
    const { keys, hasMore, isComplete, aliases } = await holdersOf(site, value, plea);
    if (widen(positions, aliases, index)) return this.#claim(value, plea, positions);
    for (const rival of new Set([...keys, ...earlier]))
      if (hasMore || (await this.#keeps(rival, value))) throw new NotUnique(index.name, shownAt(position));
    if (run.isOpen) run.effects.push({ ...claim, stamp: isComplete ? index.stamp : undefined });
  }

  async #keeps(rival: string, { index, position }: Value): Promise<boolean> {
    const { run, calls, site } = this;
    if (rival === run.key) return false;
    // an ordinary caller commits later, if at all
    if (!calls.canLock(site.kind, rival)) return true;
    // a caller within the transaction may yet drop the value, and is checked when it returns
    if (run.origin.chain?.some(([caller]) => caller === addressOf(site.kind.name, rival))) return false;
    const [state] = await calls.stateOf(this.#clientOf(rival), rival);
    const listing = schemaOf(run).listingOf(rival, state);
    return positionsIn(listing).some((each) => each === position || each === failedTag + index.start);
  }

  #touchOf(value: Value): Touch | undefined {
    const { touched } = this.calls;
    return touched.size > 0 ? touched.get(addressOf(this.site.kind.name, lockKeyOf(value))) : undefined;
  }

  #clientOf(key: string): ShardClient {
    return must(this.site.clientAt({ kind: this.site.kind.name, key }), 'a coordinator has spawned its own objects');
  }
}
