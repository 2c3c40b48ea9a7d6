/** Rehearses a deploy: replaces the nodes of a test as a careful operator would. */
import type { Ref } from 'nact';
import { optionsFault } from '../../transport/options.js';
import { between, fork, pick, shuffled } from '../../transport/simulation/random.js';
import { isCount } from '../storage/codec/send-batch.js';
import { hostOf } from '../groups/host/registry.js';
import { describeVersions } from '../groups/admin/versions.js';
import { readiness } from '../groups/api/writable.js';
import { MembersStopped, Misused, NotInTime, show } from './errors.js';
import type { TestNode } from './node.js';
import type { Simulation } from './simulation.js';
import { tryUpgrades } from './upgrades.js';

/**
 * Options of {@link TestDomain.deploy}.
 *
 * @example
 * ```ts
 * const options: DeployOptions<GroupRef<Change, Stock>> = {
 *   crashes: 2,
 *   during: ({ actors }) => multicast(actors, { sku: 'tea', n: 1 }).stable,
 * };
 * ```
 */
export interface DeployOptions<Actors> {
  /** So many times a node crashes, and starts its program again. The seed picks node and moment. Default 0. */
  readonly crashes?: number | undefined;
  /**
   * The load. It is called with a ready node about ten times a simulated second. If it throws, so does the deploy.
   * Its promise may reject only if that node has been stopped.
   */
  readonly during?: ((node: TestNode<Actors>) => unknown) | undefined;
  /** All nodes crash and start together, so the new program has to replay the old logs. Default false. */
  readonly atOnce?: boolean | undefined;
}

/** What a deploy uses of a test domain. */
interface Site<Actors> extends Record<'start' | 'crash' | 'leave', (name: string) => unknown> {
  readonly seed: number;
  readonly now: number;
  readonly simulation: Simulation;
  readonly log: readonly string[];
  readonly nodes: readonly TestNode<Actors>[];
  advance(millis: number): Promise<void>;
  until(what: Promise<unknown>): Promise<unknown>;
  expectConverged(): Promise<void>;
}

/** The pace of the load, the time for replicas to compare after each step, and the limit of each wait. */
const millis = { tick: 100, compare: 3000, within: 60_000 };

/** See {@link TestDomain.deploy}. `install` gives a node the new program, and `halt` throws if replicas have differed. */
export async function rollOut<Actors>(
  domain: Site<Actors>,
  options: DeployOptions<Actors>,
  { install, halt }: { install: (name: string) => void; halt: () => void },
): Promise<void> {
  checkOptions(options);
  const { crashes = 0, during, atOnce } = options;
  const [random, logged] = [fork(domain.simulation.random), domain.log.length];
  const [calls, failures]: [Promise<unknown>[], unknown[]] = [[], []];
  const stopped = new Set<TestNode<Actors>>();
  const load = (): void => {
    const ready = domain.nodes.filter(({ system }) => readiness(system).isReady);
    if (!during || ready.length === 0) return;
    const node = pick(random, ready);
    calls.push(Promise.resolve(during(node)).catch((error: unknown) => stopped.has(node) || failures.push(error)));
  };
  const pass = async (time: number): Promise<void> => {
    for (let left = time; left > 0; left -= millis.tick) {
      await domain.advance(Math.min(left, millis.tick));
      halt();
      refuseStops(domain, logged);
      load();
    }
  };
  const waitFor = async (reasonsOf: (system: Ref<never>) => readonly string[]): Promise<void> => {
    for (const deadline = domain.now + millis.within; ;) {
      await pass(millis.tick);
      const reasons = domain.nodes.flatMap(({ name, system }) => reasonsOf(system).map((why) => `${name}: ${why}`));
      if (reasons.length === 0) return;
      if (domain.now > deadline) throw new NotInTime(`the deploy (${reasons.join('; ')})`, millis.within, domain.seed);
    }
  };
  const restart = async (names: readonly string[], how: 'crash' | 'leave'): Promise<void> => {
    for (const node of domain.nodes) if (names.includes(node.name)) stopped.add(node);
    await Promise.all(names.map(async (name) => domain[how](name)));
    for (const name of names) domain.start(name);
    await waitFor((system) => readiness(system).reasons);
  };
  const names = domain.nodes.map(({ name }) => name);
  const steps = atOnce ? [names] : shuffled(random, names).map((name) => [name]);
  const unlucky = Array.from({ length: crashes }, () => pick(random, steps));
  await pass(1000);
  await waitFor((system) => readiness(system).reasons);
  for (const step of steps) {
    step.forEach(install);
    await restart(step, atOnce ? 'crash' : 'leave');
    for (const _ of unlucky.filter((each) => each === step)) {
      // the switch comes within this second after the last step
      await pass(between(random, 0, 1000));
      await restart([pick(random, names)], 'crash');
    }
    await pass(millis.compare);
  }
  await waitFor(switchesDue);
  await tryUpgrades(domain);
  await domain.until(Promise.all(calls));
  await domain.expectConverged();
  if (failures.length > 0) throw failures[0];
}

function checkOptions(options: DeployOptions<never>): void {
  const fault = optionsFault('deploy', options, ['crashes', 'during', 'atOnce']);
  if (fault !== null) throw new Misused(fault);
  const { crashes = 0, during = () => undefined, atOnce = false } = options;
  if (!isCount(crashes)) throw new Misused(`crashes must be a whole number from 0, not ${show(crashes)}`);
  if (typeof during !== 'function') throw new Misused(`during must be a function of a node, not ${show(during)}`);
  if (typeof atOnce !== 'boolean') throw new Misused(`atOnce must be true or false, not ${show(atOnce)}`);
}

/** Throws if the log, from this line on, says that a program cannot take the state over. */
function refuseStops({ log, seed }: Site<unknown>, from: number): void {
  const line = log.slice(from).find((each) => /it needs version|its upgrade threw|stops, because/.test(each));
  const [, node = '', why, group = ''] = /^\S+ (\S+) \S+ (.*?'(.*?)'.*)/.exec(line ?? '') ?? [];
  if (why !== undefined) throw new MembersStopped([{ group, node, why }], seed, 'the deploy has failed');
}

/** The groups that will get rid of an old version without anybody's word. */
function switchesDue(system: Ref<never>): string[] {
  return [...hostOf(system).members.values()].flatMap((member) => {
    const { nodes, unneeded, waiting } = describeVersions(member);
    const isDue = waiting?.endsWith('may return') ?? new Set(Object.values(nodes).flat()).size > unneeded.length + 1;
    return isDue ? `'${member.group}' still needs an old version` : [];
  });
}
