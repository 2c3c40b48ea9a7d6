/**
 * A day without a crash: the hosts of a source leave in order while callers go on. The function names its targets
 * anew for each message, and sends through a helper. Its sweep has a bug.
 */
import { dispatch, type Ref } from 'nact';
import { groupRef, leaveDomain, type ReplicatedContext, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { jobs, topic } from '../../../actors/toolkit/index.js';
import { chance, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import { phrases } from '../../harness/phrases.js';

/** Who leaves, and what goes on meanwhile. */
export interface Departure {
  readonly hosts: 'a' | 'ab';
  readonly leavers: 'a' | 'ab';
  readonly target: 'actor' | 'topic' | 'jobs';
  /** The messages that a dispatches just before it leaves, and the most that c dispatches during the leave. */
  readonly own: number;
  readonly foreign: number;
  readonly hasSweep: boolean;
}

/** Draws a departure. */
export function departureOf(random: SimulationRandom): Departure {
  return {
    hosts: pick(random, ['a', 'ab'] as const),
    leavers: pick(random, ['a', 'ab'] as const),
    target: pick(random, ['actor', 'topic', 'jobs'] as const),
    own: integer(random, 1, 5),
    foreign: pick(random, [0, 3000]),
    hasSweep: chance(random, 0.3),
  };
}

/** Plays a departure. Returns what is wrong. */
export async function playDeparture(seed: number, plan: Departure): Promise<string | undefined> {
  const applied = new Set<string>();
  const arrived: string[] = [];
  let sweeps = 0;
  const pass = (system: Ref<never>, id: string, ctx: ReplicatedContext<string>): void => {
    if (id === 'sweep') throw new Error(`sweep ${++sweeps}`);
    applied.add(id);
    if (plan.target === 'actor') ctx.send(groupRef<string>(system, 'target'), id);
    else ctx.send(plan.target === 'topic' ? topic<string>(system, `news.${id}`) : jobs<string>(system, 'work'), id);
  };
  const spawn = (system: Ref<never>, node: string): Ref<string> => {
    const take = (id: string) => arrived.push(id);
    if (node === 'c') {
      spawnReplicated(system, (_: number, id: string) => take(id), 'target', { initialState: 0 });
      topic<string>(system, 'news.*').subscribe().subscribe(take);
      jobs(system, 'work', take);
    }
    if (!plan.hosts.includes(node)) return groupRef<string>(system, 'source');
    return spawnReplicated<number, string>(system, (n, id, ctx) => (pass(system, id, ctx), n + 1), 'source', {
      initialState: 0,
      deadline: () => (plan.hasSweep && sweeps <= 100 ? { at: 0, message: 'sweep' } : undefined),
    });
  };
  // with this delay some messages are under way at any moment
  const domain = await testDomain({ seed, spawn, network: { delay: [2, 5] } });
  try {
    await domain.advance(3000);
    if (sweeps > 100) return 'a deadline at which the function throws spins';
    for (let n = 0; n < plan.own; n++) dispatch(domain.node('a').actors, `a${n}`);
    const left = Promise.all([...plan.leavers].map((node) => leaveDomain(domain.node(node).system)));
    for (let n = 0; n < plan.foreign && domain.nodes.some(({ name }) => plan.leavers.includes(name)); n++) {
      dispatch(domain.node('c').actors, `c${n}`);
      await domain.advance(1);
    }
    await domain.until(left);
    for (let before = -1; before < arrived.length; await domain.advance(3000)) before = arrived.length;
    const omission = domain.log.find((line) => phrases('is left out').test(line) && !line.includes('sweep'));
    const isWhole = applied.size >= plan.own && [...applied].sort().join() === arrived.sort().join();
    return omission ?? (isWhole ? undefined : `${arrived.length} sends of ${applied.size} have arrived`);
  } finally {
    for (const { name } of domain.nodes) domain.crash(name);
  }
}
