/**
 * Which nodes hold a liveness connection, an idle connection that breaks when one end dies, and what broken liveness
 * connections and probes prove.
 */
import test from 'ava';
import type { Found } from '../../../lib/events.js';
import { nameOf } from '../../../lib/ids.js';
import { isQuorate, noteDeath, noteProbe, livenessConnectionBroke } from '../../../lib/membership/membership.js';
import { secondTier } from '../../harness/tiers.js';
import { type Settings, World, p2pMessages } from './world.js';

/** A settled domain with liveness connections, and what a probe of an address finds. */
function livenessAddresses(
  count: number,
  find: (w: World, address: string) => Found | null = whatIsThere,
  settings: Settings = {},
) {
  const w = new World(7, settings);
  w.restarts = false;
  const livenessConnections = new Map<string, readonly string[]>();
  const probes: string[] = [];
  w.watch = (process, output) => {
    if (output.kind === 'tether') livenessConnections.set(process.name, output.to);
    if (output.kind !== 'probe') return;
    probes.push(`${process.name} ${output.to}`);
    w.at(w.now + 0.2, () => {
      const found = find(w, output.to);
      if (found !== null) w.step(process, () => noteProbe(process.membership, output.to, found, w.now));
    });
  };
  const names = p2pMessages(count);
  for (const name of names) {
    w.start(name);
    w.until('in', () => w.settled(), 2000);
  }
  w.run(300);
  /** Breaks the liveness connections of a node in both directions, as its system does when it is killed. */
  const breakLivenessConnections = (name: string): void => {
    const address = `at-${name}`;
    for (const process of w.processes.values()) {
      const { address: own } = process;
      if (own === address) continue;
      if (!livenessConnections.get(name)?.includes(own) && !livenessConnections.get(process.name)?.includes(address))
        continue;
      w.at(w.now + 0.1, () => w.step(process, () => livenessConnectionBroke(process.membership, address, w.now)));
    }
  };
  return { w, names, livenessConnections, probes, breakLivenessConnections };
}

function whatIsThere(w: World, address: string): Found {
  return [...w.processes.values()].some((process) => process.address === address) ? 'somebody' : 'nobody';
}

test('each pair of nodes in a small domain has one liveness connection, which the younger opens', (t) => {
  const { livenessConnections } = livenessAddresses(4);
  t.deepEqual(
    ['a', 'b', 'c', 'd'].map((name) => livenessConnections.get(name) ?? []),
    [[], ['at-a'], ['at-a', 'at-b'], ['at-a', 'at-b', 'at-c']],
  );
});

test('a domain excludes any crashed node within milliseconds', (t) => {
  for (const victim of ['a', 'b', 'e']) {
    const { w, breakLivenessConnections } = livenessAddresses(5);
    w.crash(victim);
    breakLivenessConnections(victim);
    t.true(w.until('four', () => w.settled(), 3000) < 10, victim);
  }
});

secondTier('neighbours notice a crash in a large domain, and their report leads to its exclusion at once', (t) => {
  for (const victim of ['a', 'i', 'r']) {
    const { w, livenessConnections, breakLivenessConnections } = livenessAddresses(20);
    t.true([...livenessConnections.values()].every((to) => to.length === 3));
    w.crash(victim);
    breakLivenessConnections(victim);
    t.true(w.until('nineteen', () => w.settled(), 3000) < 20, victim);
  }
});

/** Kills a node of twenty, whose system confirms the death or not. Returns the time until it is out, and who probed it. */
function killedAmongMany(victim: string, quorum: 'majority' | 'verified-deaths', isConfirmed: boolean) {
  const { w, probes, breakLivenessConnections } = livenessAddresses(20, whatIsThere, { quorum, process: 'p' });
  w.run(25_000);
  probes.length = 0;
  const { watch } = w;
  w.watch = (process, output) => {
    watch(process, output);
    if (output.kind === 'confirm' && isConfirmed && nameOf(output.who) === victim)
      w.at(w.now + 0.1, () => w.step(process, () => noteDeath(process.membership, output.who, w.now)));
  };
  w.crash(victim);
  breakLivenessConnections(victim);
  const millis = w.until('nineteen', () => w.settled(), 3000);
  return { millis, probers: new Set(probes.filter((probe) => probe.endsWith(`at-${victim}`))).size };
}

