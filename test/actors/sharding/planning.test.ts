/** The placement's function, without nodes: rules Z2 to Z4 and Z6. planner.ts checks each step. */
import test from 'ava';
import type { History } from '../../../actors/sharding/history.js';
import { activeHosts, isLost, type SharedSettings } from '../../../actors/sharding/placement/state.js';
import { createRandom, integer, pick } from '../../../transport/simulation/random.js';
import { Planner } from './planner.js';

function settledOn(nodes: string, terms: Partial<SharedSettings> = {}, seed = 1): Planner {
  const planner = new Planner(terms, seed);
  for (const node of nodes) planner.join(node);
  planner.settle();
  return planner;
}

/** Hosts come, leave and crash in the middle of moves. No crash takes the last holder of a shard. */
function shaken(seed: number): Planner {
  const random = createRandom(seed);
  const terms = { shards: integer(random, 1, 20), replicas: integer(random, 1, 4), moves: integer(random, 1, 3) };
  const planner = new Planner(terms, seed);
  const { state } = planner;
  const zones = integer(random, 1, 4);
  for (let step = 0; step < 14; step++) {
    const active = activeHosts(state);
    const what = active.length <= terms.replicas ? 'join' : pick(random, ['join', 'join', 'leave', 'crash', 'wait']);
    const node = what === 'join' ? `n${step}` : pick(random, active);
    const isSpare = state.slots.every(({ holders }) => holders.join() !== node);
    if (what === 'join') planner.join(node, `zone ${integer(random, 1, zones)}`);
    else if (what === 'leave') planner.report(node, { isLeaving: true });
    else if (what === 'crash' && isSpare) planner.crash(node);
    else planner.wait(5000);
    for (let left = pick(random, [0, 2, 10, 50]); left > 0; left--) planner.arrive();
  }
  planner.settle();
  return planner;
}

test('Z2, Z3, Z4: after any joins, leaves and crashes the placement is whole, spread, even, and at a fixed point', (t) => {
  for (let seed = 1; seed <= 120; seed++) {
    const planner = shaken(seed);
    const { state, terms } = planner;
    const nodes = activeHosts(state);
    const zoneOf = (node: string) => state.hosts.get(node)?.zone;
    const zones = new Set(nodes.map(zoneOf));
    for (const { holders } of state.slots) {
      t.is(holders.length, terms.replicas, `seed ${seed}`);
      t.is(new Set(holders.map(zoneOf)).size, Math.min(terms.replicas, zones.size), `seed ${seed}`);
    }
    for (const zone of zones) {
      const loads = nodes.filter((node) => zoneOf(node) === zone).map((node) => planner.load(node));
      t.true(Math.max(...loads) - Math.min(...loads) <= 1, `seed ${seed}: ${loads.join(' ')}`);
    }
    t.true(state.isBalanced, `seed ${seed}`);
    state.isBalanced = false;
    planner.report(nodes[0]!, {});
    t.deepEqual(planner.incoming, [], `seed ${seed}`);
  }
});

// akka/akka-core#26012: two shards on three nodes could move for ever
test('Z2: loads that differ by one stay as they are', (t) => {
  const planner = settledOn('ab', { shards: 2, replicas: 1 });
  planner.join('c');
  t.deepEqual(planner.settle(), []);
});

test('Z2: a joiner takes its share and nothing else moves; a crash moves little more than its shards', (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const planner = settledOn('abcdefg'.slice(0, 3 + (seed % 5)), { shards: 20 + seed }, seed);
    planner.join('x');
    const share = Math.floor((3 * planner.terms.shards) / planner.state.hosts.size);
    t.is(planner.settle().join(''), 'x'.repeat(share), `seed ${seed}`);
    const load = planner.load('a');
    planner.crash('a');
    const moved = planner.settle().length;
    t.true(moved <= 1.5 * load, `seed ${seed}: ${moved} for ${load}`);
  }
});

