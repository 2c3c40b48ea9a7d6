/** Plays one seed of the simulation of durable domains. */
import { chance } from '../../../transport/simulation/random.js';
import { isKeeper } from './cluster.js';
import { disaster, ruin } from './disasters.js';
import { storm } from './faults.js';
import { World } from './world.js';

/** A run that is over. */
export interface Played {
  readonly world: World;
  /** What went wrong; undefined if nothing did. */
  readonly violation: string | undefined;
}

/** Two storms with a disaster between them. After each the cluster has to recover, unless the last one ends in ruin. */
export async function play(seed: number, hasVoters = false): Promise<Played> {
  const world = new World(seed, hasVoters);
  const { cluster } = world;
  try {
    await world.recover();
    for (const act of [storm, disaster]) {
      await act(world);
      await world.recover();
    }
    await storm(world);
    if (chance(world.random, 0.5)) await ruin(world);
    else await world.recover().then(() => cluster.stop());
    return { world, violation: undefined };
  } catch (error) {
    const members = cluster.names.filter((name) => isKeeper(name) && cluster.host(name).life.phase === 'running');
    for (const name of members) world.note('at the end', `${name} waits for: ${cluster.waits(name)}`);
    cluster.crash(...cluster.names);
    return { world, violation: String(error) };
  }
}

/** What was done to the nodes, their log, and their views, in the order of time. */
export function storyOf({ story, cluster: { domain } }: World): string[] {
  const views = domain.trace.flatMap((record) => {
    const head = `${(record.t / 1e6).toFixed(3)} ${record.p}`;
    if (record.e === 'resumed') return `${head} ${JSON.stringify(record)}`;
    return record.e === 'view' ? `${head} installs ${record.g} ${record.dom}/${record.v}: ${record.m.join(' ')}` : [];
  });
  return [...story, ...domain.log, ...views].sort((a, b) => parseFloat(a) - parseFloat(b));
}