secondTier('in a large domain only neighbours and the two oldest probe a crashed node', (t) => {
  const { millis, probers } = killedAmongMany('k', 'majority', false);
  t.true(millis < 20, `${millis}`);
  t.is(probers, 6 + 2);
});

secondTier('the confirmed death of the oldest node needs no reports of a majority', (t) => {
  const { millis, probers } = killedAmongMany('a', 'verified-deaths', true);
  t.true(millis < 20, `${millis}`);
  t.is(probers, 6);
});

test('if the system does not confirm the death of the oldest, all others probe it after a heartbeat', (t) => {
  const { millis, probers } = killedAmongMany('a', 'verified-deaths', false);
  t.true(millis >= 100 && millis < 150, `${millis}`);
  t.is(probers, 19);
});

secondTier('on one machine, a node that is no neighbour waits a heartbeat before it probes a broken stream', (t) => {
  for (const [quorum, soon] of [
    ['majority', 1],
    ['verified-deaths', 0],
  ] as const) {
    const { w, probes } = livenessAddresses(20, whatIsThere, { quorum, process: 'p' });
    w.run(25_000);
    probes.length = 0;
    const k = w.get('k');
    w.step(k, () => livenessConnectionBroke(k.membership, 'at-a', w.now));
    w.run(1);
    t.is(probes.length, soon);
    w.run(100);
    t.true(probes.length > 0);
  }
});

secondTier('on one machine, a node of a large domain never probes those that are far from it in age', (t) => {
  const probesOf = (quorum: 'majority' | 'verified-deaths'): number => {
    const { w, probes } = livenessAddresses(20, whatIsThere, { quorum, process: 'p' });
    w.run(500);
    probes.length = 0;
    w.run(25_000);
    return probes.length;
  };
  t.true(probesOf('majority') > 0);
  t.is(probesOf('verified-deaths'), 0);
});

test('a liveness connection that breaks while both ends live changes nothing', (t) => {
  const { w, names, probes, breakLivenessConnections } = livenessAddresses(5);
  const before = w.get('a').membership.config?.number;
  for (let i = 0; i < 20; i++) {
    for (const name of names) breakLivenessConnections(name);
    w.run(200);
  }
  t.true(probes.length >= 5 * 20);
  t.is(w.get('a').membership.config?.number, before);
  t.true([...w.processes.values()].every(({ membership }) => membership.suspects.size === 0));
});

test('a node that does not answer probes is excluded after the timeout only', (t) => {
  const { w, breakLivenessConnections } = livenessAddresses(5, () => 'silence');
  w.crash('e');
  breakLivenessConnections('e');
  const took = w.until('four', () => w.settled(), 3000);
  t.true(took > 800 && took < 1300, `${took}`);
});

test('a node that accepts no connections is not taken for dead when its liveness connection breaks', (t) => {
  for (const hidden of ['a', 'c', 'e']) {
    const find = (w: World, address: string): Found =>
      address === `at-${hidden}` ? 'nobody' : whatIsThere(w, address);
    const { w, probes, breakLivenessConnections } = livenessAddresses(5, find);
    const before = w.get('a').membership.config?.number;
    const count = probes.length;
    breakLivenessConnections(hidden);
    w.run(3000);
    t.true(probes.length > count);
    t.is(w.get('a').membership.config?.number, before);
    t.true([...w.processes.values()].every(({ membership }) => membership.suspects.size === 0));
    // when it dies, that is left to the timeout
    w.crash(hidden);
    breakLivenessConnections(hidden);
    const took = w.until('four', () => w.settled(), 3000);
    t.true(took > 800 && took < 1300, `${took}`);
  }
});

