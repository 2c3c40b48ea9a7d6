/** One seeded run: pages and rides come and go, while gateways crash, freeze, leave, join and are cut off. */
import assert from 'node:assert/strict';
import { environment, leaveDomain } from '../../../../../actors/index.js';
import { type Peers, peersOf } from '../../../../../actors/web/gateway/peers/peers.js';
import type { Sink } from '../../../../../actors/web/gateway/sink.js';
import { type TestDomain, testDomain, type TestNode } from '../../../../../actors/testkit/index.js';
import {
  chance,
  createRandom,
  integer,
  pick,
  type SimulationRandom,
} from '../../../../../transport/simulation/random.js';
import { phrases } from '../../../../harness/phrases.js';
import { complaints, entry, shown, Tab } from './gateways.js';

type Node = TestNode<Peers>;

interface Ride {
  readonly id: string;
  readonly tab: Tab;
  readonly ends: readonly [sink: Node, carrier: Node];
  readonly sink: Sink;
  written: string;
  closes: number;
}

class World {
  readonly holds: { node: Node; id: string; version: number; release: (millis: number) => void }[] = [];
  readonly tabs: { node: Node; tab: Tab }[] = [];
  readonly rides: Ride[] = [];
  #count = 0;

  constructor(
    readonly kit: TestDomain<Peers>,
    readonly random: SimulationRandom,
  ) {}

  readonly lives = (node: Node): boolean => this.kit.nodes.includes(node);

  /** Uses the gateways in quick steps, and then in slow ones that outlast a view change. */
  async work(): Promise<void> {
    for (let step = 0; step < 50; step++) {
      const node = pick(
        this.random,
        this.kit.nodes.filter(({ isPaused }) => !isPaused),
      );
      this.#useBoard(node);
      this.#useRides(node);
      await this.kit.advance(integer(this.random, 0, step < 20 || step > 44 ? 1 : 160));
    }
  }

  #useBoard(node: Node): void {
    const { random, holds } = this;
    const { board } = node.actors;
    const next = entry(`p${integer(random, 0, 30)}`, integer(random, 0, ++this.#count));
    if (chance(random, 0.3)) holds.push({ node, ...next, release: board.hold('hall', next) });
    else board.update('hall', next);
    const own = holds.findIndex((each) => each.node === node);
    if (own >= 0 && chance(random, 0.2)) holds.splice(own, 1)[0]?.release(pick(random, [0, 500]));
  }

  #useRides(node: Node): void {
    const { random, tabs, rides } = this;
    if (tabs.length === 0 || chance(random, 0.05)) tabs.push({ node, tab: new Tab(node.actors) });
    const { tab, node: carrier } = pick(random, tabs);
    if (chance(random, 0.3)) tab.isBlocked = true;
    else tab.unblock();
    if (chance(random, 0.2)) void this.#open(`r${this.#count}`, tab, [node, carrier]);
    for (const ride of rides.filter(({ ends, closes }) => ends[0] === node && closes === 0)) {
      const text = `${this.#count}é😀\n`.repeat(pick(random, [1, 1, 1, 3000]));
      ride.written += text;
      ride.sink.write(text);
      if (chance(random, 0.02)) ride.sink.end();
      if (chance(random, 0.02)) pick(random, this.kit.nodes).actors.rides.end(ride.tab.offer.address, ride.id);
    }
  }

  async #open(id: string, tab: Tab, ends: Ride['ends']): Promise<void> {
    const sink = await ends[0].actors.rides.open(tab.offer.address, id);
    if (!sink) return;
    const ride = { id, tab, ends, sink, written: '', closes: 0 };
    sink.onClose = () => void ride.closes++;
    this.rides.push(ride);
  }

  async checkAtRest(): Promise<void> {
    const { kit, lives } = this;
    for (const { tab } of this.tabs) tab.unblock();
    await kit.untilAtRest();
    await kit.advance(3000);
    const lists = new Set<string>();
    for (const { actors } of kit.nodes) lists.add(await shown(kit, actors));
    assert.equal(lists.size, 1, [...lists].join('\n'));
    const entries = await pick(this.random, kit.nodes).actors.board.entries('hall');
    const holds = this.holds.filter(({ node }) => lives(node));
    assert.deepEqual(new Set(entries.map(({ id }) => id)), new Set(holds.map(({ id }) => id)));
    for (const hold of holds) assert(entries.some(({ id, version }) => id === hold.id && version >= hold.version));
    for (const { id, tab, ends, written, closes } of this.rides) {
      const text = tab.texts.get(id) ?? '';
      const isOpen = ends.every(lives) && closes === 0;
      assert(isOpen ? written === text : written.startsWith(text), `the text of ${id}`);
      if (lives(ends[0])) assert.equal(closes, isOpen ? 0 : 1, `the sink of ${id}`);
      if (lives(ends[1])) assert.equal(tab.ended.has(id), !isOpen, `the end of ${id}`);
    }
  }
}

/** Throws at a violation, and returns the number of rides. */
export async function playFaults(seed: number): Promise<number> {
  const network = { loss: seed % 2 ? 0 : 0.02 };
  const kit = await testDomain({ seed, nodes: 4, network, spawn: (system) => peersOf(environment(system)) });
  const world = new World(kit, createRandom(seed));
  try {
    for (let round = 0; round < 3; round++) {
      await world.work();
      const victim = pick(world.random, kit.nodes);
      const fault = pick(world.random, ['crash', 'leave', 'pause', 'cut'] as const);
      if (fault === 'cut')
        kit.partition(
          [victim],
          kit.nodes.filter((node) => node !== victim),
        );
      else if (fault === 'leave') void leaveDomain(victim.system);
      else kit[fault](victim);
      if (fault === 'crash' || fault === 'leave') kit.start(`n${round}`);
      await world.work();
      kit.heal();
      if (fault === 'pause') kit.resume(victim);
      await world.checkAtRest();
    }
    for (const { release } of world.holds) release(0);
    for (const { tab } of world.tabs) tab.offer.close();
    await kit.advance(11_000);
    for (const { actors } of kit.nodes) assert.deepEqual([actors.board.size, actors.rides.size], [0, 0]);
    assert.deepEqual(
      complaints(kit).filter((line) => / error |direct|presence/.test(line) || phrases('dead letter').test(line)),
      [],
    );
    return world.rides.length;
  } finally {
    kit.stop();
  }
}
