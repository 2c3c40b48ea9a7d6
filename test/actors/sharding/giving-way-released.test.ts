/** Rule Z3 beside release 0.4.0: the successors of a tentative leaver run that release, and fail just as it begins to leave. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { multicast, read, ready } from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import type { ActorActivity } from '../../../actors/testkit/simulation.js';
import { check } from '../../../lib/trace/check.js';
import { load, needing } from '../../system/processes/release.js';
import { upTo } from '../objects/scripted.js';
import { keysUpTo, type Lists, placementOf } from './kit.js';

const thisLibrary = { multicast, read, ready, spawnSharded, testDomain };
type Library = typeof thisLibrary;

/** The first five only call, and are a quorum. */
function domainOf(library: Library, replicas: number) {
  const keep = (got: unknown[], message: unknown): unknown[] => [...got, message];
  const props = { initialState: [], shards: replicas + 1, replicas, rebalanceAfter: 0 };
  const spawn = (system: Ref<never>, node: string): Lists =>
    library.spawnSharded(system, keep, 'lists', { ...props, replica: node > 'e' });
  return library.testDomain({ nodes: [], seed: 1, spawn });
}

/** The test kits of both releases, whose nodes all live in the simulation of this tree's. */
async function mixed(t: ExecutionContext, replicas: number, oldNames: string) {
  const former = await load<Library>('0.4.0', 'index.js', 'sharding/index.js', 'testkit/index.js');
  const [domain, old] = [await domainOf(thisLibrary, replicas), await domainOf(former, replicas)];
  const { simulation } = domain;
  const activities = [domain, old].map((each) => Reflect.get(each.simulation, 'activity') as () => ActorActivity);
  const activity = () => activities.map((each) => each()).find((each) => each !== 'none') ?? 'none';
  Object.assign(simulation, { activity, skip: () => false });
  old.simulation.processOf = (name) => simulation.processOf(name);
  const kitOf = (name: string) => (oldNames.includes(name) ? old : domain);
  const nodes = () => [...domain.nodes, ...old.nodes];
  t.teardown(() => nodes().forEach(({ name }) => kitOf(name).crash(name)));
  return {
    domain,
    kitOf,
    nodes,
    libraryOf: (name: string) => (oldNames.includes(name) ? former : thisLibrary),
    trace: () => [...domain.trace, ...old.trace].sort((x, y) => x.t - y.t),
    /** Waits until a node writes a record of this kind about a shard, and returns it. */
    untilRecord: async (kind: 'state-out' | 'leave') => {
      const [from, oldFrom] = [domain.trace.length, old.trace.length];
      const recent = () => [...domain.trace.slice(from), ...old.trace.slice(oldFrom)];
      const found = () => recent().find((each) => each.e === kind && each.g?.startsWith('lists+'));
      await domain.until(() => found() !== undefined);
      return found() as { p: string; g: string };
    },
  };
}

const setups = [
  { replicas: 1, oldNames: 'z', what: 'the successor runs' },
  { replicas: 1, oldNames: 'abcdez', what: 'all but the leaver run' },
  { replicas: 2, oldNames: 'abcdefz', what: 'two successors and all callers run' },
];

for (const { replicas, oldNames, what } of setups)
  for (const fault of ['a crash', 'a partition'])
    needing(test.serial, '0.4.0')(`a shard stays whole after ${fault} if ${what} release 0.4.0`, async (t) => {
      const { domain, kitOf, nodes, libraryOf, trace, untilRecord } = await mixed(t, replicas, oldNames);
      for (const name of 'abcdefg'.slice(0, 5 + replicas))
        await domain.until(libraryOf(name).ready(kitOf(name).start(name).system));
      const placements = () => nodes().map(({ actors }) => placementOf(actors));
      await domain.until(() => placements().every((each) => each?.isSettled && each.nodes.length === replicas));
      kitOf('z').start('z');
      await untilRecord('state-out');
      const actorsOf = (name: string): Lists => kitOf(name).node(name).actors;
      const send = (name: string, key: string, n: number) => libraryOf(name).multicast(actorsOf(name).of(key), n);
      const writing = { isOn: true };
      const writers = keysUpTo(18).map(async (key, i) => {
        let count = 0;
        while (writing.isOn) await send('abc'[i % 3]!, key, ++count).delivered;
        return { key, count };
      });
      const { p, g } = await untilRecord('leave');
      writing.isOn = false;
      const leaver = p.split('#')[0]!;
      t.false(oldNames.includes(leaver));
      const successors = nodes().flatMap(({ name }) => (name > 'e' && name !== leaver ? name : []));
      // a leaver that is cut off for a moment lets the others learn of the deaths before they hear of the leave
      domain.simulation.separate([fault === 'a crash' ? [leaver] : successors]);
      if (fault === 'a crash') for (const name of successors) kitOf(name).crash(name);
      await domain.advance(fault === 'a crash' ? 100 : 5000);
      domain.heal();
      await domain.advance(3000);
      const all = await domain.until(Promise.all(writers));
      const own = all.filter(({ key }) => `lists+${actorsOf('a').shardOf(key)}of${replicas + 1}` === g);
      t.not(own.length, 0);
      for (const { key, count } of own) {
        await domain.until(send('b', key, count + 1).delivered);
        const state = await domain.until(libraryOf('a').read(actorsOf('a').of(key), (got) => [...got]));
        t.deepEqual(state, upTo(count + 1), key);
      }
      t.deepEqual(check(trace(), { alive: nodes().map(({ id }) => id), oneClock: true }).violations, []);
    });
