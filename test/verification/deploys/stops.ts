/** A hasty operator, who stops any node in the first moment in which `readiness` allows it. */
import { hostOf } from '../../../actors/groups/host/registry.js';
import { readiness, type Readiness } from '../../../actors/index.js';
import { nameOf } from '../../../lib/ids.js';
import { between, chance, pick } from '../../../transport/simulation/random.js';
import { accounts } from './actor.js';
import type { World } from './world.js';

/** The field that the operator believes. */
export type Permit = keyof Pick<Readiness, 'canStop' | 'isSafe'>;

const rounds = 3;
const stepsInRound = 5;

/** Crashes, stops and starts nodes. Throws if writes do not go on after a stop. */
export async function withStops(world: World, permit: Permit): Promise<void> {
  const { plan, random, domain } = world;
  const missing = (): string[] => plan.nodes.filter((name) => !domain.nodes.some((node) => node.name === name));
  await world.start(plan.nodes, { version: plan.firstVersion, oldest: plan.firstVersion });
  for (let round = 0; round < rounds; round++) {
    if (chance(random, 0.7)) await crash(world, pick(random, plan.nodes));
    for (let step = 0; step < stepsInRound; step++) {
      const victim = pick(random, domain.nodes).name;
      if (missing().length > 0 && chance(random, 0.4)) {
        const name = pick(random, missing());
        world.note('starts without a wait', name);
        domain.start(name);
      }
      await stopIfAllowed(world, victim, permit);
    }
    await world.start(missing());
  }
}

/** No node can answer for a crash that it has not noticed. So this waits until all have, and no longer. */
async function crash(world: World, name: string): Promise<void> {
  const { domain } = world;
  await world.burst();
  world.note('kills', name);
  domain.crash(name);
  await world.until('suspicion', () =>
    domain.nodes.every(({ system }) => {
      const { core } = hostOf(system).incarnation;
      return core?.domain?.nodes.every(({ id }) => nameOf(id) !== name || core.membership.suspects.has(id));
    }),
  );
}

async function stopIfAllowed(world: World, name: string, permit: Permit): Promise<void> {
  const { domain, random } = world;
  const isAllowed = (): boolean => readiness(domain.node(name).system)[permit];
  const end = domain.now + between(random, 0, 1500);
  await world.until('answer', () => isAllowed() || domain.now >= end);
  if (!isAllowed()) return world.note('stops that were refused', name);
  world.note(domain.nodes.length < world.plan.nodes.length ? 'stops while a node is down' : 'stops', name);
  await domain.leave(name);
  if (domain.nodes.length === 0) throw new Error(`no node is left after the stop of ${name}`);
  const from = world.calls.length;
  const isAnswered = (account: string): boolean =>
    world.calls.slice(from).some((call) => call.account === account && call.reply !== undefined);
  await world.burst();
  await world.until(`writes after the stop of ${name}`, () => accounts.every(isAnswered));
}
