/** Collects what the oracle needs: an export of both types, and their indexes. */
import { hostOf } from '../../../../actors/groups/host/registry.js';
import type { ObjectPage } from '../../../../actors/groups/admin/object-records.js';
import { environment } from '../../../../actors/groups/api/index.js';
import { shardGroup } from '../../../../lib/shard-names.js';
import { pick } from '../../../../transport/simulation/random.js';
import { askingAt } from '../../../actors/groups/admin/asking.js';
import { type Exported, faultsIn, type Versioned } from './oracle.js';
import type { Release, TypeName } from './releases.js';
import type { ShapesWorld } from './world.js';

/** Lets the open writes end, and throws the oracle's first fault. All nodes must run the release's versions. */
export async function audit(world: ShapesWorld, release: Release, isAtRest = false): Promise<void> {
  const { domain, random, writes } = world;
  await domain.until(() => world.isQuiet);
  const objects = { copies: await exportOf(world, 'copies'), cards: await exportOf(world, 'cards') };
  const pageOf = (type: TypeName) => domain.until(pick(random, domain.nodes).actors[type].index('byRank').list());
  const pages = { cards: await pageOf('cards'), copies: await pageOf('copies') };
  const [fault] = faultsIn({ release, writes, objects, pages, isAtRest });
  if (fault !== undefined) throw new Error(fault);
  world.note('audits');
}

/** The stored objects of a type, as `nact-groups export` gets them. No code of the release touches them. */
export async function exportOf({ domain, plan }: ShapesWorld, type: TypeName): Promise<Exported[]> {
  const { name, system } = domain.nodes[0]!;
  const decode = (bytes: Uint8Array): Versioned => environment(system).codec.decode(bytes) as Versioned;
  const objects: Exported[] = [];
  for (let shard = 0; shard < plan.shards; shard++) {
    const address = shardGroup(type, shard, plan.shards);
    const group = hostOf(system).shards.routes.get(address)?.group ?? address;
    const page: ObjectPage = await askingAt(domain, name)(group, 'objects.page', { shard, mustBeCurrent: true });
    if (page.next) throw new Error(`the export of ${address} needs a second page`);
    for (const { key, state, rows } of page.objects) {
      const decoded = new Map(rows.map(([, row, value]) => [row as number, decode(value)]));
      if (state) objects.push({ key, state: decode(state), rows: decoded });
    }
  }
  return objects;
}
