/**
 * Newcomers may leave, die or freeze at any step of their way into a domain. The domain keeps its quorum and its
 * configuration.
 */
import test from 'ava';
import { noteWritten } from '../../../lib/membership/membership.js';
import { type ControlMessage, type ControlOutput, noteDeath } from '../../../lib/membership/membership.js';
import { secondTier } from '../../harness/tiers.js';
import { calm, p2pMessages, World, type Packet, type Process } from './world.js';

/** The steps of a join at which something may happen to the joiner: right after it has said this, or a member has. */
const steps = ['hello', 'invitation', 'offer', 'accept', 'decided', 'welcome', 'request'] as const;
type Step = ControlMessage['kind'] & (typeof steps)[number];

interface Arrival {
  readonly members: number;
  readonly joiners: readonly string[];
  readonly step: Step;
  readonly delay: number;
}

/** Members that are settled; joiners that start together; and what befalls each joiner once, `delay` after the step. */
function arrive(
  seed: number,
  settings: object,
  stepsMax: number,
  befall: (w: World, name: string) => void,
): { w: World; arrival: Arrival } {
  const w = new World(seed, settings);
  w.watch = (process, output) => {
    if (output.kind !== 'confirm') return;
    const { who } = output;
    const isDead = ![...w.processes.values()].some(({ membership }) => membership.id === who);
    if (isDead) w.at(w.now, () => w.step(process, () => noteDeath(process.membership, who, w.now)));
  };
  const members = 1 + (seed % 3);
  const stay = p2pMessages(members);
  w.startAll(stay);
  w.until('the members', () => w.settled(stay), 3000);
  w.run(1000);
  w.weather = { ...calm, delayMax: 0.5 + (seed % 7) };
  const joiners = ['x', 'y', 'z', 'u', 'v', 'w'].slice(0, 1 + w.below(6));
  const step = steps[w.below(stepsMax)] ?? 'offer';
  const delay = stepsMax < steps.length ? 0 : w.below(2) * w.below(120);
  const due = new Set(joiners);
  w.rule = ({ from, to, message }: Packet, target: Process) => {
    const who = due.has(from.name) ? from.name : to.kind === 'node' || step !== 'welcome' ? target.name : from.name;
    if (message.kind === step && due.delete(who)) w.at(w.now + delay, () => w.processes.has(who) && befall(w, who));
    return 'pass';
  };
  for (const name of joiners) w.start(name);
  return { w, arrival: { members, joiners, step, delay } };
}

const verified = { quorum: 'verified-deaths', process: 'of this machine' } as const;

secondTier('members keep their quorum when newcomers die at any step of their join', (t) => {
  for (let seed = 0; seed < 200; seed++) {
    const isVerified = seed % 2 === 0;
    // once they are heard in the domain they are the most of it, and only the system's word on their deaths can make up for them
    const stepsMax = isVerified ? steps.length : steps.indexOf('offer') + 1;
    const { w, arrival } = arrive(seed, isVerified ? verified : {}, stepsMax, (world, name) => world.crash(name));
    const stay = p2pMessages(arrival.members);
    w.run(500);
    for (const name of arrival.joiners) if (w.processes.has(name)) w.crash(name);
    w.until(`the members alone, ${JSON.stringify(arrival)}`, () => w.settled(stay), 8000);
  }
  t.pass();
});

/** a and b have let in c and d. These hear nothing from then on, so they go on offering themselves. */
function withUnawareNewcomers(seed: number, isLost: (packet: Packet, to: Process) => boolean): World {
  const w = new World(seed);
  w.startAll(['a', 'b']);
  w.until('two', () => w.settled(), 2000);
  w.run(1000);
  w.rule = (packet, to) => (to.membership.phase.kind === 'joining' || isLost(packet, to) ? 'drop' : 'pass');
  w.startAll(['c', 'd']);
  w.until('four', () => ['a', 'b'].every((name) => w.get(name).membership.config?.nodes.length === 4), 1000);
  return w;
}

test('an exclusion does not leave the quorum to newcomers that do not know that they are in', (t) => {
  for (let seed = 0; seed < 20; seed++) {
    let isCut = false;
    const w = withUnawareNewcomers(seed, ({ from }) => isCut && from.name === 'b');
    const [a, b] = [w.get('a'), w.get('b')];
    isCut = true;
    w.until('a suspects b', () => a.membership.suspects.has(b.membership.id), 2000);
    w.run(200);
    t.deepEqual([...a.membership.suspects], [b.membership.id], `seed ${seed}`);
    for (const name of ['c', 'd']) w.crash(name);
    // b would now vote for its own exclusion
    isCut = false;
    w.run(3000);
    t.true(w.settled(['a', 'b']) && b.alive, `seed ${seed}\n${w.describe()}`);
  }
});

secondTier('a leaver does not leave the quorum to newcomers that do not know that they are in', (t) => {
  for (let seed = 0; seed < 20; seed++) {
    const w = withUnawareNewcomers(seed, () => false);
    const [leaver, other] = seed % 2 === 0 ? (['a', 'b'] as const) : (['b', 'a'] as const);
    w.leave(leaver);
    w.run(800);
    for (const name of ['c', 'd']) w.crash(name);
    w.run(3000);
    t.true(w.settled([other]) && !w.processes.has(leaver), `seed ${seed}\n${w.describe()}`);
  }
});

test('newcomers help to exclude a dead node as soon as they know that they are in', (t) => {
  for (let seed = 0; seed < 20; seed++) {
    const w = withUnawareNewcomers(seed, () => false);
    w.crash('b');
    w.run(1500);
    w.rule = () => 'pass';
    t.true(w.until('the three', () => w.settled(['a', 'c', 'd']), 5000) < 1000, `seed ${seed}`);
  }
});

