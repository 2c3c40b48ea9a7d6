/** The two ways to a release without `upgrade`: after a migration, and too early. */
import { readiness } from '../../../../actors/index.js';
import { migrate } from '../../../../actors/objects/index.js';
import { between, chance, pick } from '../../../../transport/simulation/random.js';
import { replaceAll, strike } from '../rollouts.js';
import { audit, exportOf } from './audit.js';
import type { Release, TypeName } from './releases.js';
import type { ShapesWorld } from './world.js';

/** Migrates under load and kills, and then deploys the release without `upgrade`. Returns that. */
export async function migrateAndDrop(world: ShapesWorld, release: Release): Promise<Release> {
  for (const type of release.upgrading) {
    await migrateType(world, type);
    const { version } = release.types[type];
    for (const { key, state, rows } of await exportOf(world, type)) {
      const old = [state, ...rows.values()].find(([stored]) => stored !== version);
      if (old) throw new Error(`${type}/${key} has a value of version ${old[0]} after the migration to ${version}`);
    }
  }
  const next = release.withoutUpgrade();
  await replaceAll(world, next);
  await audit(world, next);
  world.note('releases without upgrade after a migration');
  return next;
}

/** Believes the first call that resolves. */
async function migrateType(world: ShapesWorld, type: TypeName): Promise<void> {
  const { domain, random } = world;
  const begin = (): Promise<unknown> => migrate(pick(random, domain.nodes).actors[type]);
  let isDone = false;
  await world.burst();
  world.note('migrations', type);
  if (chance(random, 0.6)) {
    begin().then(
      () => (isDone = true),
      (error: unknown) => world.note('calls of migrate that failed', String(error)),
    );
    await domain.advance(between(random, 0, 5));
    world.note('strikes at a migration');
    await strike(world);
  }
  if (!isDone) await world.during('end of the migration', begin());
}

/** Gives one node the release without `upgrade` while cold objects need it. It must never get ready, and is rolled back. */
export async function dropTooEarly(world: ShapesWorld, release: Release): Promise<void> {
  const { domain, random, plan } = world;
  const name = pick(random, plan.nodes);
  await world.untilStoppable(name);
  await world.burst();
  world.note('leaves', name);
  await domain.leave(name);
  world.hasBlindProcess = true;
  world.programs.set(name, release.withoutUpgrade());
  world.note('starts without upgrade and without a migration', name);
  const { system } = domain.start(name);
  const reasons = (): readonly string[] => {
    const { isReady, isSafe, reasons: all } = readiness(system);
    if (isReady || isSafe) throw new Error(`the rollout goes on, although ${name} cannot read the stored objects`);
    return all;
  };
  const isNamed = (type: TypeName): boolean =>
    reasons().some((why) => why.includes(`'${type}' has no upgrade here, but has states`));
  await world.until('halt', () => release.upgrading.every(isNamed));
  if (chance(random, 0.5)) await killBeside(world, name);
  const end = domain.now + between(random, 500, 3000);
  await world.until('time', () => reasons().length > 0 && domain.now >= end);
  world.note('rollouts that halted', name);
  if (chance(random, 0.4)) domain.crash(name);
  else await domain.leave(name);
  await world.start([name], release);
  world.hasBlindProcess = false;
  await audit(world, release);
}

/** Kills another node and starts it again, so the halted one may have to run methods. */
async function killBeside(world: ShapesWorld, halted: string): Promise<void> {
  const { domain, random, plan } = world;
  const others = plan.nodes.filter((name) => name !== halted);
  const victim = pick(random, others);
  await world.pass(1000);
  world.note('kills beside a halted node', victim);
  domain.crash(victim);
  await world.pass(2000);
  const { system } = domain.start(victim);
  await world.until('readiness', () => readiness(system).isSafe);
}
