/** The steps that all deploys share. */
import { between, chance, integer, pick, shuffled } from '../../../transport/simulation/random.js';
import type { Cluster } from './cluster.js';

/** A program that may wait to be told. */
interface Switching {
  readonly switchWhen?: 'ready' | 'told';
}

/** Restarts all nodes with a program: one by one, or after a power cut. */
export async function replaceAll<Program>(world: Cluster<Program>, program: Program): Promise<void> {
  const { plan, random } = world;
  if (plan.isDurable && chance(random, 0.3)) return world.restartAll(program);
  for (const name of shuffled(random, plan.nodes)) await world.restart(name, program);
}

/** Gives some nodes the next program, too few for a switch, and then the old one again. */
export async function rollBack<Program extends Switching>(
  world: Cluster<Program>,
  old: Program,
  next: Program,
): Promise<void> {
  const { plan, random } = world;
  const most = plan.nodes.length - (next.switchWhen === 'told' ? 0 : 1);
  const names = shuffled(random, plan.nodes).slice(0, integer(random, 1, most));
  for (const name of names) await world.restart(name, next);
  await world.pass(between(random, 0, 1500));
  if (chance(random, 0.5)) await strike(world);
  world.note('rollbacks');
  for (const name of names) await world.restart(name, old);
}

/** Kills a node or cuts all power, and starts the same programs again. */
export function strike(world: Cluster): Promise<void> {
  const { plan, random, domain } = world;
  if (plan.isDurable && chance(random, 0.4)) return world.restartAll();
  // the oldest sends the switch
  return world.restart(chance(random, 0.5) ? domain.nodes[0]!.name : pick(random, plan.nodes), undefined, true);
}
