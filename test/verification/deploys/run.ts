/** Plays one seed. */
import { read } from '../../../actors/index.js';
import { ReplicasDiffer } from '../../../actors/testkit/errors.js';
import { messageOf } from '../../../transport/errors.js';
import { createRandom, fork } from '../../../transport/simulation/random.js';
import { phrases } from '../../harness/phrases.js';
import { accounts } from './actor.js';
import type { Cluster } from './cluster.js';
import { withoutVersions, withVersions } from './courses.js';
import { faultIn, type Sends } from './oracle.js';
import { planOf } from './plan.js';
import { withShapes } from './shapes/course.js';
import { ShapesWorld } from './shapes/world.js';
import { type Permit, withStops } from './stops.js';
import { World } from './world.js';

/** Plays a seed, and judges it by the oracle, the log and the trace checker. */
export async function play(
  seed: number,
  hasVoters = false,
  permit: Permit = 'canStop',
): Promise<{ world: Cluster; violation: string | undefined }> {
  const random = createRandom(seed);
  const plan = planOf(seed, fork(random), hasVoters);
  const world = plan.changesShapes ? new ShapesWorld(seed, plan, random) : new World(seed, plan, random);
  const judged = world instanceof ShapesWorld ? withShapes(world) : playActors(world, permit);
  const violation = await judged.catch(messageOf);
  const complaint = world.domain.log.find(
    (line) =>
      /TypeError/.test(line) ||
      phrases(
        'a bug',
        'cannot be understood',
        'cannot be decoded',
        'cannot compare',
        'leaves out',
        'needs version',
        'stops, because',
      ).test(line),
  );
  for (const node of world.domain.nodes) world.domain.crash(node.name);
  return { world, violation: world.faults[0] ?? complaint ?? violation };
}

function playActors(world: World, permit: Permit): Promise<string | undefined> {
  const { change, onlyStops } = world.plan;
  return change
    ? withoutVersions(world, change).then(() => judgeUnversioned(world))
    : (onlyStops ? withStops(world, permit) : withVersions(world)).then(() => judgeVersioned(world));
}

async function judgeVersioned(world: World): Promise<string | undefined> {
  const { domain, counts } = world;
  const fault = await faultAtRest(world, (version) => ({ due: [...'0123'].slice(0, version + 1), optional: [] }));
  if (fault !== undefined) return fault;
  await domain.expectConverged();
  counts.set('VERSION', domain.check().antecedents.VERSION);
  return domain.log.find((line) => /\bdiffers?\b|another state/.test(line));
}

async function judgeUnversioned(world: World): Promise<string | undefined> {
  const { domain } = world;
  const fault = await faultAtRest(world, () => ({ due: ['pay'], optional: ['fee'] }));
  if (fault !== undefined) return fault;
  for (const group of ['hub', 'keyed']) {
    const alarm = new RegExp(` error .*'${group}.*(differ in|replay differs)`);
    if (!domain.log.some((line) => alarm.test(line))) return `no error says that '${group}' has changed`;
  }
  return domain.expectConverged().then(
    () => 'the test kit blames nobody',
    (error: unknown) => (error instanceof ReplicasDiffer ? undefined : messageOf(error)),
  );
}

async function faultAtRest(world: World, sends: Sends): Promise<string | undefined> {
  const { domain, calls, counts } = world;
  await world.burst();
  await domain.untilAtRest();
  // the last timers fire, and the replicas compare once more
  await domain.advance(4000);
  await domain.untilAtRest();
  const { actors } = domain.nodes[0]!;
  const reads = accounts.map((each) =>
    read(actors.of(each), (books) => [each, books] as const, { linearizable: true }),
  );
  const answered = calls.filter(({ reply }) => reply !== undefined).length;
  counts.set('calls that were answered', answered);
  if (2 * answered < calls.length) return `only ${answered} of ${calls.length} calls were answered`;
  return faultIn(new Map(await domain.until(Promise.all(reads))), calls, sends);
}

/** The plan, and the operator's deeds among the lines of the log. */
export function storyOf({ plan, story, domain }: Cluster): string[] {
  return [JSON.stringify(plan), ...[...story, ...domain.log].sort((one, other) => parseFloat(one) - parseFloat(other))];
}
