/** Many nodes of one machine show through the oldest that they live (E13). */
import test from 'ava';
import { heartbeatsToConfirm } from '../../../lib/limits.js';
import { noteDeath } from '../../../lib/membership/membership.js';
import type { Peer } from '../../../lib/membership/peers.js';
import { secondTier } from '../../harness/tiers.js';
import { type Packet, type Settings, World } from './world.js';

const names = [...'abcdefghijklmnopqrst'];
const oneMachine: Settings = { quorum: 'verified-deaths', process: 'of this machine' };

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

/** Gives a node the heartbeat of another, which suspects a third. */
function report(w: World, from: string, to: string, suspect: string): void {
  const { config, options } = w.get(suspect).membership;
  const heartbeat = { domain: config!.id, number: config!.number, size: 20, lag: 0, strangers: [] };
  w.inject(from, to, {
    kind: 'heartbeat',
    ...heartbeat,
    precedence: null,
    isEstablished: false,
    suspected: [options.incarnation],
  });
}

/** Has the system confirm the death of each process that has crashed. */
function confirmDeaths(w: World): void {
  w.watch = (process, output) => {
    if (output.kind !== 'confirm' || [...w.processes.values()].some(({ membership }) => membership.id === output.who))
      return;
    w.at(w.now + 0.1, () => w.step(process, () => noteDeath(process.membership, output.who, w.now)));
  };
}

/** True if a node sends a packet to all in each of the next four heartbeats. */
function beats(w: World, name: string): boolean {
  return [1, 2, 3, 4].every(() => (w.run(100), w.now - w.get(name).membership.beats.lastMulticast <= 100));
}

const lose = (isLost: (packet: Packet, to: string) => boolean) => (packet: Packet, to: { name: string }) =>
  isLost(packet, to.name) ? 'drop' : 'pass';

test('twenty nodes at rest read a few messages each in a heartbeat, and suspect nobody', (t) => {
  const w = twenty();
  t.is(readInHeartbeat(w), 3);
  w.run(10_000);
  t.is(suspicions(w), 0);
});

test('between machines each node hears each other', (t) => {
  t.is(readInHeartbeat(twenty({ ...oneMachine, quorum: 'majority' })), 19);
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
    const { number } = w.get('a').membership.config!;
    w.rule = lose(isLost);
    w.run(10_000);
    t.is(w.get('a').membership.config?.number, number);
    t.is(suspicions(w), 0);
  });
}

test('a node whose answers are lost sends heartbeats', (t) => {
  const w = twenty();
  w.rule = lose(({ message, from }) => message.kind === 'answer' && from.name === 'k');
  w.run(600);
  t.true(beats(w, 'k'));
});

for (const victim of ['a', 'k']) {
  test(`when ${victim} falls silent, it alone is suspected and excluded, and the rest relay again`, (t) => {
    const w = twenty();
    const { id } = w.get(victim).membership;
    w.crash(victim);
    t.true(w.until('nineteen', () => w.settled(), 3000) < 1300);
    const outputs = [...w.processes.values()].flatMap((process) => process.outputs);
    t.true(outputs.every((output) => output.kind !== 'suspect' || output.who === id));
    w.run(1000);
    t.is(readInHeartbeat(w), 3);
  });
}

