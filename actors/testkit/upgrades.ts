/** Objects are upgraded only as they are used. So a rehearsed deploy reads them all, and commits nothing. */
import { firstValueFrom } from 'rxjs';
import { read } from '../groups/api/members.js';
import { exists } from '../objects/model/exists.js';
import { mayFailToRead } from '../objects/model/readability.js';
import { asLogged } from '../objects/model/upgrading.js';
import { type Page, queryOf } from '../objects/replica/rows/queries.js';
import { RowCodec } from '../objects/replica/rows/row-codec.js';
import type { CollectionDefinition, RowKey } from '../objects/model/collection-types.js';
import type { Code } from '../objects/model/definition.js';
import type { ObjectLayer } from '../objects/layer.js';
import { layersOf } from '../objects/spawn.js';
import type { TestNode } from './node.js';

/** What this uses of a test domain. */
interface Site {
  readonly nodes: readonly TestNode<unknown>[];
  until(what: Promise<unknown>): Promise<unknown>;
}

/** Runs `upgrade`, the schemas and the indexes for each stored state and row. Rejects with the first failure, which names its key. */
export async function tryUpgrades(domain: Site): Promise<void> {
  const layers = domain.nodes.flatMap(({ system }) => layersOf(system));
  for (const layer of new Map(layers.map((each) => [each.type.name, each])).values()) {
    const code = layer.type.versions[0] as Code;
    const { collections = {} } = code;
    if (!mayFailToRead(code) && !layer.type.hasIndexes) continue;
    const keys: string[] = [];
    await domain.until(collect(layer.actors.keys(), keys));
    for (const key of keys) {
      await domain.until(readState(layer, key));
      for (const [name, { upgrade, schema }] of Object.entries(collections as Record<string, CollectionDefinition>))
        if (upgrade ?? schema) await domain.until(readRows(layer, key, name));
    }
  }
}

async function collect(keys: AsyncIterable<string>, into: string[]): Promise<void> {
  for await (const key of keys) into.push(key);
}

async function readState({ actors, type }: ObjectLayer, key: string): Promise<void> {
  const [functions] = type.indexFunctions.values();
  try {
    const state = await read(actors.of(key), (each) => each);
    // an object that was removed meanwhile reads as a new one
    if (await exists(actors.of(key) as never))
      for (const index of functions?.indexes ?? []) functions?.positionsOf(index, key, state);
  } catch (error) {
    throw asLogged(error);
  }
}

async function readRows({ type, port }: ObjectLayer, key: string, name: string): Promise<void> {
  const codec = new RowCodec(type, key, name);
  let after: RowKey | undefined;
  do {
    const page = (await firstValueFrom(port.watch(key, JSON.stringify(queryOf(name, { after }))))) as Page | undefined;
    const rows = page?.items.map((item) => codec.rowIn(item));
    after = page?.isCut ? rows?.at(-1)?.[0] : undefined;
  } while (after !== undefined);
}
