/** Loss, jitter and garbage collections exclude nobody. A process that stays silent is out after the timeout. */
import test from 'ava';
import { isQuorate } from '../../../lib/membership/membership.js';
import { secondTier } from '../../harness/tiers.js';
import { World, p2pMessages } from './world.js';

const loss = 0.05;
const jitter = 50;
const collection = 500;

/** A domain whose network loses and delays, whatever the times of its detector. */
function domainOf(count: number, seed: number, settings = {}): World {
  const w = new World(seed, settings);
  for (const name of p2pMessages(count)) {
    w.start(name);
    w.until('in', () => w.settled(), 3000);
  }
  w.weather = { loss, duplication: 0.01, delayMin: 0.1, delayMax: jitter };
  w.run(1000);
  return w;
}

/** Two minutes, in which each process stalls for half a second every few seconds. */
function standStill(w: World): void {
  const end = w.now + 120_000;
  for (const name of w.processes.keys()) {
    const again = (): void => {
      if (w.now >= end) return;
      if (w.processes.get(name)?.stalled === false) w.stall(name, collection);
      w.at(w.now + 1000 + w.below(8000), again);
    };
    w.at(w.now + w.below(8000), again);
  }
  w.run(120_000);
}

test('5 % loss, 50 ms of jitter and pauses of 500 ms exclude nobody in two minutes', (t) => {
  t.timeout(120_000);
  for (let seed = 1; seed <= 3; seed++) {
    const w = domainOf(5, seed);
    const before = w.get('a').membership.config?.number;
    standStill(w);
    t.is(w.get('a').membership.config?.number, before, `seed ${seed}`);
    t.true(w.settled());
  }
});

secondTier('a timeout that is too short for its network grows, and then excludes hardly anybody', (t) => {
  t.timeout(120_000);
  const configChanges = (timeoutMax: number): number => {
    let count = 0;
    for (let seed = 1; seed <= 5; seed++) {
      const w = domainOf(5, seed, { heartbeat: 20, timeout: 80, timeoutMax });
      const before = w.get('a').membership.config?.number ?? 0;
      w.run(120_000);
      count += (w.get('a').membership.config?.number ?? 0) - before;
    }
    return count;
  };
  const [fixed, adaptive] = [configChanges(80), configChanges(1000)];
  t.log(`${fixed} decrees with a fixed timeout, ${adaptive} with one that adapts`);
  t.true(fixed > 50);
  t.true(5 * adaptive <= fixed);
});

test('a frozen process is out soon after the timeout, even after an hour with losses', (t) => {
  t.timeout(120_000);
  const w = domainOf(5, 9);
  w.restarts = false;
  w.run(60_000);
  w.stall('c', 60_000);
  const rest = ['a', 'b', 'd', 'e'];
  const took = w.until('four', () => w.settled(rest), 5000);
  t.true(took > 700 && took < 1800, `${took}`);
});

test('a process that froze for longer than the timeout goes on with its state once it hears a quorum', (t) => {
  for (const [span, doubts] of [
    [collection, 0],
    [30_000, 2],
  ] as const) {
    const w = new World(3);
    for (const name of p2pMessages(3)) {
      w.start(name);
      w.until('in', () => w.settled(), 3000);
    }
    const before = w.get('a').membership.config?.number;
    const changes: string[] = [];
    w.watch = ({ name }, { kind }) => {
      if (kind === 'quorate') changes.push(name);
    };
    for (const name of ['b', 'c']) w.stall(name, span + 100);
    w.stall('a', span);
    w.run(span + 50);
    t.is(isQuorate(w.get('a').membership), doubts === 0);
    w.run(500);
    for (const name of p2pMessages(3)) {
      t.true(isQuorate(w.get(name).membership), name);
      t.is(changes.filter((one) => one === name).length, doubts, name);
    }
    t.is(w.get('a').membership.config?.number, before);
  }
});

test('the oldest of two nodes is a quorum by itself when it wakes up, and the younger is not', (t) => {
  const w = new World(4);
  for (const name of ['a', 'b']) {
    w.start(name);
    w.until('in', () => w.settled(), 3000);
  }
  w.stall('b', 60_000);
  w.stall('a', 30_000);
  w.run(30_010);
  t.true(isQuorate(w.get('a').membership));
  t.is(w.get('a').membership.config?.nodes.length, 2);
});

secondTier('nodes settle a proposal from before a partition soon after it heals', (t) => {
  const late: string[] = [];
  for (let seed = 0; seed < 60; seed++) {
    const w = new World(seed);
    w.startAll(p2pMessages(5));
    w.until('in', () => w.settled(), 3000);
    // a proposes to go on without c, b votes for it, and then there is no quorum
    w.partition(['a', 'b'], ['c'], ['d'], ['e']);
    w.run(1500 + 50 * seed);
    const { config } = w.get('a').membership;
    w.heal();
    w.run(900);
    const settled = w.get('a').membership.config;
    t.true((settled?.number ?? 0) > (config?.number ?? 0), `seed ${seed}`);
    w.run(5000);
    if (w.get('a').membership.config?.number !== settled?.number) late.push(`${seed}`);
  }
  t.deepEqual(late, []);
});
