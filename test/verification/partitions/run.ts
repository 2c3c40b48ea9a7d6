/** Plays one seed of the simulation of partitions. */
import assert from 'node:assert/strict';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { domain as domainOf, explain } from '../../../actors/index.js';
import { NotInTime } from '../../../actors/testkit/index.js';
import { chance, pick } from '../../../transport/simulation/random.js';
import { phrases } from '../../harness/phrases.js';
import { excuses } from './excuses.js';
import { heal, partition, storm } from './faults.js';
import { awaitedOfForcedMinority, forceAgain } from './forced-minority.js';
import { areOrphans, forceOrphansOn } from './orphans.js';
import { look, send } from './traffic.js';
import { type Seat, timeout, World } from './world.js';

/** Everything that has to happen does so within this time, in milliseconds. */
const patience = 40 * timeout;

/** A storm, perhaps a long partition, and the recovery. `violation` says what went wrong. */
export async function play(seed: number, hasVoters = false): Promise<{ world: World; violation: string | undefined }> {
  const world = new World(seed, hasVoters);
  const { domain } = world;
  try {
    while (world.names.length < world.setup.nodes) world.start();
    await domain.expectConverged();
    await storm(world);
    if (chance(world.random, 0.5)) await longPartition(world);
    await recover(world);
    assert.deepEqual(complaintsOf(world), []);
    noteComponents(world);
    return { world, violation: undefined };
  } catch (error) {
    for (const { node, group, ref } of world.seats)
      world.note('at the end', `${node} ${group} ${JSON.stringify(explain(ref))}`);
    return { world, violation: complaintsOf(world)[0] ?? String(error) };
  } finally {
    for (const { name } of domain.nodes) domain.crash(name);
  }
}

function complaintsOf({ domain, complaints }: World): string[] {
  const forbidden = phrases(
    'a bug',
    'cannot be decoded',
    'cannot be understood',
    'cannot be sent',
    'differs',
    'threw',
    'merge failed',
  );
  return [...domain.log.filter((line) => forbidden.test(line)), ...complaints];
}

/** True if the condition comes to hold in time. */
async function comes({ domain }: World, holds: () => boolean, within = patience): Promise<boolean> {
  await domain.until(holds, within).catch((error: unknown) => assert(error instanceof NotInTime, error as Error));
  return holds();
}

/** The members in each component have to come into one view, and to get their multicasts through. */
async function longPartition(world: World): Promise<void> {
  world.repair();
  const components = partition(world);
  world.note('a long cut');
  const isAstray = ({ node, group, view }: Seat): boolean => {
    const component = components.find((one) => one.includes(node));
    const near = world.seats
      .filter((one) => one.group === group && component?.includes(one.node))
      .map((one) => one.node);
    return (
      view?.members
        .map(({ name }) => name)
        .sort()
        .join() !== near.sort().join()
    );
  };
  assert(
    await comes(world, () => !world.seats.some(isAstray)),
    `${world.seats.find(isAstray)?.node ?? ''} lacks the view of its side`,
  );
  await world.domain.until(Promise.all(world.seats.map((seat) => send(world, seat))), patience);
}

async function recover(world: World): Promise<void> {
  const { domain, waits } = world;
  heal(world);
  const isWhole = (): boolean => domain.nodes.length === world.names.length && domain.missing() === undefined;
  for (let tries = 0; tries < 4 && !(await comes(world, isWhole, patience / 4)); tries++) {
    if (areOrphans(world)) await forceOrphansOn(world);
    else if (awaitedOfForcedMinority(world).length > 0) await forceAgain(world);
    else forceIfBereft(world);
  }
  await domain.expectConverged(patience);
  for (const seat of world.seats) look(world, seat);
  assert(await comes(world, () => waits.size === 0), `${[...waits][0]?.what ?? ''} hangs`);
  await domain.expectConverged(patience);
}

/** Does what an operator has to do if a quorum has ended with its nodes. */
function forceIfBereft(world: World): void {
  // a supervisor has restarted all stated voters, so they need no operator unless a forced minority has lost its votes
  if (world.hasVoters) return;
  const { nodes } = world.domain;
  const bereft = nodes.flatMap(({ name, system }) => {
    const { core, domain } = hostOf(system).incarnation;
    const living = domain?.nodes.filter(({ id }) => nodes.some((one) => one.id === id)) ?? [];
    return core?.quorate === false && 2 * living.length <= (domain?.nodes.length ?? 0) ? { name, system, living } : [];
  });
  if (bereft.length === 0) return;
  const { name, system, living } = pick(world.random, bereft);
  world.note('a quorum is lost for good', name);
  world.excused.push({ name: excuses.quorum, covers: [`the wait of ${living.map(({ id }) => id).join(' ')}`] });
  world.expect(name, 'forceOn', domainOf(system).forceOn(living.map((one) => one.name)));
}

/** Counts what the faults have brought about. */
function noteComponents({ domain, counts }: World): void {
  const count = (what: string) => counts.set(what, (counts.get(what) ?? 0) + 1);
  const memberships = new Set<string>();
  for (const record of domain.trace) {
    if (['part', 'merge', 'adopt', 'transitional', 'unmerged'].includes(record.e)) count(`records '${record.e}'`);
    if (record.e !== 'view' || record.g !== '$domain' || record.prev !== null) continue;
    if (memberships.has(record.p + record.dom)) count('a node enters the same side again');
    memberships.add(record.p + record.dom);
  }
}

/** The faults, the log and the trace, in the order of time. */
export function storyOf({ story, domain }: World): string[] {
  const records = domain.trace
    .filter(({ e }) => e !== 'gauge')
    .map(({ t, p, e, ...rest }) => `${(t / 1e6).toFixed(3)} ${p} ${e} ${JSON.stringify(rest).replaceAll('"', '')}`);
  return [...story, ...domain.log, ...records].sort((a, b) => parseFloat(a) - parseFloat(b));
}