test('Z2: the replicas of a shard go to different machines', (t) => {
  const planner = new Planner({ replicas: 2 });
  for (const node of ['a1', 'a2', 'a3', 'b1']) planner.join(node, '', node.charAt(0));
  planner.settle();
  t.is(planner.load('b1'), 8);
});

test('Z3: no time makes a holder leave before its successor has the shard', (t) => {
  const planner = settledOn('a', { shards: 2, replicas: 1 });
  planner.join('b');
  planner.wait(10 ** 9);
  planner.report('a', {});
  t.deepEqual([planner.incoming.length, planner.load('a')], [1, 2]);
});

test('Z4: the shards with the fewest holders are repaired first', (t) => {
  const planner = settledOn('abcde', { shards: 20, moves: 1 });
  planner.crash('a', 'b');
  const holdersOf = ([shard]: readonly [number, string]) => planner.state.slots[shard]?.holders.length;
  t.deepEqual(planner.incoming.map(holdersOf).sort().slice(0, 2), [1, 1]);
});

test('Z4: balance waits for repair', (t) => {
  const planner = new Planner({ shards: 20, replicas: 2, moves: 1, rebalanceAfter: 0 });
  for (const node of 'abc') {
    planner.join(node, node);
    planner.settle();
  }
  planner.crash('c');
  // the spread leaves b as the only place for a's shards, so these two are idle while the repair lasts
  planner.join('a2', 'a');
  planner.join('a3', 'a');
  t.notThrows(() => planner.settle());
});

test('Z4: after a departure, balance waits for the calm', (t) => {
  const planner = settledOn('abcd');
  planner.crash('a');
  planner.drain();
  planner.join('e');
  planner.wait(4999);
  t.deepEqual(planner.incoming, []);
  planner.wait(1);
  t.not(planner.incoming.length, 0);
});

const history = (origin: string, ...points: History['points']): History => ({ origin, points });

/** A shard whose only holder has reported view 5 of the epoch `f`, and has died. */
function lostShard(isDurable = false): { planner: Planner; takes: (offered: History) => boolean } {
  const planner = settledOn('ab', { shards: 1, replicas: 1, isDurable });
  planner.report('a', { shards: [[0, history('f', ['f', 5])]] });
  planner.crash('a');
  const takes = (offered: History): boolean => {
    planner.report('b', { shards: [[0, offered]] });
    return planner.load('b') === 1;
  };
  return { planner, takes };
}

test('Z6: a lost shard gets no member, unless a host has a log of it', (t) => {
  const { planner } = lostShard(true);
  t.deepEqual([isLost(planner.state.slots[0]!), planner.incoming], [true, []]);
  planner.report('b', { logs: [0] });
  t.deepEqual(planner.incoming, [[0, 'b']]);
});

test('Z6: a shard that the ledger knows does not begin empty', (t) => {
  const planner = new Planner({ shards: 2, isDurable: true });
  planner.join('a', '', 'a', [1]);
  t.deepEqual(planner.incoming, [[0, 'a']]);
});

test('Z6: only a state that passes through the recorded point counts', (t) => {
  t.false(lostShard().takes(history('g', ['g', 9])), 'an empty state');
  t.false(lostShard().takes(history('f', ['f', 4], ['g', 9])), 'an outdated copy');
  t.true(lostShard().takes(history('f', ['f', 5], ['g', 9])));
  t.false(lostShard(true).takes(history('g', ['g', 9])), 'a log of another origin');
  t.true(lostShard(true).takes(history('f', ['f', 4], ['g', 9])), 'a log that the group has chosen');
});

test('Z6: a shard is given up while a host with an old log tries again, and not once it has a holder', (t) => {
  const { planner, takes } = lostShard(true);
  planner.report('b', { logs: [0] });
  planner.giveUp(0);
  t.true(takes(history('g', ['g', 9])));
  planner.giveUp(0);
  t.is(planner.load('b'), 1);
});
