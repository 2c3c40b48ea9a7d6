/** Nodes find each other. They bootstrap one domain, join it and come back to it. Two domains that meet become one. */
import test from 'ava';
import type { DomainId } from '../../../lib/ids.js';
import { gather } from '../../../lib/membership/batch.js';
import { multicastSent, receive } from '../../../lib/membership/membership.js';
import type { Config } from '../../../lib/membership/configuration.js';
import { defaults } from '../../../lib/state/options.js';
import { ordinary } from '../profiles.js';
import { secondTier } from '../../harness/tiers.js';
import type { Process } from './world.js';
import { World, calm, p2pMessages } from './world.js';

const kinds = ({ outputs }: Process) => outputs.map((output) => output.kind);
const isIn = (process: Process) => process.membership.phase.kind === 'member';

test('a node that hears nobody bootstraps a domain after the discovery time, and no sooner', (t) => {
  const w = new World(1);
  const a = w.start('a');
  w.run(399);
  t.is(a.membership.phase.kind, 'discovering');
  w.run(2);
  t.deepEqual(kinds(a), ['installed', 'joined']);
  const [first] = a.outputs;
  t.true(first?.kind === 'installed' && first.configChange === null && first.config.number === 1);
});

test('a node that hears a busy domain bootstraps none until that domain is silent', (t) => {
  const w = new World(1);
  w.startAll(['a', 'b']);
  w.until('two', () => w.settled(), 2000);
  w.rule = ({ from }) => (from.name === 'c' ? 'drop' : 'pass');
  const c = w.start('c');
  for (let i = 0; i < 100; i++) {
    // data: so much that a heartbeat is due only every half timeout, which is longer than the time of discovery
    for (const process of [w.get('a'), w.get('b')]) {
      multicastSent(process.membership, w.now);
      w.hear(process, 'c', process.membership.config?.number ?? 0);
    }
    w.run(20);
    t.is(c.membership.phase.kind, 'discovering');
  }
  w.crash('a');
  w.crash('b');
  w.until('a domain of its own', () => isIn(c), 1000);
  t.pass();
});

test('a newcomer and the domain both say so when a lost quorum keeps the newcomer out', (t) => {
  const w = new World(1);
  const told: string[] = [];
  w.watch = ({ key }, output) => {
    if (output.kind === 'log' && output.level === 'warn') told.push(`${key}: ${output.message}`);
  };
  w.startAll(['a', 'b', 'c']);
  w.until('three', () => w.settled(), 2000);
  for (const name of ['b', 'c']) w.crash(name);
  w.run(3000);
  told.length = 0;
  w.start('b', 'at-b', 'b again');
  w.run(20_000);
  t.deepEqual(told, [
    'a: a node waits to be let in, which takes a quorum: start the missing nodes',
    'b again: not let in yet: the domain may have no quorum. Start its missing nodes, or repair the network',
  ]);
});

secondTier('nodes that start at the same instant bootstrap one domain, every time', (t) => {
  for (let seed = 0; seed < 200; seed++) {
    const w = new World(seed);
    const names = p2pMessages(2 + (seed % 6));
    w.weather = { ...calm, delayMax: 1 + (seed % 30) };
    if (seed % 2 === 0) w.startAll(names);
    else for (const name of names) w.at(w.below(600), () => w.start(name));
    w.run(600);
    w.until('one domain of all', () => w.settled(names), 1500);
    t.is(w.chains.size, 1, `seed ${seed}`);
  }
});

secondTier('a node that freezes during discovery bootstraps no second domain', (t) => {
  for (let seed = 0; seed < 200; seed++) {
    const w = new World(seed);
    const names = p2pMessages(2 + (seed % 3));
    w.startAll(names);
    // the oldest from its start on, or all for a while: less than the others take one that looks for a domain to live on
    if (seed % 2 === 0) w.stall('a', 50 * (1 + (seed % 20)));
    else for (const name of names) w.at(w.below(500), () => w.stall(name, w.below(300)));
    w.run(1600);
    w.until('one domain of all', () => w.settled(names), 3000);
    t.is(w.chains.size, 1, `seed ${seed}`);
  }
});

