/** Asks the coordinators of all shards for their census. */
import { type CensusReport, type CensusWish, distinctVersions } from '../../groups/admin/census.js';
import type { FullEnvironment } from '../../groups/api/index.js';
import type { ObjectType } from '../model/definition.js';
import { CallFailed } from '../model/errors.js';
import type { QueryClient } from './query-client.js';
import type { CensusQuery, ShardCensus } from './query-wire.js';

/** A report says why for so many failed objects. */
const failuresMax = 20;

/** What this needs of a type's layer. */
export interface CensusClient {
  readonly env: FullEnvironment;
  readonly type: ObjectType;
  queryClientOf(shard: number): QueryClient;
}

/** The census of one shard. Rejects with `CallFailed`. */
export function censusOfShard(
  client: CensusClient,
  shard: number,
  given: Pick<CensusQuery, 'wish' | 'pairing'>,
): Promise<ShardCensus> {
  const { env, type } = client;
  return new Promise((resolve, reject) => {
    const fail = (why: string, options?: ErrorOptions): void =>
      reject(
        new CallFailed('unavailable', `the stored versions of '${type.name}' are unknown: ${why}`, false, options),
      );
    const cancelAlarm = env.after(type.limits.timeout, () => {
      withdraw();
      fail(`shard ${shard} has not answered; see explain`);
    });
    const withdraw = client.queryClientOf(shard).ask({
      query: { verb: 'census', ...given, first: shard, end: shard + 1 },
      onReply(reply) {
        cancelAlarm();
        if (reply.kind === 'census') resolve(reply);
        else fail(`shard ${shard} has answered with '${reply.kind}'`);
      },
      onStale: () => undefined,
      onEnd(cause) {
        cancelAlarm();
        fail(cause.message, { cause });
      },
    });
  });
}

/** The census of all shards. Rejects with `CallFailed`. */
export async function censusOf(client: CensusClient, wish?: CensusWish): Promise<CensusReport> {
  const all = await Promise.all(
    Array.from({ length: client.type.shards }, (_, shard) => censusOfShard(client, shard, { wish })),
  );
  const sum = (name: 'shardsDone' | 'objects' | 'rewritten' | 'failed'): number =>
    all.reduce((total, each) => total + each[name], 0);
  const versions = (name: 'running' | 'states' | 'rows'): number[] =>
    distinctVersions(...all.map((each) => each[name]));
  return {
    shards: all.length,
    shardsDone: sum('shardsDone'),
    objects: sum('objects'),
    rewritten: sum('rewritten'),
    failed: sum('failed'),
    failures: all.flatMap(({ failures }) => failures).slice(0, failuresMax),
    running: versions('running'),
    states: versions('states'),
    rows: versions('rows'),
  };
}
