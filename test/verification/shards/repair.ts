/** Ends all faults, gives up the shards that are lost for good, and judges the placement at rest. */
import { basename } from 'node:path';
import { inspect } from 'node:util';
import { escapeName } from '../../../actors/storage/disk/names.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { readiness } from '../../../actors/index.js';
import { shardGroup } from '../../../lib/shard-names.js';
import type { GroupedPlacement } from '../../../actors/sharding/index.js';
import { pick } from '../../../transport/simulation/random.js';
import { loadsOf } from '../../actors/sharding/kit.js';
import { name } from './actor.js';
import { excuses } from './excuses.js';
import { zoneOf } from './plan.js';
import type { World } from './world.js';

/** A shard that is lost for so long is not on its way back. In milliseconds. */
const patience = 8000;

/** Resolves when all is at rest. Throws if that never comes, or if the oracle has found a fault. */
export async function repair(world: World): Promise<void> {
  const { domain, traffic, plan } = world;
  world.note('repair');
  Object.assign(domain.network, { loss: 0, duplication: 0 });
  await world.boot();
  await world.within(500, () => false);
  const lostSince = new Map<number, number>();
  for (const end = domain.now + 60_000; ; await domain.advance(250)) {
    const unrest = unrestOf(world);
    if (traffic.faults.length > 0) throw new Error(traffic.faults[0]);
    if (unrest === undefined) break;
    if (domain.now > end) throw new Error(`it never settles: ${unrest}`);
    const { placements, hosts } = world;
    const isWhole = placements.every((each) => each?.nodes.length === hosts.length);
    for (let shard = 0; shard < plan.shards; shard++) {
      if (!isWhole || placements.some((each) => each?.shards[shard]?.status !== 'lost')) lostSince.delete(shard);
      else if (!lostSince.has(shard)) lostSince.set(shard, domain.now);
      else if (domain.now - lostSince.get(shard)! > patience) await giveUp(world, shard);
    }
  }
  traffic.settleDispatches();
  if (world.isRough) world.conductor?.strike(world.running);
  world.isPlacementLost = false;
  for (const shard of world.doomed) if (world.broken.has(shard)) world.lostAt.set(shard, domain.now);
  world.doomed.clear();
  world.isRough = false;
  for (const { actors } of domain.nodes) actors.isExcused = false;
  await world.conductor?.calm();
}

async function giveUp(world: World, shard: number): Promise<void> {
  const { domain, traffic } = world;
  if (!world.doomed.has(shard)) throw new Error(`shard ${shard} stays lost, although its latest copy has survived`);
  const node = pick(world.random, domain.nodes);
  world.note(`${node.name} gives up shard ${shard}`);
  world.count('shards given up');
  world.broken.add(shard);
  traffic.forgive(shard, excuses.givenUp);
  const given = node.actors.keyed!.giveUp(shard);
  await Promise.all([domain.until(given), world.burst()]);
}

/** What keeps the run from rest; undefined if nothing does. */
function unrestOf(world: World): string | undefined {
  const { domain, traffic, placements, hosts } = world;
  if (world.running.length !== world.roster.length) return `only ${world.running.join(' ')} run`;
  const [placement] = placements;
  if (!placement?.isSettled || placements.some((each) => JSON.stringify(each) !== JSON.stringify(placement))) {
    const shown = new Set(placements.map((each) => inspect(each, { depth: 3, breakLength: Infinity, compact: 5 })));
    return `the placement is ${[...shown].join(' or ')}; ${String(domain.missing())}`;
  }
  if ([...placement.nodes].sort().join() !== [...hosts].sort().join()) return `the hosts are ${placement.nodes.join()}`;
  const [call] = traffic.open;
  const [reason] = domain.nodes.flatMap(({ system }) => readiness(system).reasons);
  return (
    flawOf(world, placement) ?? reason ?? domain.missing() ?? (call && `the call ${call.id} to ${call.key} never ends`)
  );
}

/** What is wrong with a settled placement, or with the members and logs that the nodes really have. */
function flawOf({ plan, hosts, domain }: World, placement: GroupedPlacement): string | undefined {
  const zonesOf = (nodes: readonly string[]): Set<string> => new Set(nodes.map((node) => zoneOf(plan, node)));
  for (const { shard, holders } of placement.shards) {
    const where = `shard ${shard} is on ${holders.join(' ')}`;
    if (holders.length !== plan.replicas) return `${where}, not on ${plan.replicas} nodes`;
    if (zonesOf(holders).size < Math.min(plan.replicas, zonesOf(hosts).size)) return `${where}, in too few zones`;
    const group = shardGroup(name, shard, plan.shards);
    const isLog = (file: string): boolean =>
      basename(file).startsWith(`${escapeName(group)}.`) && file.endsWith('.log');
    for (const node of domain.nodes) {
      const isHolder = holders.includes(node.name);
      if (hostOf(node.system).members.has(group) !== isHolder) return `${where}, but see the members of ${node.name}`;
      const logs = plan.isDurable ? domain.disk(node).files().filter(isLog) : undefined;
      if (logs && logs.length !== Number(isHolder)) return `${where}, and ${node.name} has the logs [${logs.join()}]`;
    }
  }
  const loads = loadsOf(placement);
  for (const zone of zonesOf(hosts)) {
    const here = loads.filter((_, i) => zoneOf(plan, placement.nodes[i]!) === zone);
    if (Math.max(...here) - Math.min(...here) > 1) return `the loads in ${zone} are ${here.join(' ')}`;
  }
  return undefined;
}
