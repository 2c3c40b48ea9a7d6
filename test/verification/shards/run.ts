/** Plays one seed: a random program of keyed actors, under faults. */
import { inspect } from 'node:util';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { read } from '../../../actors/index.js';
import { lostShard } from '../../../actors/testkit/convergence.js';
import { parseShardGroup } from '../../../lib/shard-names.js';
import type { Traced } from '../../../lib/trace/format.js';
import { between, createRandom, fork } from '../../../transport/simulation/random.js';
import { planned, unlessPlanned } from '../ticking/metronome.js';
import { phrases } from '../../harness/phrases.js';
import { type Books, hub, type Keyed, lastingKeys } from './actor.js';
import { storm } from './faults.js';
import { faultInSends } from './oracle.js';
import { planOf } from './plan.js';
import { repair } from './repair.js';
import { World } from './world.js';

/** Plays a seed, and judges it by the oracle and by the trace checker. */
export async function play(
  seed: number,
  hasVoters = false,
  course = storm,
): Promise<{ world: World; violation: string | undefined }> {
  const random = createRandom(seed);
  const world = new World(seed, planOf(fork(random), hasVoters), random);
  let violation: string | undefined;
  try {
    for (const node of world.roster) {
      world.start(node);
      await world.domain.advance(between(random, 0, 300));
      await world.burst();
    }
    await repair(world);
    await course(world);
    violation = await judge(world);
  } catch (error) {
    violation = world.traffic.faults[0] ?? (error instanceof Error ? error.message : inspect(error));
  }
  for (const node of world.running) world.domain.crash(node);
  return { world, violation };
}

async function judge(world: World): Promise<string | undefined> {
  const { domain, plan, traffic, broken } = world;
  const keyed = domain.nodes[0]!.actors.keyed!;
  await world.conductor?.finish();
  const books = await booksAtRest(world, keyed);
  await domain.expectConverged().catch(unlessPlanned);
  // the report of a planned throw hides that of a loss
  const loss = lostShard(domain.nodes.map(({ system }) => hostOf(system)));
  if (loss) throw loss;
  const { antecedents, excused } = domain.check();
  for (const {
    sentence,
    events: [fork],
  } of excused.filter(({ property }) => property === 'KEY-KEPT')) {
    const { g } = fork as Traced & { e: 'keyed' };
    if (!broken.has(parseShardGroup(g)!.shard)) return `${g} has lost messages, although its latest copy has survived`;
    world.count(`KEY-KEPT excuses a fork: ${sentence}`);
  }
  for (const property of ['KEY-HISTORY', 'KEY-KEPT'] as const) world.count(property, antecedents[property]);
  const intact = new Map([...books].filter(([key]) => !broken.has(key === hub ? hub : keyed.shardOf(key))));
  world.count('actors whose sends were compared', intact.size);
  for (const key of lastingKeys(plan)) {
    const oracle = traffic.oracleOf(keyed.shardOf(key), key);
    const fault = oracle.faultInSafe(books.get(key)!.got, oracle.owed);
    if (fault !== undefined) return `in the end, at ${key} in shard ${keyed.shardOf(key)}: ${fault}`;
    const lostAt = world.lostAt.get(keyed.shardOf(key)) ?? -Infinity;
    const [offBeat] = world.conductor?.faultsOf(key, books.get(key)!.score, { ...plan, lostAt }) ?? [];
    if (offBeat !== undefined) return offBeat;
  }
  const keys = await domain.until(keysOf(keyed));
  const undead = traffic.removed.find((key) => keys.includes(key) && !broken.has(keyed.shardOf(key)));
  if (undead !== undefined) return `${undead} was removed, and is there`;
  // a replay of a log, or of a copy's undelivered messages (H3), must leave out what throws, and says so
  const replayed = new RegExp(`of its (log|last life), as its function threw: Error: ${planned}`);
  const unplanned = domain.log.filter((line) => !replayed.test(line));
  const complaint = unplanned.find(
    (line) =>
      /TypeError|EffectRefused/.test(line) ||
      phrases(
        'a bug',
        'cannot be understood',
        'cannot be decoded',
        'differ at',
        'differs from the others',
        'leaves out',
      ).test(line),
  );
  return traffic.faults[0] ?? faultInSends(intact) ?? complaint;
}

/** The books of the lasting keys and of the hub, once no timer and no send is left. */
async function booksAtRest({ domain, plan }: World, keyed: Keyed): Promise<Map<string, Books>> {
  const member = domain.nodes.find(({ actors }) => actors.hub)!.actors.hub!;
  const refs = [...lastingKeys(plan).map((key) => [key, keyed.of(key)] as const), [hub, member] as const];
  const readAll = () =>
    Promise.all(refs.map(([key, ref]) => read(ref, (books) => [key, { ...books }] as const, { linearizable: true })));
  let last = '';
  for (let seconds = 0; seconds < 60; seconds++) {
    await domain.until(() => domain.missing() === undefined);
    const all = await domain.until(readAll());
    const lengths = all.map(([, { got }]) => got.length).join();
    const isQuiet = all.every(([, { pending }]) => pending.length === 0);
    if (isQuiet && lengths === last) return new Map(all);
    last = lengths;
    if (!isQuiet) await domain.advance(1000);
  }
  throw new Error('a timer never fires');
}

async function keysOf(keyed: Keyed): Promise<string[]> {
  const keys: string[] = [];
  for await (const key of keyed.keys()) keys.push(key);
  return keys;
}

/** The plan, and the faults among the lines of the log. */
export function storyOf({ plan, story, domain }: World): string[] {
  const lines = [...story, ...domain.log];
  return [JSON.stringify(plan), ...lines.sort((one, other) => parseFloat(one) - parseFloat(other))];
}
