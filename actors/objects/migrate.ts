/** `migrate`, and what `nact-groups migrate` and `versions show` ask of a node. */
import { InvalidOption, serveOperators } from '../groups/api/index.js';
import { type CensusReport, type CensusWish, faultOfMigration } from '../groups/admin/census.js';
import { checkFunction, checkOptions, invalid } from '../groups/errors/checks.js';
import { sleep } from '../groups/host/runtime/sleep.js';
import { type CensusClient, censusOf } from './client/census.js';
import type { Objects } from './model/types.js';

/** A migration is asked for its progress after so many milliseconds. */
const pollMillis = 250;

/** The key under which a result of `spawnObjects` has its {@link CensusClient}. */
export const censusClient = Symbol('censusClient');

/**
 * How far a migration has come.
 *
 * @example
 * ```ts
 * const show = ({ shardsDone, shards, rewritten }: MigrationProgress) => `${shardsDone}/${shards}: ${rewritten} rewritten`;
 * ```
 */
export interface MigrationProgress {
  /** All shards of the type. */
  readonly shards: number;
  /** Those that it has walked through. */
  readonly shardsDone: number;
  /** The objects that it has looked at. */
  readonly objects: number;
  /** Those among them whose state or rows it has rewritten. */
  readonly rewritten: number;
  /** Those that `upgrade` or a schema cannot take. They stay as they are. */
  readonly failed: number;
  /** Says why, for some of those. */
  readonly failures: readonly string[];
}

/**
 * Rewrites a type's states and rows in the present version and with their defaults, while calls go on. The holders do the
 * work, and go on with it through crashes, also that of this process. Rejects if an object fails, or during a deploy.
 *
 * @example
 * ```ts
 * const counter = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });
 * await migrate(spawnObjects(system, counter, 'counters'), { onProgress: console.log });
 * ```
 */
export async function migrate(
  objects: Pick<Objects<unknown, object>, 'shardOf'>,
  options: { readonly onProgress?: ((progress: MigrationProgress) => void) | undefined } = {},
): Promise<MigrationProgress> {
  const client = (objects as { readonly [censusClient]?: CensusClient } | undefined)?.[censusClient];
  if (!client) throw invalid('the first argument of migrate', 'a result of spawnObjects', objects);
  checkOptions('migrate', options, ['onProgress']);
  const { onProgress = () => undefined } = options;
  checkFunction('onProgress', onProgress);
  for (let report = await beginMigration(client); ; report = await censusOf(client)) {
    const { shards, shardsDone, objects: seen, rewritten, failed, failures } = report;
    const progress = { shards, shardsDone, objects: seen, rewritten, failed, failures };
    onProgress(progress);
    const fault = shardsDone === shards ? faultOfMigration(client.type.name, report) : undefined;
    if (fault !== undefined) throw new InvalidOption([fault, ...failures].join('\n'));
    if (shardsDone === shards) return progress;
    await sleep(client.env, pollMillis);
  }
}

/** Offers the actions until the result is called. */
export function offerCensus(client: CensusClient): () => void {
  const { env, type } = client;
  return serveOperators(env.system, type.name, {
    'objects.census': {
      run: (wish: Exclude<CensusWish, 'migrate'> | null) => censusOf(client, wish === 'recount' ? wish : undefined),
    },
    'objects.migrate': {
      changes: () => `rewrites the objects of '${type.name}' in their present version`,
      run: () => beginMigration(client),
    },
  });
}

async function beginMigration(client: CensusClient): Promise<CensusReport> {
  const { name, versions } = client.type;
  const { version = 0 } = versions[0] ?? {};
  const other = (await censusOf(client)).running.find((each) => each !== version);
  if (other === undefined) return censusOf(client, 'migrate');
  throw new InvalidOption(
    `'${name}' still runs version ${other}: finish the deploy of version ${version}, and then migrate`,
  );
}
