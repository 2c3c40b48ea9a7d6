/** The faults after which disks or nodes do not come back as they were. Each begins in a healthy cluster. */
import { CannotForce } from '../../../actors/index.js';
import type { TestDisk } from '../../../actors/testkit/index.js';
import { between, chance, integer, pick } from '../../../transport/simulation/random.js';
import { some } from '../simulation/subsets.js';
import { isKeeper } from './cluster.js';
import { excuses } from './excuses.js';
import { storm } from './faults.js';
import { HiddenCuts } from './last-sync.js';
import type { World } from './world.js';

/** Prepares to spoil a disk, and returns the deed. */
type Spoiler = (world: World, disk: TestDisk) => () => void;

function eachFile(ending: string, spoil: (disk: TestDisk, file: string, offset: number) => void): Spoiler {
  return ({ random }, disk) =>
    () => {
      for (const file of disk.files().filter((path) => path.endsWith(ending))) {
        spoil(
          disk,
          file,
          integer(
            random,
            0,
            disk.read(file).findLastIndex((byte) => byte !== 0),
          ),
        );
      }
    };
}

const spoilers: Record<string, Spoiler> = {
  'damaged logs': eachFile('.log', (disk, file, offset) => disk.damage(file, offset)),
  'cut logs': eachFile('.log', (disk, file, offset) => disk.cut(file, offset)),
  'lost logs': eachFile('.log', (disk, file) => disk.wipe(file)),
  'damaged votes': eachFile('.votes', (disk, file) => [0, 65_536].forEach((offset) => disk.damage(file, offset))),
  'a wiped disk': (_, disk) => () => disk.wipe(),
  'a disk that is rolled back': (_, disk) => disk.backUp(),
};

/** Spoils one machine's disk, while the others run or while all are down. No confirmed message may be lost. */
async function spoil(world: World, victim: string): Promise<void> {
  const { cluster, random } = world;
  const [what, spoiler] = pick(random, Object.entries(spoilers));
  const deed = spoiler(world, cluster.domain.disk(victim));
  const isLongAgo = what.includes('rolled back') && chance(random, 0.6);
  if (isLongAgo) await storm(world).then(() => world.recover());
  for (let i = 0; i < 3; i++) await cluster.put(pick(random, cluster.names));
  const isEverywhere = chance(random, 0.5);
  world.note(what, isEverywhere ? `${victim}, all are down` : victim);
  const isUnderWay = chance(random, 0.3);
  if (isUnderWay) {
    deed();
    world.note('a disk is spoiled under its running nodes');
    world.talk();
    await cluster.domain.advance(between(random, 0, 100));
  }
  cluster.domain.losePower(...(isEverywhere ? [] : [victim]));
  if (!isUnderWay) deed();
  world.restart(world.vacant);
  // without these votes there may be no quorum, and a domain that is bootstrapped anew needs all logs (P9)
  if (isLongAgo || /votes|wiped/.test(what) || !world.places.every(isKeeper)) await operate(world);
}

/** One machine stays away after a storm, and an operator does without it. It comes back later. */
async function abandon(world: World, victim: string): Promise<void> {
  const { cluster } = world;
  for (const oracle of cluster.oracles.values()) oracle.noteEverywhere();
  await storm(world);
  world.repair();
  world.note('a machine stays away', victim);
  cluster.domain.losePower();
  await cluster.domain.advance(1);
  world.restart(world.places.filter((name) => name[0] !== victim[0]));
  await operate(world, () => cluster.oracles.forEach((oracle) => oracle.doubt()));
  await cluster.bringUp();
  const covers = [...cluster.oracles.values()].flatMap(({ givenUp }) => givenUp);
  if (covers.length > 0) world.excused.push({ name: excuses.forced, covers });
  if (chance(world.random, 0.5)) await turnUp(world, victim);
}

/** All restart, also a machine that was given up. If it goes on alone, the remedy has to bring everything back. */
async function turnUp(world: World, victim: string): Promise<void> {
  const { cluster } = world;
  const { domain } = cluster;
  world.note('its old logs are there at the next restart');
  domain.losePower();
  const from = domain.log.length;
  if (chance(world.random, 0.5)) {
    world.restart(world.vacant.filter((name) => name[0] === victim[0]));
    await domain.advance(4000);
  }
  world.restart(world.vacant);
  await cluster.within(12_000, () => world.vacant.length > 0 || domain.missing() === undefined);
  if (!domain.log.slice(from).some((line) => line.includes('from a log that forceOn has given up'))) return;
  world.excused.push({ name: excuses.givenUpDisk, covers: [`the stop of ${world.vacant.join(' ')}`] });
  domain.losePower();
  domain.disk(victim).wipe();
  world.restart(world.vacant);
  await operate(world);
}

