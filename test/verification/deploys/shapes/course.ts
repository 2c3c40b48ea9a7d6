/** Deploys a chain of generated releases, and audits the stored objects after each. */
import { switchVersion, versions } from '../../../../actors/index.js';
import { between, chance, fork, pick, shuffled } from '../../../../transport/simulation/random.js';
import { replaceAll, rollBack, strike } from '../rollouts.js';
import { audit, exportOf } from './audit.js';
import { chainOf, type Link } from './chain.js';
import type { Entry } from './methods.js';
import { dropTooEarly, migrateAndDrop } from './migrations.js';
import type { Release, TypeName } from './releases.js';
import type { ShapesWorld } from './world.js';
import { firstWrites } from './writes.js';

/** A send that old code has refused gets so many milliseconds for its next attempt. */
const sendMillis = 120_000;

/** Throws the first violation. */
export async function withShapes(world: ShapesWorld): Promise<undefined> {
  const { plan, random, domain, writes } = world;
  const chain = chainOf(fork(random));
  let release = chain[0]!.old;
  await world.start(plan.nodes, release);
  for (const write of firstWrites()) world.write(write);
  await domain.until(() => writes.every(({ outcome }) => outcome === 'confirmed'));
  await world.pass(500);
  for (const link of chain) {
    await deploy(world, link);
    await audit(world, link.next);
    if (link.dropsTooEarly) await dropTooEarly(world, link.next);
    release = link.migrates ? await migrateAndDrop(world, link.next) : link.next;
  }
  await finish(world, release);
}

async function deploy(world: ShapesWorld, link: Link): Promise<void> {
  const { old, next, isRolledBack } = link;
  const raised = next.raisedSince(old);
  const extent = ['no version', 'one version', 'both versions'][raised.length]!;
  const layouts = Object.entries(next.types).map(([type, { version, fields }]) => {
    const names = fields.map(({ name, form, unit }) => `${name}:${form}*${unit}`);
    return `${type} ${version} ${names.join(' ')}`;
  });
  world.note(`releases that raise ${extent}`, layouts.join('; '));
  for (const change of next.changes) world.note(change);
  if (isRolledBack) await (raised.length > 0 ? rollBack(world, old, next) : rollBackAll(world, old, next));
  await replaceAll(world, next);
  if (raised.length === 0) return;
  await switchTo(world, link, raised);
  const isUnneeded = (type: TypeName): boolean =>
    world.domain.nodes.every(({ actors }) => versions(actors[type]).unneeded.includes(old.types[type].version));
  await world.until('unneeded version', () => raised.every(isUnneeded));
}

/** A release without a new version has no switch. So it can be taken back after it has run everywhere. */
async function rollBackAll(world: ShapesWorld, old: Release, next: Release): Promise<void> {
  await replaceAll(world, next);
  await world.pass(500);
  world.note('rollbacks of all nodes');
  await replaceAll(world, old);
  await world.pass(1000);
  // new code would soon write over a field that old code has lost
  await audit(world, next);
}

/** An operator who tells the types to switch does so one by one. */
async function switchTo(world: ShapesWorld, { next, strikesBetween }: Link, raised: TypeName[]): Promise<void> {
  const { types, switchWhen } = next;
  const { domain, random } = world;
  const hasSwitched = (type: TypeName): boolean =>
    domain.nodes.every(({ actors }) => versions(actors[type]).current === types[type].version);
  if (switchWhen === 'ready') {
    await world.pass(between(random, 300, 700));
    if (chance(random, 0.4)) await strikeAt(world, 'around a switch');
    await world.until('switch', () => raised.every(hasSwitched));
  } else {
    await world.pass(1000);
    for (const [at, type] of shuffled(random, raised).entries()) {
      if (hasSwitched(type)) throw new Error(`'${type}' has switched, and nobody has told it to`);
      if (at === 0 && chance(random, 0.3)) await strikeAt(world, 'around a switch');
      if (at > 0 && strikesBetween) await strikeAt(world, 'between two switches');
      await world.burst();
      await world.during('switch', switchVersion(pick(random, domain.nodes).actors[type]));
      await world.until('switch', () => hasSwitched(type));
      await world.pass(between(random, 0, 600));
    }
  }
  world.note(`switches of objects when ${switchWhen}`);
}

/** The restarted processes get some load before the operator goes on. */
async function strikeAt(world: ShapesWorld, moment: string): Promise<void> {
  world.note(`strikes ${moment}`);
  await strike(world);
  await world.pass(500);
}

/** With one release everywhere, only a unique value is a reason to refuse a write. */
async function finish(world: ShapesWorld, release: Release): Promise<void> {
  const { domain, writes } = world;
  const from = writes.length;
  await world.burst();
  await domain.until(() => world.isQuiet);
  const failed = writes.slice(from).find(({ outcome, numbers }) => outcome !== 'confirmed' && !('handle' in numbers));
  if (failed) throw new Error(`${failed.id} has failed after the last deploy`);
  const confirmed = writes.filter(({ outcome }) => outcome === 'confirmed').length;
  if (2 * confirmed < writes.length) throw new Error(`only ${confirmed} of ${writes.length} writes were confirmed`);
  for (const end = domain.now + sendMillis; domain.now < end && (await hasOpenSends(world));)
    await domain.advance(2000);
  await audit(world, release, true);
  await domain.expectConverged();
}

async function hasOpenSends(world: ShapesWorld): Promise<boolean> {
  const takenBy = async (type: TypeName): Promise<Set<string>> =>
    new Set((await exportOf(world, type)).flatMap(({ state: [, { log }] }) => (log as Entry[]).map(([id]) => id)));
  const [sent, arrived] = [await takenBy('cards'), await takenBy('copies')];
  return world.writes.some(({ id, kind }) => kind === 'send' && sent.has(id) && !arrived.has(id));
}
