/** Plays one seed: the workload of transactions, with the plans and the faults of `npm run verify -- objects`. */
import type { Ref } from 'nact';
import { messageOf } from '../../../transport/errors.js';
import { createRandom, fork, pick } from '../../../transport/simulation/random.js';
import { Arena } from '../objects/arena.js';
import { storm } from '../objects/faults.js';
import { planOf } from '../objects/plan.js';
import type { Surroundings } from '../objects/surroundings.js';
import type { Program } from '../objects/workload.js';
import { faultsIn, figuresOf } from './checker/check.js';
import type { Order } from './object.js';
import { alarming, unfinishedAt } from './rest.js';
import type { Word } from './told.js';
import { Workload } from './workload.js';

/** All work must end so long after the last fault, in milliseconds. */
const restMillis = 120_000;
/** A verdict shows so many violations of each property, so that a frequent one does not hide the others. */
const shownMax = 3;

/** A run. */
export class World extends Arena<Workload, Word> {
  readonly aims = ['run', 'visit', 'visited', 'return', 'return', 'result'] as const;
  readonly #unrepeated: Order[] = [];

  protected spawn(system: Ref<never>, program: Program, around: Surroundings<Word>): Workload {
    return new Workload(system, program, around, this.#unrepeated);
  }
}

/** Plays a seed, and judges it by the history, by what is left, by the trace checker and by the log. */
export async function play(
  seed: number,
  hasVoters = false,
  course = (world: World) => storm(world, [2, 3]),
): Promise<{ world: World; violation: string | undefined }> {
  const random = createRandom(seed);
  const plan = { ...planOf(seed, fork(random), hasVoters), keys: pick(random, [4, 6, 10]) };
  const world = new World(seed, plan, random);
  const violation = await world
    .rest()
    .then(() => course(world))
    .then(() => judge(world))
    .catch(messageOf);
  for (const node of world.running) world.kill(node, 'crash');
  return { world, violation };
}

/** Waits until no work is left. Gives what stays. */
async function drain({ domain }: World): Promise<string[]> {
  for (const end = domain.now + restMillis; ;) {
    await domain.advance(1000);
    const left = await domain.until(
      Promise.all(domain.nodes.map(({ system, actors }) => unfinishedAt(system, actors))),
    );
    if (left.flat().length === 0 || domain.now > end) return left.flat();
  }
}

async function judge(world: World): Promise<string | undefined> {
  const { domain, told, outages, running } = world;
  const { actors } = pick(world.random, domain.nodes);
  // the closing calls would wound a forgotten holder, and mend the entries of indexes
  const left = await drain(world);
  if (left.length > 0) return summaryOf(left);
  const faults = await domain.until(actors.faultsInIndexes());
  await domain.until(Promise.allSettled(domain.nodes.map((node) => node.actors.callAll())));
  faults.push(...(await drain(world)));
  faults.push(...(await domain.until(Promise.all(domain.nodes.map((node) => node.actors.watcher.lag())))).flat());
  const lists = await domain.until(actors.lists());
  const evidence = { told, outages, lists, living: running.map((node) => world.labelOf(node)) };
  for (const [what, count] of figuresOf(evidence)) world.counts.set(what, count);
  faults.push(...faultsIn(evidence));
  if (faults.length > 0) return summaryOf(faults);
  await domain.expectConverged();
  return domain.log.find((line) => alarming.test(line));
}

function summaryOf(faults: readonly string[]): string {
  const distinct = [...new Set(faults)];
  const properties = new Set(distinct.map((fault) => fault.slice(0, fault.indexOf(':') + 1)));
  return [...properties]
    .flatMap((name) => distinct.filter((each) => each.startsWith(name)).slice(0, shownMax))
    .join('\n');
}
