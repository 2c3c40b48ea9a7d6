/** Plays one seed: a random program of groups that send to each other and keep timers, under faults. */
import { inspect } from 'node:util';
import { explain, read } from '../../../actors/index.js';
import { createRandom, fork } from '../../../transport/simulation/random.js';
import { planned, unlessPlanned } from '../ticking/metronome.js';
import { phrases } from '../../harness/phrases.js';
import { farMillis } from './actor.js';
import { excuses } from './excuses.js';
import { storm } from './faults.js';
import { faultsIn, type Outcome } from './oracle.js';
import { type GroupPlan, planOf } from './plan.js';
import { World } from './world.js';
import { departureOf, playDeparture } from './departure.js';
import { pipelineOf, playPipeline } from './pipeline.js';

/** Plays a seed, and judges it by the trace checker and by the oracle. */
export async function play(seed: number, hasVoters = false): Promise<{ world: World; violation: string | undefined }> {
  const random = createRandom(seed);
  const world = await World.open(seed, planOf(fork(random), hasVoters), random);
  let violation: string | undefined;
  try {
    await storm(world);
    violation = await judge(world);
  } catch (error) {
    violation = error instanceof Error ? error.message : inspect(error);
  }
  for (const node of world.running) world.domain.crash(node);
  return { world, violation: violation ?? (await ordinaryDay(seed, world)) };
}

/** Each seed also plays a day without a crash. A pipeline takes the longest, so only each fifth seed has one. */
async function ordinaryDay(seed: number, world: World): Promise<string | undefined> {
  const random = fork(createRandom(seed));
  const plan = seed % 5 === 0 ? pipelineOf(random) : departureOf(random);
  world.count('stages' in plan ? 'pipelines with a slow end' : 'departures of a source');
  const fault = await ('stages' in plan ? playPipeline(seed, plan) : playDeparture(seed, plan)).catch(String);
  return fault && `${fault}, in ${JSON.stringify(plan)}`;
}

async function judge(world: World): Promise<string | undefined> {
  const { domain, plan } = world;
  await world.conductor?.finish();
  const waiting = () =>
    plan.groups.flatMap(({ name }) =>
      world.membersOf(name).flatMap((member) => {
        const { sends, timers } = explain(member);
        return sends || (timers && timers.nextIn < farMillis / 2) ? `${name}: ${inspect({ sends, timers })}` : [];
      }),
    );
  for (let seconds = 0; waiting().length > 0 || domain.missing() !== undefined; seconds++) {
    if (seconds === 60) return `it never ends: ${waiting().join(', ') || String(domain.missing())}`;
    await domain.advance(1000);
  }
  await domain.expectConverged().catch(unlessPlanned);
  const { antecedents, excused } = domain.check();
  const { SEND, TIMER } = antecedents;
  for (const { sentence, events } of excused) {
    // the oracle names the losses itself, but knows no positions
    if (sentence !== excuses.otherOrder) world.count(`sends that the checker excuses by '${sentence}'`);
    else world.excused.push({ name: sentence, covers: events.map((step) => JSON.stringify(step)) });
  }
  world.count('SEND', SEND);
  world.count('TIMER', TIMER);
  const outcomes: Outcome[] = [];
  for (const group of plan.groups) outcomes.push(await outcomeOf(world, group));
  const [offBeat] = outcomes.flatMap(
    ({ name, books, lostAt }, i) => world.conductor?.faultsOf(name, books.score, { ...plan.groups[i]!, lostAt }) ?? [],
  );
  if (offBeat !== undefined) return offBeat;
  const stuck = outcomes.find(
    ({ name, books }) => books.pending.length !== (explain(world.membersOf(name)[0]!).timers?.count ?? 0),
  );
  const complaint = domain.log.find(
    (line) =>
      /EffectRefused/.test(line) ||
      phrases(
        'a bug',
        'cannot be understood',
        'cannot be decoded',
        'differ at',
        'differs from the others',
        'fetches the whole state',
      ).test(line),
  );
  return (
    faultsIn(outcomes, world.excused)[0] ?? (stuck && `${stuck.name} has other timers than it has set`) ?? complaint
  );
}

async function outcomeOf(world: World, { name, isDurable }: GroupPlan): Promise<Outcome> {
  const books = await world.domain.until(read(world.membersOf(name)[0]!, (state) => structuredClone(state)));
  const witness = world.witnesses.get(name)!;
  const returns = world.domain.log.filter((line) => line.includes(`'${name}' goes on with the state of`));
  // the log rounds its times
  const losses = [...[...witness.lives.values()].slice(1), ...returns.map((line) => parseFloat(line) + 0.001)];
  const lostAt = Math.max(...(isDurable ? [world.forcedAt] : losses));
  world.count(lostAt < 0 ? 'groups that are intact' : 'groups that may have lost a part');
  return { name, books, witness, lostAt };
}

/** The plan, and the faults among the lines of the log. */
export function storyOf({ plan, story, domain }: World): string[] {
  const lines = [...story, ...domain.log.filter((line) => !line.includes(planned))];
  return [JSON.stringify(plan), ...lines.sort((one, other) => parseFloat(one) - parseFloat(other))];
}
