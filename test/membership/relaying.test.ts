/** Many nodes of one machine show through the oldest that they live (E13). */
import test from 'ava';
import { noteDeath } from '../../lib/membership/membership.js';
import type { Peer } from '../../lib/membership/others.js';
import { laterMark } from '../../lib/membership/restart/marks.js';
import { type Packet, type Settings, World } from './world.js';

const names = [...'abcdefghijklmnopqrst'];
const oneMachine: Settings = { quorum: 'verified-deaths', process: 'of this machine', metadata: laterMark };

/** Twenty nodes at rest, of which a is the oldest. */
function twenty(settings = oneMachine): World {
  const w = new World(1, { ...settings });
  w.startAll(names);
  w.until('twenty', () => w.settled(), 10_000);
  w.run(2000);
  return w;
}

function peerAt(w: World, name: string, of: string): Peer {
  return w.get(name).membership.peers.get(w.get(of).membership.options.incarnation)!;
}

/** The messages that a node reads in a heartbeat, on average. */
function readInHeartbeat(w: World): number {
  const before = w.packets;
  w.run(1000);
  return Math.round((w.packets - before) / 10 / w.processes.size);
}

function suspicions(w: World): number {
  return [...w.processes.values()].flatMap(({ outputs }) => outputs.filter(({ kind }) => kind === 'suspect')).length;
}

const lose = (isLost: (packet: Packet, to: string) => boolean) => (packet: Packet, to: { name: string }) =>
  isLost(packet, to.name) ? 'drop' : 'pass';

test('twenty nodes at rest read a few messages each in a heartbeat, and suspect nobody', (t) => {
  const w = twenty();
  t.is(readInHeartbeat(w), 5);
  w.run(10_000);
  t.is(suspicions(w), 0);
});

test('between machines, and beside a node of release 0.1.0, each node hears each other', (t) => {
  t.is(readInHeartbeat(twenty({ ...oneMachine, quorum: 'majority' })), 19);
  const w = twenty();
  Object.assign(w.settings, { metadata: '' });
  w.start('old');
  w.until('twenty-one', () => w.settled(), 3000);
  w.run(500);
  w.rule = ({ message }) => (message.kind === 'poll' ? t.fail('a poll') : 'pass');
  t.is(readInHeartbeat(w), 20);
  t.is(suspicions(w), 0);
});

for (const [what, isLost] of [
  ['all polls', ({ message }: Packet) => message.kind === 'poll'],
  ['the answers of one node', ({ message, from }: Packet) => message.kind === 'answer' && from.name === 'k'],
  [
    'six of seven polls to most nodes',
    ({ message }: Packet, to: string) => message.kind === 'poll' && to > 'i' && message.round % 7 > 0,
  ],
  ['the polls to one node', ({ message }: Packet, to: string) => message.kind === 'poll' && to === 'k'],
] as const) {
  test(`nobody is excluded when ${what} are lost`, (t) => {
    const w = twenty();
    const { number } = w.get('a').membership.state!;
    w.rule = lose(isLost);
    w.run(10_000);
    t.is(w.get('a').membership.state?.number, number);
    t.is(suspicions(w), 0);
  });
}

for (const victim of ['a', 'k']) {
  test(`when ${victim} falls silent, it alone is suspected and excluded, and the rest relay again`, (t) => {
    const w = twenty();
    const { id } = w.get(victim).membership;
    w.crash(victim);
    t.true(w.until('nineteen', () => w.settled(), 3000) < 1600);
    const outputs = [...w.processes.values()].flatMap((process) => process.outputs);
    t.true(outputs.every((output) => output.kind !== 'suspect' || output.who === id));
    w.run(1000);
    t.is(readInHeartbeat(w), 5);
  });
}

test('an answer that the oldest node has kept for long is no new sign of life', (t) => {
  const w = twenty();
  w.until('an answer of k', () => w.get('a').membership.relay.answers.size === 19, 100);
  w.stall('a', 300);
  w.stall('k', 600);
  const stoppedAt = w.now;
  w.run(500);
  t.true(peerAt(w, 'b', 'k').heardAt <= stoppedAt);
});

test('a node that hears the oldest no more suspects nobody else', (t) => {
  const w = twenty();
  const { id } = w.get('a').membership;
  w.rule = lose(({ from }, to) => from.name === 'a' && to === 'k');
  w.run(2500);
  t.deepEqual([...w.get('k').membership.suspects], [id]);
});