test('a node that accepts connections later can be found dead from then on', (t) => {
  let isHidden = true;
  const { w, breakLivenessConnections } = livenessAddresses(3, (world, address) =>
    isHidden && address === 'at-c' ? 'nobody' : whatIsThere(world, address),
  );
  isHidden = false;
  w.run(6000);
  w.crash('c');
  breakLivenessConnections('c');
  t.true(w.until('two', () => w.settled(), 3000) < 10);
});

test('every node probes each newcomer once', (t) => {
  const { probes } = livenessAddresses(12);
  t.is(new Set(probes).size, 12 * 11);
  t.is(probes.length, 12 * 11);
});

test('a node probes an address again if the system still holds it for a moment', (t) => {
  let probed = -Infinity;
  const { w, breakLivenessConnections } = livenessAddresses(3, () => ((probed += 1) > 2 ? 'nobody' : 'somebody'));
  w.crash('c');
  probed = 0;
  breakLivenessConnections('c');
  t.true(w.until('two', () => w.settled(), 3000) < 60);
});

test('a late packet of a dead node is no sign of life', (t) => {
  const { w, breakLivenessConnections } = livenessAddresses(5);
  w.weather = { ...w.weather, delayMin: 3, delayMax: 5 };
  const e = w.get('e');
  w.crash('e');
  breakLivenessConnections('e');
  for (const name of ['a', 'b', 'c', 'd']) {
    w.at(w.now + 1, () => {
      t.true(w.get(name).membership.suspects.has(e.membership.id), name);
      const { config } = w.get(name).membership;
      w.hear(e, name, config?.number ?? 0);
      t.true(w.get(name).membership.suspects.has(e.membership.id), name);
    });
  }
  t.true(w.until('four', () => w.settled(), 3000) < 40);
});

test('a broken liveness connection and a newer incarnation at the same address prove a death', (t) => {
  const { w, breakLivenessConnections } = livenessAddresses(4);
  w.crash('d');
  w.start('d');
  w.run(0.05);
  breakLivenessConnections('d');
  t.true(w.until('three and the new one', () => w.settled(), 3000) < 400);
});

/** All of these are killed at once. For so long the system still shows each; null: for ever. How the survivors' quorum changes. */
function killed(count: number, dying: ReadonlyMap<string, number | null>): { changes: boolean[]; left: number[] } {
  const { w, names, breakLivenessConnections } = livenessAddresses(count, whatIsThere, {
    quorum: 'verified-deaths',
    process: 'p',
  });
  w.run(2000);
  const { watch } = w;
  const changes: boolean[] = [];
  const from = w.now;
  w.watch = (process, output) => {
    watch(process, output);
    if (output.kind === 'quorate') changes.push(isQuorate(process.membership));
    if (output.kind !== 'confirm') return;
    const { who } = output;
    const millis = dying.get(nameOf(who)) ?? null;
    if (millis === null || w.now < from + millis) return;
    w.at(w.now + 0.1, () => w.step(process, () => noteDeath(process.membership, who, w.now)));
  };
  for (const name of dying.keys()) w.crash(name);
  for (const name of dying.keys()) breakLivenessConnections(name);
  w.run(3000);
  const left = names.flatMap((name) => w.processes.get(name)?.membership.config?.nodes.length ?? []);
  return { changes, left };
}

test('a node waits for the system to confirm deaths before it wedges, but not for long', (t) => {
  // a process closes its sockets before it is dead
  t.deepEqual(killed(2, new Map([['a', 5]])), { changes: [], left: [1] });
  t.deepEqual(killed(2, new Map([['a', null]])), { changes: [false], left: [2] });
  for (const [a, b, c] of [
    [1, 5, 30],
    [30, 5, 1],
    [5, 30, 1],
  ] as const) {
    const dying = new Map([
      ['a', a],
      ['b', b],
      ['c', c],
    ]);
    t.deepEqual(killed(5, dying), { changes: [], left: [2, 2] }, [a, b, c].join());
  }
});