/** After a storm, one process for each machine has to bring everything back. */
async function thinOut(world: World): Promise<void> {
  const { cluster, places } = world;
  await storm(world);
  world.repair();
  world.note('one process for each machine');
  cluster.crash(...cluster.names);
  world.restart([...new Map(places.filter(isKeeper).map((name) => [name[0], name])).values()]);
  await cluster.bringUp();
}

/** With the majority rule, a group that was at rest comes back without one of three or more machines. */
async function leaveOut(world: World, victim: string): Promise<void> {
  const { cluster, places, random } = world;
  const others = places.filter((name) => isKeeper(name) && name[0] !== victim[0]);
  if (cluster.host(victim).options.quorum !== 'majority' || 2 * others.length <= places.length) return thinOut(world);
  world.talk();
  await cluster.domain.advance(between(random, 0, 4));
  world.note('only a majority comes back', others);
  cluster.domain.losePower();
  world.restart(others);
  await cluster.bringUp();
}

/** Calls `forceOn` for as long as the running nodes do not come together by themselves. */
async function operate(world: World, onForce = (): void => undefined): Promise<void> {
  const { cluster, random } = world;
  for (let tries = 0; tries < 8; tries++) {
    if (await cluster.within(5000, () => cluster.domain.missing() === undefined)) return;
    const members = cluster.names.filter((name) => cluster.host(name).incarnation.core?.domain);
    const isLost = members.some((name) => !cluster.host(name).incarnation.core?.quorate);
    const name = pick(random, isLost ? members : cluster.names.filter(isKeeper));
    world.note('forceOn', name);
    if (tries === 0) world.excuseWait(excuses.disks);
    onForce();
    await cluster.force(name).catch((error: unknown) => {
      if (!(error instanceof CannotForce)) throw error;
    });
  }
}

/** One disaster that the cluster can outlast. */
export async function disaster(world: World): Promise<void> {
  const keepers = world.places.filter(isKeeper);
  const victim = pick(world.random, keepers);
  const hasOtherDisks = keepers.some((name) => name[0] !== victim[0]);
  await pick(world.random, hasOtherDisks ? [spoil, spoil, spoil, abandon, abandon, thinOut, leaveOut] : [thinOut])(
    world,
    victim,
  );
}

/**
 * After a storm, any number of machines lose logs or votes, and any of them start. The groups may wait for ever
 * then, but they must not go on without a confirmed message. last-sync.ts has the one exception. This ends the run.
 */
export async function ruin(world: World): Promise<void> {
  const { cluster, random } = world;
  world.repair();
  cluster.domain.losePower();
  const machines = [...new Map(world.places.map((name) => [name[0], name])).values()];
  const hidden = new HiddenCuts(world);
  const cutLogs = eachFile('.log', (disk, file, offset) => {
    hidden.note(disk, file, offset);
    disk.cut(file, offset);
  });
  const intact = new Set(machines.map((name) => name.charAt(0)));
  for (const name of machines) {
    for (const what of some(random, [pick(random, ['cut logs', 'lost logs']), 'damaged votes'], 0.3)) {
      world.note(`${what} after a storm`, name);
      (what === 'cut logs' ? cutLogs : spoilers[what]!)(world, cluster.domain.disk(name))();
      if (what.endsWith('logs')) intact.delete(name.charAt(0));
    }
  }
  for (let rounds = 0; rounds < 2; rounds++) {
    cluster.crash(...cluster.names);
    cluster.start(...some(random, machines, 0.7));
    world.note('some machines start', cluster.names);
    const started = cluster.names.map((name) => name.charAt(0));
    hidden.start(started, [...intact.intersection(new Set(started))]);
    for (const name of cluster.names) for (const group of cluster.groups) void cluster.send(name, group);
    if (!(await cluster.within(3500, () => cluster.domain.missing() === undefined))) world.excuseWait(excuses.disks);
  }
  hidden.stop();
}