test('newcomers bootstrap no domain beside one whose only process is frozen', (t) => {
  for (let seed = 0; seed < 20; seed++) {
    const w = new World(seed);
    w.start('a');
    w.until('one', () => w.settled(), 1000);
    w.stall('a', 5000);
    w.run(w.below(200));
    const b = w.start('b');
    w.run(4700);
    t.is(b.membership.phase.kind, 'discovering', 'it waits');
    w.until('two', () => w.settled(), 1000);
    t.is(w.chains.size, 1, `seed ${seed}`);
  }
});

secondTier('a hundred nodes that start at once join within a second, by few configuration changes', (t) => {
  const w = new World(7);
  w.startAll(p2pMessages(100));
  t.true(w.until('one domain of all', () => w.settled(), 3000) < 1000);
  t.true((w.get('a').membership.config?.number ?? 0) <= 12);
});

test('a node that joins a running domain learns its whole configuration', (t) => {
  const w = new World(2);
  w.startAll(['a', 'b', 'c']);
  w.until('three', () => w.settled(), 2000);
  w.joinGroup('a', 'red');
  w.run(200);
  const d = w.start('d');
  t.true(w.until('four', () => w.settled(), 1000) < 300);
  const [installed, joined] = d.outputs;
  t.true(installed?.kind === 'installed' && installed.configChange === null && installed.config.groups.has('red'));
  t.is(joined?.kind, 'joined');
});

test('a node joins although a third of all packets is lost', (t) => {
  const w = new World(3);
  w.weather = { ...calm, loss: 0.33 };
  w.startAll(['a', 'b']);
  w.until('two', () => w.settled(), 10_000);
  w.start('c');
  w.until('three', () => w.settled(), 10_000);
  t.pass();
});

test('a joiner that misses its welcome gets another', (t) => {
  const w = new World(14);
  w.startAll(['a', 'b']);
  w.until('two', () => w.settled(), 2000);
  w.rule = ({ message }) => (message.kind === 'welcome' ? 'drop' : 'pass');
  w.start('c');
  w.run(1500);
  t.is(w.get('a').membership.config?.nodes.length, 3);
  w.rule = () => 'pass';
  t.true(w.until('three', () => w.settled(), 2000) < 500);
});

test('a node that restarts at its address joins well before the timeout', (t) => {
  for (const victim of ['b', 'c']) {
    const w = new World(4);
    w.startAll(['a', 'b', 'c']);
    w.until('three', () => w.settled(), 2000);
    w.crash(victim);
    w.start(victim);
    t.true(w.until('three again', () => w.settled(), 2000) < 700, victim);
    t.deepEqual(
      w.get(victim).outputs.map((output) => output.kind),
      ['installed', 'joined'],
    );
  }
});

test('the oldest node joins again well before the timeout when it restarts at its address', (t) => {
  const w = new World(5);
  const [a] = w.startAll(['a', 'b', 'c']);
  w.until('three', () => w.settled(), 2000);
  w.crash('a');
  const again = w.start('a');
  t.true(w.until('three again', () => w.settled(), 2000) < 800);
  t.not(again.membership.id, a?.membership.id);
});

test('a node that restarts elsewhere waits until its former incarnation is excluded', (t) => {
  const w = new World(6);
  w.startAll(['a', 'b', 'c']);
  w.until('three', () => w.settled(), 2000);
  w.crash('b');
  w.start('b', 'elsewhere');
  w.until('three again', () => w.settled(), 3000);
  t.is(w.get('a').membership.config?.nodes.find((node) => node.name === 'b')?.address, 'elsewhere');
});

test('a domain refuses a name that is in use, and names the node that has it', (t) => {
  for (const taken of ['a', 'b']) {
    const w = new World(8);
    w.startAll(['a', 'b', 'c']);
    w.until('three', () => w.settled(), 2000);
    const second = w.start(taken, 'elsewhere', 'second');
    w.run(2000);
    const refusal = second.outputs.at(-1);
    t.true(refusal?.kind === 'refused' && refusal.why.includes(w.get(taken).membership.id));
    t.true(w.settled(['a', 'b', 'c']));
  }
});