test('the timeout of a node begins only when it has to send heartbeats again', (t) => {
  const w = twenty();
  const { silentUntil } = w.get('k').membership.relay;
  w.rule = lose(({ from, message }) => message.kind === 'poll' || (from.name === 'k' && w.now < silentUntil + 750));
  w.run(3000);
  t.is(suspicions(w), 0);
});

test('no node omits heartbeats for longer than another excuses it, whatever is lost or late', (t) => {
  const w = new World(2, { ...oneMachine, relayAbove: 1 });
  w.weather = { loss: 0.1, duplication: 0.1, delayMin: 0.1, delayMax: 20 };
  const members = () => [...w.processes.values()].map(({ membership }) => membership).filter(({ state }) => state);
  let silences = 0;
  for (let step = 0; step < 6000; step++) {
    if (step % 1000 === 0) w.start(names[step / 1000]!);
    const paused = [...w.processes.values()][w.below(w.processes.size)]!;
    if (w.random() < 0.02 && !paused.stalled) w.stall(paused.key, w.below(300));
    w.run(10);
    for (const { id, relay } of members().filter(({ relay }) => relay.silentUntil > w.now)) {
      silences += 1;
      const impatient = members().find((other) => other.id !== id && other.detector.excusedUntil < relay.silentUntil);
      if (impatient) t.fail(`at ${w.now} ms ${impatient.id} does not excuse ${id}`);
    }
  }
  t.true(silences > 1000, `${silences}`);
});

test('a node that departs and reads no polls still sees that the others know it', (t) => {
  const w = twenty();
  const old = w.get('k');
  w.stall('k', 3000);
  w.rule = lose(({ message }, to) => to === 'k' && (old.stalled || message.kind === 'poll'));
  w.run(3000);
  t.true(w.until('the end of its life', () => !old.alive, 15_000) < 1000);
});

test('nodes send heartbeats at once when one joins that knows no polls', (t) => {
  const w = twenty();
  Object.assign(w.settings, { metadata: '' });
  w.start('old');
  w.until('twenty-one', () => w.settled(), 3000);
  t.true(w.get('k').membership.relay.silentUntil < w.now);
});

test('nodes send heartbeats at once when one joins just after the domain has become small', (t) => {
  const w = twenty({ ...oneMachine, relayAbove: 19 });
  for (const name of ['s', 't']) w.leave(name);
  w.run(40);
  w.start('z');
  w.until('nineteen', () => w.settled(), 3000);
  t.true(w.get('k').membership.relay.silentUntil < w.now);
});

test('the delay of a node fades at the others too, even if heartbeats are lost', (t) => {
  const w = new World(1, { ...oneMachine, relayAbove: 1 });
  w.startAll(['a', 'b', 'k']);
  w.run(3000);
  w.stall('k', 900);
  w.run(2000);
  t.true(peerAt(w, 'b', 'k').lag > 500);
  w.rule = lose(({ message, from }) => message.kind === 'heartbeat' && from.name === 'k');
  w.run(100_000);
  w.rule = () => 'pass';
  w.run(11_000);
  t.is(peerAt(w, 'b', 'k').lag, 0);
});

test('a report is forgotten even if the heartbeat that took it back is lost', (t) => {
  const w = twenty();
  const { state, options } = w.get('m').membership;
  const report = { domain: state!.id, number: state!.number, size: 20, lag: 0, strangers: [] };
  for (const to of ['a', 'b']) w.inject('k', to, { kind: 'heartbeat', ...report, suspected: [options.incarnation] });
  const reports = () => ['a', 'b'].map((name) => w.get(name).membership.reports.size);
  t.deepEqual(reports(), [1, 1]);
  w.run(300);
  t.deepEqual(reports(), [0, 0]);
});

test('a node that was excluded while it stood still comes back at its address', (t) => {
  const w = twenty();
  w.stall('k', 2000);
  w.run(1900);
  t.true(w.settled(names.filter((name) => name !== 'k')));
  t.true(w.until('twenty', () => w.settled(names), 5000) < 1500);
});

test('the deaths of all others count at a node that has heard of them only through polls', (t) => {
  const w = twenty();
  w.watch = (process, output) => {
    if (output.kind !== 'confirm') return;
    w.at(w.now + 0.1, () => w.step(process, (out) => noteDeath(process.membership, output.who, w.now, out)));
  };
  for (const name of names) if (name !== 'k') w.crash(name);
  t.true(w.until('k alone', () => w.settled(), 3000) < 800);
});
