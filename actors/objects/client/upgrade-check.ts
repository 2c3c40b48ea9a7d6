/**
 * A process without `upgrade` cannot read a state or a row of an earlier version. So it is not safe until it knows that none is stored,
 * and not ready either while another process can read those (rule SC6).
 */
import { backoff } from '../../../lib/backoff.js';
import { isInDomain } from '../../groups/api/tablets.js';
import { distinctVersions } from '../../groups/admin/census.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import { mayLackUpgrade, ownUpgrade, upgradesMissed } from '../model/readability.js';
import { type CensusClient, censusOfShard } from './census.js';
import type { ShardCensus } from './query-wire.js';

/** The pauses between two questions, and between two new counts, in milliseconds. They double. */
const pauses = { asking: [50, 2000], counting: [10_000, 600_000] } as const;

/** A shard's answer, with the upgrades that it needs and this process lacks. */
interface Doubt extends ShardCensus {
  readonly missed: readonly string[];
}

/** The shards that may have such values, with their last answers. Undefined during the first question, and null if that has failed. */
type Doubts = Map<number, Doubt | null | undefined>;

/** The check of one type in one process. */
export class UpgradeCheck {
  #doubts: Doubts = new Map();

  constructor(private readonly client: CensusClient) {}

  /** Call it when the process has got its code. `isRunning` is false once the type has ended. */
  begin(isRunning: () => boolean): void {
    const { type } = this.client;
    const shards = type.versions.some(mayLackUpgrade) ? type.shards : 0;
    const doubts: Doubts = new Map(Array.from({ length: shards }, (_, shard) => [shard, undefined]));
    this.#doubts = doubts;
    for (const shard of doubts.keys()) void this.#watch(shard, doubts, () => isRunning() && this.#doubts === doubts);
  }

  shortages(): { readonly awaited: string[]; readonly others: string[] } {
    const doubts = [...this.#doubts.values()];
    if (doubts.length === 0) return { awaited: [], others: [] };
    const lines = [this.#describe()];
    const isAwaited = doubts.some(
      (doubt) => doubt === undefined || doubt?.missed.some((name) => doubt.upgrades.includes(name)),
    );
    return isAwaited ? { awaited: lines, others: [] } : { awaited: [], others: lines };
  }

  #describe(): string {
    const { type } = this.client;
    const { name } = type;
    const answers = [...this.#doubts.values()].flatMap((census) => census ?? []);
    const missed = new Set(answers.flatMap((doubt) => doubt.missed));
    const which = missed.has(ownUpgrade) ? '' : [...missed].map((each) => ` of '${each}'`).join(' and');
    const what = !which && answers.some(({ states }) => states.length > 0) ? 'states' : 'rows';
    const versions = distinctVersions(...answers.map((census) => census[what])).join(' and ');
    if (!versions) return `'${name}' is still looking for data of earlier versions, which may need an upgrade`;
    const isEarlier = answers.some(({ running: [version = 0] }) => version < (type.versions[0]?.version ?? 0));
    const where = isEarlier ? 'in previous' : 'here';
    const remedy = `deploy it with upgrade again, and drop that only after nact-groups migrate ${name}`;
    return `'${name}' has no upgrade${which} ${where}, but has ${what} of version ${versions}: ${remedy}`;
  }

  /** Calls upgrade objects, and operators remove them. So an earlier count proves nothing, and it asks for new ones. */
  async #watch(shard: number, doubts: Doubts, isWanted: () => boolean): Promise<void> {
    const { env, type } = this.client;
    let counts = 0;
    let countAt = 0;
    let isLogged = false;
    for (let questions = 0; isWanted(); questions++) {
      const wish = doubts.get(shard) && env.elapsed() >= countAt ? 'recount' : undefined;
      const census = await censusOfShard(this.client, shard, { wish }).catch(() => undefined);
      if (census && wish) countAt = env.elapsed() + backoff(...pauses.counting, counts++);
      const code = type.versions.find(({ version = 0 }) => version === census?.running[0]);
      const missed = census && code && upgradesMissed(code, census);
      if (missed?.length === 0) return void doubts.delete(shard);
      const last = doubts.get(shard);
      const hasNews = census !== undefined && (census.shardsDone > 0 || !last?.shardsDone);
      // a node that is not in its domain yet has asked nobody
      if (hasNews || isInDomain(env.system))
        doubts.set(shard, hasNews ? { ...census, missed: missed ?? [ownUpgrade] } : (last ?? null));
      if (hasNews && census.shardsDone > 0 && counts > 0 && !isLogged) {
        isLogged = true;
        env.error(`lacking upgrade ${type.name}`, this.#describe());
      }
      await sleep(env, backoff(...pauses.asking, questions));
    }
  }
}