test('a node whose offer fails starts anew, and bootstraps no domain with the old incarnation', (t) => {
  const w = new World(9);
  w.start('a');
  w.run(1000);
  w.rule = ({ message }) => (message.kind === 'welcome' || message.kind === 'decided' ? 'drop' : 'pass');
  const b = w.start('b');
  w.until('an offer', () => b.membership.phase.kind === 'joining', 1000);
  w.crash('a');
  w.rule = () => 'pass';
  w.until('b founds', () => w.settled(['b']), 10_000);
  t.deepEqual(kinds(b), ['restart']);
  t.not(w.get('b').membership.id, b.membership.id);
});

test('a domain does not admit an incarnation that it let in and excluded before', (t) => {
  const w = new World(10);
  w.startAll(['a', 'c']);
  w.until('two', () => w.settled(), 2000);
  // b is let in but never told, and so silent, and so excluded
  w.rule = ({ message, from }, to) =>
    (to.name === 'b' && (message.kind === 'welcome' || message.kind === 'config-changes')) ||
    (from.name === 'b' && to.name === 'c') ||
    (from.name === 'b' && to.name === 'a' && w.now > 1500)
      ? 'drop'
      : 'pass';
  const b = w.start('b');
  w.until('b is in', () => w.get('a').membership.config?.nodes.length === 3, 2000);
  w.until('b is out', () => w.get('a').membership.config?.nodes.length === 2, 5000);
  w.rule = () => 'pass';
  w.until('b comes back', () => w.settled(['a', 'b', 'c']), 6000);
  t.deepEqual(kinds(b), ['restart']);
  t.not(w.get('b').membership.id, b.membership.id);
});

test('the smaller of two domains that meet dissolves into the other', (t) => {
  const w = new World(11);
  w.partition(['a', 'b'], ['c', 'd', 'e']);
  const first = w.startAll(p2pMessages(5));
  w.run(2000);
  t.is(w.chains.size, 2);
  const larger = w.get('c').membership.config?.id;
  w.heal();
  w.until('one domain of all', () => w.settled(p2pMessages(5)), 8000);
  t.is(w.get('a').membership.config?.id, larger);
  for (const process of first.slice(0, 2)) t.deepEqual(kinds(process).slice(-2), ['excluded', 'restart']);
  for (const process of first.slice(2)) t.true(isIn(process));
});

test('the younger of two equally large domains dissolves', (t) => {
  const w = new World(12);
  w.partition(['a', 'b'], ['c', 'd']);
  w.startAll(['a', 'b', 'c', 'd']);
  w.run(2000);
  const older = w.get('a').membership.config?.id;
  w.heal();
  w.until('one domain of all', () => w.settled(p2pMessages(4)), 8000);
  t.is(w.get('d').membership.config?.id, older);
});

/**
 * a and b have a domain. The function hands a, the older, one heartbeat of another domain, which claims the given size.
 * No node of that domain runs.
 */
function besideAnotherDomain(): { w: World; a: Process; hearOfIt: (size: number) => void } {
  const w = new World(15);
  const a = w.start('a');
  w.start('b');
  w.until('two', () => w.settled(), 2000);
  const from = { incarnation: 7, address: 'at-x' };
  const domain = 'x#7' as DomainId;
  const hearOfIt = (size: number): void => {
    const heartbeat = {
      kind: 'heartbeat',
      domain,
      number: 9,
      size,
      suspected: [],
      lag: 0,
      strangers: [],
      isEstablished: false,
    } as const;
    const precedence = { isWritten: false, isMajority: false, isComplete: true, nodes: size };
    w.step(a, () => receive(a.membership, from, { ...heartbeat, precedence }, w.now));
  };
  return { w, a, hearOfIt };
}

