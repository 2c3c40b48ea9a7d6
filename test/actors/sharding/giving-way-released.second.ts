/** Rule Z3 beside the last release: the successors of a tentative leaver run that, and fail just as it begins to leave. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { multicast, read, ready } from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { check } from '../../../lib/trace/check.js';
import { lastRelease, needing } from '../../system/processes/release.js';
import { mixedDomain } from '../deploying/last-release.js';
import { upTo } from '../objects/scripted.js';
import { keysUpTo, type Lists, placementOf } from './kit.js';

const thisLibrary = { multicast, read, ready, spawnSharded };

/** The first five nodes only call, and are a quorum. */
async function mixed(t: ExecutionContext, replicas: number, oldNames: string) {
  const keep = (got: unknown[], message: unknown): unknown[] => [...got, message];
  const props = { initialState: [], shards: replicas + 1, replicas, rebalanceAfter: 0 };
  const spawn = (system: Ref<never>, node: string, library = thisLibrary): Lists =>
    library.spawnSharded(system, keep, 'lists', { ...props, replica: node > 'e' });
  const { domain, last: old, library: former } = await mixedDomain(t, { seed: 1, spawn });
  const kitOf = (name: string) => (oldNames.includes(name) ? old : domain);
  const nodes = () => [...domain.nodes, ...old.nodes];
  return {
    domain,
    kitOf,
    nodes,
    libraryOf: (name: string) => (oldNames.includes(name) ? former : thisLibrary),
    trace: () => [...domain.trace, ...old.trace].sort((x, y) => x.t - y.t),
    /** Waits for a record of this kind about a shard, and returns it. A leave counts only if it is of this tree. */
    untilRecord: async (kind: 'state-out' | 'leave') => {
      const [from, oldFrom] = [domain.trace.length, old.trace.length];
      const recent = () => [...domain.trace.slice(from), ...(kind === 'leave' ? [] : old.trace.slice(oldFrom))];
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
    needing(test.serial, lastRelease)(`a shard stays whole after ${fault} if ${what} the last release`, async (t) => {
      const { domain, kitOf, nodes, libraryOf, trace, untilRecord } = await mixed(t, replicas, oldNames);
      for (const name of 'abcdefg'.slice(0, 5 + replicas))
        await domain.until(libraryOf(name).ready(kitOf(name).start(name).system));
      const placements = () => nodes().map(({ actors }) => placementOf(actors));
      await domain.until(() => placements().every((each) => each?.isSettled && each.nodes.length === replicas));
      kitOf('z').start('z');
      await untilRecord('state-out');
      const actorsOf = (name: string): Lists => kitOf(name).node(name).actors;
      const send = (name: string, key: string, n: number) => libraryOf(name).multicast(actorsOf(name).of(key), n);
      const groupOf = (key: string) => `lists+${actorsOf('a').shardOf(key)}of${replicas + 1}`;
      const writing = { isOn: true };
      const writers = keysUpTo(18).map(async (key, i) => {
        let count = 0;
        try {
          while (writing.isOn) await send('abc'[i % 3]!, key, ++count).delivered;
          return { key, count, isInDoubt: false };
        } catch (error) {
          // a leave that is decided in spite of the cut leaves the shard to the successors, until the cut heals
          const hasLeft = domain.trace.some((each) => each.e === 'left' && each.g === groupOf(key));
          if (fault === 'a crash' || !hasLeft || (error as Error).name !== 'ShardLost') throw error;
          return { key, count, isInDoubt: true };
        }
      });
      const { p, g } = await untilRecord('leave');
      writing.isOn = false;
      const leaver = p.split('#')[0]!;
      const successors = nodes().flatMap(({ name }) => (name > 'e' && name !== leaver ? name : []));
      // a leaver that is cut off for a moment lets the others learn of the deaths before they hear of the leave
      domain.simulation.separate([fault === 'a crash' ? [leaver] : successors]);
      if (fault === 'a crash') for (const name of successors) kitOf(name).crash(name);
      await domain.advance(fault === 'a crash' ? 100 : 5000);
      domain.heal();
      await domain.advance(3000);
      const all = await domain.until(Promise.all(writers));
      const own = all.filter(({ key }) => groupOf(key) === g);
      t.not(own.length, 0);
      for (const { key, count, isInDoubt } of own) {
        await domain.until(send('b', key, count + 1).delivered);
        const state = await domain.until(libraryOf('a').read(actorsOf('a').of(key), (got) => [...got]));
        const owed = upTo(count + 1).filter((n) => n !== count || !isInDoubt || state.includes(n));
        t.deepEqual(state, owed, key);
      }
      t.deepEqual(check(trace(), { alive: nodes().map(({ id }) => id), oneClock: true }).violations, []);
    });
