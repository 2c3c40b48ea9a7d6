/** The deploys of a run. */
import { type GroupRef, switchVersion, versions } from '../../../actors/index.js';
import { between, chance, pick, shuffled } from '../../../transport/simulation/random.js';
import type { Program } from './actor.js';
import { replaceAll, rollBack, strike } from './rollouts.js';
import type { World } from './world.js';

/** Deploys one version after the other. */
export async function withVersions(world: World): Promise<void> {
  const { plan, random } = world;
  let program: Program = { version: plan.firstVersion, oldest: plan.firstVersion };
  await world.start(plan.nodes, program);
  await world.pass(500);
  for (let i = 0; i < plan.deploys; i++) {
    const next: Program = { ...program, version: program.version + 1, switchWhen: pick(random, ['ready', 'told']) };
    if (chance(random, 0.4)) await rollBack(world, program, next);
    await replaceAll(world, next);
    await switchTo(world, next);
    program = chance(random, 0.7) ? await dropPrevious(world, next) : next;
  }
}

async function switchTo(world: World, { version, switchWhen = 'ready' }: Program): Promise<void> {
  const { domain, random } = world;
  const hasBegun = (): boolean => domain.log.some((line) => line.includes(`runs version ${version} from`));
  const tell = (): void => {
    if (switchWhen !== 'told') return;
    // a kill may end the node that was told
    for (const group of pick(random, domain.nodes).actors.groups) switchVersion(group).catch(() => undefined);
  };
  if (switchWhen === 'told') {
    await world.pass(1000);
    if (hasBegun()) throw new Error(`version ${version} runs, and nobody has told it to`);
  }
  tell();
  if (chance(random, 0.8)) {
    if (chance(random, 0.6)) await world.until('first switch', hasBegun);
    else if (switchWhen === 'ready') await world.pass(between(random, 300, 700));
    world.note(hasBegun() ? 'strikes after the first switch' : 'strikes before the first switch');
    await strike(world);
    tell();
  }
  await world.until('switch', () => world.versions.every(({ current }) => current === version));
  world.note(`switches when ${switchWhen}`);
}

/** Believes the first node that calls the old version unneeded. */
async function dropPrevious(world: World, { version }: Program): Promise<Program> {
  const mayGo = (group: GroupRef<never>): boolean => versions(group).unneeded.includes(version - 1);
  await world.until('unneeded version', () => world.domain.nodes.some(({ actors }) => actors.groups.every(mayGo)));
  world.note('drops of previous');
  const program = { version, oldest: version };
  await replaceAll(world, program);
  return program;
}

const [pay, fee, otherPay] = [
  ['pay', ''],
  ['fee', ''],
  ['pay', 'other'],
] as const;
const changes = { more: [[pay], [fee, pay]], fewer: [[fee, pay], [pay]], changed: [[pay], [otherPay]] } as const;

/** Deploys a function with other sends, and no version. */
export async function withoutVersions(world: World, change: keyof typeof changes): Promise<void> {
  const { plan, random } = world;
  const [old, next] = changes[change].map((sends) => ({ version: 0, oldest: 0, sends }));
  world.note(`unversioned deploys with ${change} sends`);
  await world.start(plan.nodes, old);
  // a shard that moves after the calls has none of them in its new log
  await world.domain.untilAtRest();
  await world.burst();
  await world.pass(1000);
  if (plan.isDurable && plan.snapshotEvery === undefined && chance(random, 0.5)) return world.restartAll(next);
  for (const name of shuffled(random, plan.nodes)) {
    await world.restart(name, next);
    await world.burst();
    await world.pass(between(random, 200, 2000));
    if (chance(random, 0.4)) await strike(world);
  }
}