/** Does something after each of these pauses. */
function afterEach(w: World, pauses: readonly number[], act: () => void): void {
  for (const pause of pauses) {
    w.run(pause);
    act();
  }
}

test('a burst of late heartbeats of a dead domain dissolves no living one', (t) => {
  for (const count of [2, 5, 10]) {
    const { w, a, hearOfIt } = besideAnotherDomain();
    afterEach(w, Array<number>(count).fill(100), () => hearOfIt(4));
    w.run(10_000);
    t.true(a.alive && w.settled(), `${count} heartbeats`);
  }
});

test('two stray heartbeats of a dead domain dissolve no living one, however far apart', (t) => {
  for (const pause of [900, 1100, 2500]) {
    const { w, a, hearOfIt } = besideAnotherDomain();
    afterEach(w, [0, pause], () => hearOfIt(4));
    w.run(10_000);
    t.true(a.alive && w.settled(), `${pause} ms apart`);
  }
});

test('a domain does not give way to one that has lost its quorum since they met', (t) => {
  const { w, a, hearOfIt } = besideAnotherDomain();
  hearOfIt(4);
  afterEach(w, Array<number>(50).fill(100), () => hearOfIt(0));
  t.true(a.alive && w.settled());
});

test('a node gives way to a stronger domain that does not hear it, even if few heartbeats come', (t) => {
  for (const pauses of [Array<number>(11).fill(101), [0, 501, 501], [0, 2500, 2500]]) {
    const { w, a, hearOfIt } = besideAnotherDomain();
    afterEach(w, pauses, () => hearOfIt(4));
    w.run(1);
    t.deepEqual(kinds(a).slice(-2), ['excluded', 'restart'], `after ${pauses.join(', ')} ms`);
  }
});

test('a joiner does not take an older configuration for its exclusion', (t) => {
  const w = new World(13);
  w.startAll(['a', 'b', 'z']);
  w.until('three', () => w.settled(), 2000);
  const old = w.get('a').membership.config;
  if (old === null) throw new Error('a is in');
  w.rule = ({ message }) => (message.kind === 'accept' ? 'drop' : 'pass');
  const c = w.start('c');
  w.until('an offer', () => c.membership.phase.kind === 'joining', 1000);
  w.inject('a', 'c', { kind: 'welcome', config: old, configChanges: [] });
  w.run(500);
  t.deepEqual(kinds(c), []);
  t.is(c.membership.phase.kind, 'joining');
  w.rule = () => 'pass';
  w.until('four', () => w.settled(), 3000);
  t.deepEqual(kinds(c), ['installed', 'joined']);
});

test('a domain refuses a node whose rekey option differs, and a new proposer does not admit it either', (t) => {
  for (const [own, joiners] of [
    ['k', ''],
    ['', 'k'],
  ] as const) {
    const settings = { publicKey: own as string };
    const w = new World(5, settings);
    w.startAll(['a', 'b', 'c']);
    w.until('three', () => w.settled(), 2000);
    settings.publicKey = joiners;
    const d = w.start('d');
    w.until('refused', () => !d.alive, 2000);
    const refusal = d.outputs.at(-1);
    t.true(refusal?.kind === 'refused' && refusal.why.includes('rekey'), String(refusal?.kind));

    const { membership: m } = w.get('b');
    const config = m.config as Config;
    for (const publicKey of [joiners, own]) {
      const who = {
        incarnation: 999,
        name: 'e',
        address: 'at-e',
        weight: 1,
        process: '',
        metadata: defaults.metadata,
        ...ordinary,
        publicKey,
        inherits: [],
        isWithdrawal: false,
      };
      const offer = {
        kind: 'offer',
        domain: config.id,
        ...who,
        rules: config.rules,
        seen: config.number,
        hears: [],
        proof: 0,
      } as const;
      m.admission.offers.clear();
      receive(m, { incarnation: 999, address: 'at-e' }, offer, w.now);
      m.outputs.length = 0;
      const configChange = gather(m, config, w.now + 20);
      t.is(configChange?.changes.length ?? 0, publicKey === own ? 1 : 0);
    }
  }
});
