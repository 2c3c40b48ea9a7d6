/** Plays one seed: the workload of objects, under faults. */
import { messageOf } from '../../../transport/errors.js';
import { createRandom, fork } from '../../../transport/simulation/random.js';
import { faultsIn, figuresOf } from './checker/check.js';
import { storm } from './faults.js';
import { leftoversAt } from './leftovers.js';
import { planOf } from './plan.js';
import type { Evidence } from './told.js';
import { World } from './world.js';

/** Memos and sessions must be gone after so long a rest, in milliseconds. */
const sweptMillis = 15 * 60_000;

/** Plays a seed, and judges it by the checker of objects, the trace checker and the log. */
export async function play(seed: number, hasVoters = false): Promise<{ world: World; violation: string | undefined }> {
  const random = createRandom(seed);
  const world = new World(seed, planOf(seed, fork(random), hasVoters), random);
  const violation = await world
    .rest()
    .then(() => storm(world))
    .then(() => judge(world))
    .catch(messageOf);
  for (const node of world.running) world.kill(node, 'crash');
  return { world, violation };
}

async function judge(world: World): Promise<string | undefined> {
  const { domain, counts } = world;
  // each key must serve each node again; one that has met a lost shard keeps its session there until its next call
  for (const { actors } of domain.nodes) actors.callAll();
  await domain.advance(sweptMillis);
  const evidence = await evidenceOf(world);
  for (const [what, count] of figuresOf(evidence)) counts.set(what, count);
  const [fault] = [...faultsIn(evidence), ...domain.nodes.flatMap(({ system }) => leftoversAt(system))];
  if (fault !== undefined) return fault;
  await domain.expectConverged();
  return domain.log.find((line) => /a bug|TypeError|cannot be (understood|decoded)|differs? at|leaves out/.test(line));
}

async function evidenceOf(world: World): Promise<Evidence> {
  const { domain, told, outages, running } = world;
  const histories = await domain.until(domain.nodes[0]!.actors.histories());
  const errands = await domain.until(domain.nodes[0]!.actors.errandCommits());
  world.story.push(`${domain.now.toFixed(3)} == committed: ${JSON.stringify({ histories, errands })}`);
  return { told, outages, histories, errands, living: running.map((node) => world.labelOf(node)) };
}

/** The plan, and the faults and all that was told among the lines of the log. */
export function storyOf({ plan, story, domain, told }: World): string[] {
  const words = told.map(({ time, process, ...word }) => `${time.toFixed(3)} ${process} ${JSON.stringify(word)}`);
  const lines = [...words, ...story, ...domain.log];
  return [JSON.stringify(plan), ...lines.sort((one, other) => parseFloat(one) - parseFloat(other))];
}
