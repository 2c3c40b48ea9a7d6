/** Splits the groups of a run, so that faults strike in the middle of hand-overs. */
import { chance, pick } from '../../../transport/simulation/random.js';
import { placementOf } from '../../actors/sharding/kit.js';
import { allSteps, sightOf, steps } from '../../actors/sharding/splitting/steps.js';
import type { Arena } from './arena.js';

/** An earlier fault may hold a split up. The next waits so long for its step, in milliseconds. */
const patienceMillis = 300;

/** The groups of several shards, as some process knows them. */
function wideGroupsIn({ random, able }: Arena) {
  if (able.length === 0) return [];
  return Object.entries(pick(random, able).types).flatMap(([type, actors]) =>
    (placementOf(actors)?.groups ?? []).flatMap(({ first, last }) =>
      first < last ? { type, actors, first, at: (first + last + 1) >> 1 } : [],
    ),
  );
}

/** Gives each shard a group of its own, under calls. */
export async function splitAll(world: Arena): Promise<void> {
  for (let groups = wideGroupsIn(world); groups.length > 0; groups = wideGroupsIn(world)) {
    const splits = Promise.all(groups.map(({ actors, first }) => actors.split(first)));
    await world.burst();
    await world.domain.until(splits);
    await world.rest();
  }
  world.note('runs that are fully split');
}

/** Mostly begins a split, and goes on to some step of it. Resolves with the first node that is there. */
export async function enterSplit(world: Arena): Promise<string | undefined> {
  const { domain, random } = world;
  const groups = wideGroupsIn(world);
  if (groups.length === 0 || chance(random, 0.3)) return undefined;
  const { type, actors, first, at } = pick(random, groups);
  const step = pick(random, allSteps);
  await world.burst();
  world.openSplits += 1;
  // its process may end, or find the group lost for a while
  void Promise.allSettled([actors.split(first)]).then(() => (world.openSplits -= 1));
  const end = domain.now + patienceMillis;
  let seer: string | undefined;
  for (const each of allSteps.slice(0, allSteps.indexOf(step) + 1)) {
    const find = () => domain.nodes.find(({ system }) => steps[each](sightOf(system, type, first, at)))?.name;
    if (chance(random, 0.6)) world.call();
    await domain.until(() => find() !== undefined || domain.now > end);
    seer = find();
  }
  if (seer !== undefined) world.note(`splits with a fault when ${step}`, `${type} at ${at}`);
  return seer;
}