test('an answer that the oldest node has kept for long is no new sign of life', (t) => {
  const w = twenty();
  w.until(
    'an answer of k',
    () => w.get('a').membership.relay.answers.has(w.get('k').membership.options.incarnation),
    200,
  );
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

test('nodes send few heartbeats while the oldest reads and polls late', (t) => {
  const w = twenty();
  let heartbeats = 0;
  w.watch = ({ name }, output) => {
    if (name !== 'a' && output.kind === 'send' && output.message.kind === 'heartbeat') heartbeats += 1;
  };
  for (let i = 0; i < 10; i++) {
    w.stall('a', 700);
    w.run(710);
  }
  t.true(heartbeats <= 19 * 11, `${heartbeats} in 71 heartbeats`);
  t.is(suspicions(w), 0);
});

test('a node that hangs together with the oldest is excluded too', (t) => {
  const w = twenty();
  for (const name of ['a', 'k']) w.crash(name);
  t.true(w.until('eighteen', () => w.settled(), 5000) < 3500);
});

test('a slow departure of the oldest node makes no other send a heartbeat', (t) => {
  const w = twenty();
  const senders = new Set<string>();
  w.watch = ({ name }, output) => {
    if (output.kind === 'send' && output.message.kind === 'heartbeat' && output.to.kind === 'all') senders.add(name);
  };
  w.weather = { loss: 0, duplication: 0, delayMin: 45, delayMax: 45 };
  w.leave('a');
  w.until('nineteen', () => w.settled(names.slice(1)), 1000);
  t.deepEqual(
    names.slice(2).filter((name) => senders.has(name)),
    [],
  );
});

test('an alarm may take a timeout to arrive, and a heartbeat another', (t) => {
  const w = twenty();
  w.rule = lose(({ from }, to) => from.name === 'a' && to === 'k');
  w.until('a suspicion', () => suspicions(w) > 0, 2000);
  const from = w.now;
  w.rule = lose((packet, to) => {
    if (packet.from.name === 'k') return packet.message.kind === 'alarm' && w.now < from + 1000;
    return to === 'k' && (packet.from.name === 'a' || w.now < from + 1900);
  });
  w.run(2500);
  t.is(w.get('k').outputs.filter(({ kind }) => kind === 'suspect').length, 1);
});

test('the others suspect a node that the oldest reports and cannot exclude', (t) => {
  const w = twenty();
  const { id } = w.get('k').membership;
  w.rule = lose(({ message }) => message.kind === 'accept' || message.kind === 'prepare');
  w.crash('k');
  w.run(1400);
  t.deepEqual([...w.get('m').membership.suspects], [id]);
});

for (const [what, happen] of [
  ['reads a report of itself', (w: World) => report(w, 'm', 'k', 'k')],
  ['has stood still for a timeout', (w: World) => w.stall('k', 1000)],
] as const) {
  test(`a node that ${what} sends heartbeats for a while`, (t) => {
    const w = twenty();
    w.rule = lose(({ message }, to) => message.kind === 'accept' || (to === 'k' && w.get('k').stalled));
    happen(w);
    w.until('its next step', () => !w.get('k').stalled, 2000);
    w.rule = lose(({ message }, to) => message.kind === 'accept' || (to === 'k' && message.kind === 'heartbeat'));
    w.run(200);
    t.true(beats(w, 'k'));
  });
}

for (const [what, settings, happen] of [
  ['makes the domain small', { relayAbove: 19 }, (w: World) => w.leave('t')],
  ['takes the oldest away', {}, (w: World) => w.leave('a')],
] as const) {
  test(`a node that votes for a configuration change which ${what}, and does not learn it, is not suspected`, (t) => {
    const w = twenty({ ...oneMachine, ...settings });
    const { number } = w.get('k').membership.config!;
    w.rule = lose((packet, to) => to === 'k' && (packet.number > number || packet.message.kind === 'decided'));
    happen(w);
    w.until('the decree', () => w.get('b').membership.config!.number > number, 3000);
    w.run(200);
    t.true(beats(w, 'k'));
    t.is(w.get('k').membership.config?.number, number);
  });
}

test('nodes send heartbeats until all know that the domain has become large', (t) => {
  const w = twenty({ ...oneMachine, relayAbove: 20 });
  const { number } = w.get('k').membership.config!;
  w.rule = lose(({ message }, to) => to === 'k' && ['decided', 'config-changes', 'poll'].includes(message.kind));
  w.start('z');
  w.run(4000);
  t.deepEqual([w.get('k').membership.config?.number, suspicions(w)], [number, 0]);
});

for (const seed of [1, 2, 3]) {
  secondTier(
    `only a node that has hung is suspected, whoever comes and goes, and whatever is lost or late (${seed})`,
    (t) => {
      const w = new World(seed, { ...oneMachine, relayAbove: 3 });
      w.weather = { loss: 0.1, duplication: 0.1, delayMin: 0.1, delayMax: 20 };
      const hung = new Set<string>();
      w.watch = ({ name }, output) => {
        if (output.kind === 'suspect' && !hung.has(output.who)) t.fail(`at ${w.now} ms ${name} suspects ${output.who}`);
      };
      let relayed = 0;
      for (let step = 0; step < 60; step++) {
        const running = [...w.processes.values()].filter(({ alive }) => alive);
        const one = running[w.random() < 0.5 ? 0 : w.below(running.length)];
        if (!one || running.length < 3 + w.below(5)) w.start(`n${step}`);
        else if (w.random() < 0.5) w.stall(one.key, w.below(300));
        else {
          hung.add(one.membership.id);
          if (w.random() < 0.5) w.leave(one.key);
          else w.crash(one.key);
        }
        w.run(4000);
        relayed += running.filter(
          ({ alive, membership }) => alive && w.now - membership.beats.lastMulticast > 1000,
        ).length;
      }
      t.true(relayed > 50, `${relayed}`);
    },
  );
}

test('a node that departs and reads no polls still sees that the others know it', (t) => {
  const w = twenty();
  const old = w.get('k');
  w.stall('k', 3000);
  w.rule = lose(({ message }, to) => to === 'k' && (old.stalled || message.kind === 'poll'));
  w.run(3000);
  t.true(w.until('the end of its life', () => !old.alive, 15_000) < 1000);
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
  for (const to of ['a', 'b']) report(w, 'k', to, 'm');
  const reports = () => ['a', 'b'].map((name) => w.get(name).membership.suspicion.reports.size);
  t.deepEqual(reports(), [1, 1]);
  w.run(400);
  t.deepEqual(reports(), [0, 0]);
});

test('a node that was excluded while it stalled comes back at its address', (t) => {
  const w = twenty();
  w.stall('k', 2000);
  w.run(1900);
  t.true(w.settled(names.filter((name) => name !== 'k')));
  t.true(w.until('twenty', () => w.settled(names), 5000) < 1500);
});

test('the deaths of all others count at a node that has heard of them only through polls', (t) => {
  const w = twenty();
  confirmDeaths(w);
  for (const name of names) if (name !== 'k') w.crash(name);
  t.true(w.until('k alone', () => w.settled(), 3000) < 800);
});

test('while the oldest does not poll, the others hear each other soon enough to confirm a death within a timeout', (t) => {
  const w = twenty();
  const { heartbeat, timeout } = w.get('i').membership.options;
  w.stall('a', 950);
  let longest = 0;
  for (let step = 0; step < 94; step++) {
    w.run(10);
    longest = Math.max(longest, w.now - peerAt(w, 'h', 'i').heardAt);
  }
  t.true(longest <= timeout - (heartbeatsToConfirm - 1) * heartbeat, `${longest} ms of silence`);
});

for (const pause of [500, 750, 850, 940]) {
  test(`the deaths of a majority count although the oldest has not polled for ${pause} ms`, (t) => {
    const w = twenty();
    confirmDeaths(w);
    w.stall('a', 950);
    w.run(pause);
    const { id } = w.get('i').membership;
    for (const name of names.slice(8)) w.crash(name);
    // its liveness connection tells a neighbour
    w.step(w.get('h'), () => noteDeath(w.get('h').membership, id, w.now));
    t.true(w.until('eight', () => w.settled(), 5000) < 3000);
  });
}

test('the deaths of all others count at a newcomer that has waited for longer than a timeout', (t) => {
  const w = twenty();
  confirmDeaths(w);
  const until = w.now + 1500;
  w.rule = lose(({ message }) => message.kind === 'accept' && w.now < until);
  const { membership } = w.start('z');
  w.until('its welcome', () => membership.config !== null, 9000);
  for (const name of names) w.crash(name);
  t.true(w.until('z alone', () => w.settled(), 3000) < 800);
});

test('a member that hangs is excluded although the oldest node lacks its state, and does not report it', (t) => {
  const w = twenty();
  const replicated = { kind: 'replicated', order: 'total', codec: 'none' } as const;
  for (const name of ['k', 'l', 'm']) {
    w.joinGroup(name, 'g', replicated);
    w.run(300);
  }
  w.crash('k');
  w.joinGroup('a', 'g', replicated);
  w.get('a').membership.lastCopy.lacking.add('g');
  t.true(w.until('nineteen', () => w.settled(), 12_000) < 2000);
});

for (const first of ['b', 'c']) {
  test(`the deaths of a majority from ${first} on count right after a takeover`, (t) => {
    const w = twenty();
    confirmDeaths(w);
    w.weather = { loss: 0, duplication: 0, delayMin: 5, delayMax: 10 };
    w.crash('a');
    w.until('nineteen', () => w.settled(), 3000);
    w.run(150);
    for (const name of names.slice(names.indexOf(first), 15)) w.crash(name);
    t.true(w.until('the rest', () => w.settled(), 3000) < 1000);
  });
}

test('a joiner learns the address of a node that it has known only from polls', (t) => {
  const w = twenty();
  const { membership } = w.start('z');
  const { incarnation } = w.get('k').membership.options;
  w.rule = lose(({ message }) => message.kind === 'offer');
  w.until('word of k', () => membership.peers.has(incarnation), 1000);
  w.hear(w.get('k'), 'z', 1);
  t.is(membership.peers.get(incarnation)?.address, w.get('k').address);
});