secondTier('members suspect nobody when newcomers leave at any step of their join', (t) => {
  for (let seed = 0; seed < 200; seed++) {
    const suspected: ControlOutput[] = [];
    const settings = seed % 2 === 0 ? verified : {};
    const { w, arrival } = arrive(seed, settings, steps.length, (world, name) => world.leave(name));
    w.watch = (_, output) => void (output.kind === 'suspect' && suspected.push(output));
    const stay = p2pMessages(arrival.members);
    w.run(500);
    for (const name of arrival.joiners) if (w.processes.has(name)) w.leave(name);
    w.until(`the members alone, ${JSON.stringify(arrival)}`, () => w.settled(stay), 8000);
    t.deepEqual(suspected, [], `seed ${seed}: ${JSON.stringify(arrival)}`);
  }
});

test('the next proposer does not let in a node that has withdrawn its offer', (t) => {
  for (let seed = 0; seed < 20; seed++) {
    const w = new World(seed);
    for (const name of ['a', 'b', 'c']) {
      w.start(name);
      w.until(name, () => w.settled(), 3000);
    }
    w.run(1000);
    const offers: ControlMessage[] = [];
    // the offers reach only b, as if x took it for the proposer
    w.rule = ({ message }) => {
      if (message.kind !== 'offer') return 'pass';
      offers.push(message);
      return 'drop';
    };
    const { id } = w.start('x').membership;
    w.until('an offer', () => offers.length > 0, 2000);
    w.leave('x');
    w.run(100);
    for (const offer of offers.splice(0)) w.inject('x', 'b', offer);
    w.leave('a');
    w.run(2000);
    const configs = [...w.chains.values()].flatMap((chain) => [...chain.values()]);
    t.false(
      configs.some(({ nodes }) => nodes.some((node) => node.id === id)),
      `seed ${seed}`,
    );
  }
});

test('a node that restarts while its offer waits joins with its new incarnation only', (t) => {
  for (let seed = 0; seed < 20; seed++) {
    const w = new World(seed);
    w.startAll(['a', 'b']);
    w.until('two', () => w.settled(), 2000);
    w.run(1000);
    // nobody is let in while half of the domain is not heard
    w.stall('b', 550);
    w.run(400);
    const { id } = w.start('x').membership;
    w.run(50);
    w.crash('x');
    w.start('x');
    w.until('three', () => w.settled(), 1000);
    const configs = [...w.chains.values()].flatMap((chain) => [...chain.values()]);
    t.false(
      configs.some(({ nodes }) => nodes.some((node) => node.id === id)),
      `seed ${seed}`,
    );
  }
});

secondTier('a used domain wins over one that others bootstrapped while it was frozen on another machine', (t) => {
  for (let seed = 0; seed < 50; seed++) {
    const w = new World(seed);
    // nobody sees there who stalls
    w.isOneMachine = false;
    const a = w.start('a');
    w.until('a', () => w.settled(), 3000);
    noteWritten(a.membership, w.now);
    const { id } = a.membership.config ?? {};
    w.stall('a', 3000 + 20 * seed);
    for (const name of ['b', 'c', 'd']) w.at(w.now + 10 * w.below(20), () => w.start(name));
    w.until('a domain of the others', () => w.processes.get('b')?.membership.phase.kind === 'member', 2500);
    w.until('one domain of all', () => w.settled(['a', 'b', 'c', 'd']), 20_000);
    t.is(w.get('a').membership.config?.id, id, `seed ${seed}`);
  }
});

secondTier('joiners wait for a frozen node that alone has the state', (t) => {
  const settings = { kind: 'replicated', order: 'total', codec: 'none' } as const;
  for (let seed = 0; seed < 100; seed++) {
    const w = new World(seed, seed % 2 === 0 ? verified : {});
    const a = w.start('a');
    w.until('a', () => w.settled(), 3000);
    w.joinGroup('a', 'stock', settings);
    w.run(1000);
    const { id } = a.membership;
    const joiners = p2pMessages(3 + w.below(3)).slice(1);
    // none of them gets the state before a goes on
    for (const name of joiners) {
      w.start(name).membership.lastCopy.lacking.add('stock');
      w.joinGroup(name, 'stock', settings);
    }
    w.run(w.below(200));
    w.stall('a', 3000 + w.below(1000));
    w.run(4000);
    w.until('all together', () => w.settled(), 3000);
    const members = a.membership.config?.groups.get('stock')?.members ?? [];
    t.true(w.get('a') === a && members[0]?.node === id, `seed ${seed}`);
  }
});

secondTier('nobody is excluded when a node returns that was spared for its last copy', (t) => {
  const settings = { kind: 'replicated', order: 'total', codec: 'none' } as const;
  for (let seed = 0; seed < 20; seed++) {
    const w = new World(seed);
    const names = p2pMessages(4 + 2 * (seed % 2));
    for (const name of names) {
      w.start(name);
      w.until(name, () => w.settled(), 3000);
    }
    w.joinGroup('c', 'stock', settings);
    w.run(1000);
    const ids = () => w.get('a').membership.config?.nodes.map(({ id }) => id);
    const before = ids();
    w.partition(
      ['c'],
      names.filter((name) => name !== 'c'),
    );
    w.get('d').membership.lastCopy.lacking.add('stock');
    w.joinGroup('d', 'stock', settings);
    w.run(3000 + w.below(1000));
    w.heal();
    w.run(2000);
    t.deepEqual(ids(), before, `seed ${seed}`);
  }
});
