/** Plays one seed, and judges it. */
import { inspect } from 'node:util';
import { finding } from '../../../actors/operations/checker/finding.js';
import { lease } from '../../../actors/operations/checker/properties/lease.js';
import { createRandom, fork } from '../../../transport/simulation/random.js';
import type { Excused } from '../excusing/tally.js';
import { phrases } from '../../harness/phrases.js';
import { judge } from './checker.js';
import { faultNames, storm } from './faults.js';
import type { Violation } from './findings.js';
import { type Choices, planOf } from './plan.js';
import { World } from './world.js';

/** A broken property of the checker, or the trace checker's `LEASE`. A node that meets a bug or throws breaks `RUNS`. */
export type Problem = Omit<Violation, 'property'> & { readonly property: Violation['property'] | 'LEASE' };

/** A run that is over. */
export interface Played {
  readonly world: World;
  /** In the order of their times. */
  readonly problems: readonly Problem[];
  readonly excused: readonly Excused[];
  /** The reads that were answered under a lease, and so without a message. */
  readonly quietReads: number;
}

/** Plays the faults that the seed chooses, or a course of the caller's. */
export async function play(
  seed: number,
  choices: Choices,
  course = (world: World) => storm(world, choices.faults ?? faultNames(choices.leases)),
): Promise<Played> {
  const random = createRandom(seed);
  const world = await World.open(seed, planOf(fork(random), choices), random);
  const { domain, facts, plan } = world;
  const problems: Problem[] = [];
  const broke = (at: number, detail: string) => problems.push({ property: 'RUNS', at, detail });
  await course(world).catch((error: unknown) => broke(domain.now, inspect(error)));
  world.tell('finished', {});
  const { violations, excused } = judge(facts, plan);
  problems.push(...violations);
  for (const line of domain.log) if (phrases('a bug').test(line)) broke(parseFloat(line), line);
  const leases = finding('LEASE');
  lease(leases, domain.trace);
  for (const { sentence: detail, events } of leases.violations)
    problems.push({ property: 'LEASE', at: (events.at(-1)?.t ?? 0) / 1e6, detail });
  const quietReads = domain.trace.filter((record) => record.e === 'leased' && record.pos !== undefined).length;
  // frees the memory
  world.running.clear();
  for (const node of domain.nodes) domain.crash(node);
  return { world, quietReads, excused, problems: problems.sort((one, other) => one.at - other.at) };
}
