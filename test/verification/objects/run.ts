/** Plays one seed: the workload of objects, under faults. */
import { messageOf } from '../../../transport/errors.js';
import { createRandom, fork } from '../../../transport/simulation/random.js';
import { phrases } from '../../harness/phrases.js';
import { faultsIn, figuresOf } from './checker/check.js';
import { storm } from './faults.js';
import { leftoversAt, removeOrphansAt } from './leftovers.js';
import { bookingsAt } from './payment.js';
import { planOf } from './plan.js';
import type { Evidence } from './told.js';
import { World } from './world.js';

/** Memos and sessions must be gone after so long a rest, in milliseconds. */
const sweptMillis = 15 * 60_000;
/** The last rest ends at the first look that finds nothing left. Any call ends within the time between two looks. */
const lookMillis = 60_000;
/** A verdict shows so many violations of each part, so that a frequent one does not hide the others. */
const shownMax = 8;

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
  world.payers.repeatAll();
  world.patron?.repeatAll();
  await world.conductor?.finish();
  await domain.advance(2 * lookMillis);
  const offBeat = world.conductor ? await world.faultsOfMetronomes(world.conductor) : [];
  if (offBeat.length > 0) return offBeat.slice(0, shownMax).join('\n');
  for (const { system } of domain.nodes) await domain.until(removeOrphansAt(system));
  await domain.advance(sweptMillis - 2 * lookMillis);
  // a call would end its node's session, and so hide one that was left behind
  const leftovers = await leftoversIn(world, 'after the faults');
  // each key must serve each node again
  for (const { actors } of domain.nodes) actors.callAll();
  const failures = await domain.until(Promise.all(domain.nodes.map(({ actors }) => actors.errands.callAll())));
  const unserved = failures.flat().map((why) => `SERVED: a closing call has failed: ${why}`);
  for (let left = sweptMillis; left > 0; left -= lookMillis) {
    await domain.advance(lookMillis);
    if ((await leftoversIn(world, '')).length === 0) break;
  }
  const evidence = await evidenceOf(world);
  for (const [what, count] of figuresOf(evidence)) counts.set(what, count);
  const found = [faultsIn(evidence), leftovers, unserved, await leftoversIn(world, 'after the closing calls')];
  const shown = found.flatMap((faults) => faults.slice(0, shownMax));
  if (shown.length > 0) return shown.join('\n');
  await domain.expectConverged();
  return domain.log.find(
    (line) =>
      /TypeError/.test(line) ||
      phrases(
        'a bug',
        'cannot be understood',
        'cannot be decoded',
        'differ at',
        'differs from the others',
        'leaves out',
      ).test(line),
  );
}

async function leftoversIn({ domain, plan }: World, when: string): Promise<string[]> {
  const hasLastingKeys = plan.props.durable === true && plan.props.rememberFor === undefined;
  const found = await domain.until(Promise.all(domain.nodes.map(({ system }) => leftoversAt(system, hasLastingKeys))));
  return [...new Set(found.flat())].map((each) => `SWEPT: ${when}, ${each}`);
}

async function evidenceOf(world: World): Promise<Evidence> {
  const { domain, told, outages, running } = world;
  const histories = await domain.until(domain.nodes[0]!.actors.histories());
  const errands = await domain.until(domain.nodes[0]!.actors.errandCommits());
  const bookings = await domain.until(bookingsAt(domain.nodes[0]!.actors));
  world.story.push(`${domain.now.toFixed(3)} == committed: ${JSON.stringify({ histories, errands, bookings })}`);
  return { told, outages, histories, errands, bookings, living: running.map((node) => world.labelOf(node)) };
}
