/**
 * A minority on its own wedges, says so, and refuses new messages. It can still be read, and it comes back. It goes on
 * alone if an operator says so.
 */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import {
  CannotForce,
  domain,
  DomainRefused,
  explain,
  GroupWedged,
  InvalidOption,
  memoryHub,
  multicast,
  MulticastFailed,
  NotAMember,
  read,
  ready,
  spawnReplicated,
  status,
  type Earlier,
  type GroupRef,
  type GroupsOptions,
  type ReplicatedProps,
} from '../../../actors/index.js';
import { forceOn } from '../../../actors/groups/node/forcing.js';
import type { Host } from '../../../actors/groups/host/host.js';
import { systemRuntime } from '../../../actors/groups/host/runtime/runtime.js';
import { append, cuttingHub, first, rememberingLogger, system, viewOf } from '../../harness/systems.js';
import { secondTier } from '../../harness/tiers.js';
import { eventually } from '../../harness/waiting.js';
import { Inbox } from '../../../actors/groups/host/node-parts/inbox.js';
import { Extensions } from '../../../actors/groups/host/runtime/extensions.js';

type Log = readonly number[];
type Props = ReplicatedProps<Log, number>;

interface Node {
  readonly system: Ref<unknown>;
  readonly ref: GroupRef<number, Log>;
  readonly lines: string[];
}

interface Stage {
  readonly nodes: ReadonlyMap<string, Node>;
  /** Only those of one island hear each other; in none: cut off from all, as if dead. */
  readonly split: (...islands: readonly (readonly string[])[]) => void;
}

/** Nodes of one group on a network that can be split. */
async function stage(
  t: ExecutionContext,
  names: readonly string[],
  props: Props = {},
  options: Partial<GroupsOptions> = {},
): Promise<Stage> {
  let islands: readonly (readonly string[])[] = [names];
  const addresses = new Map<string, string>();
  const islandOf = (address: string) => islands.findIndex((island) => island.includes(addresses.get(address) ?? ''));
  const hub = cuttingHub(({ from, to }) => {
    const [one, other] = [islandOf(from), islandOf(to)];
    return {
      kind: islands.length === 1 && islands[0] === names ? 'pass' : one >= 0 && one === other ? 'pass' : 'drop',
    };
  });
  const nodes = new Map<string, Node>();
  for (const name of names) {
    const { logger, lines } = rememberingLogger();
    const node = system(t, hub, name, { logger, ...options });
    const ref = spawnReplicated(node, append, 'g', { initialState: [], ...props });
    nodes.set(name, { system: node, ref, lines });
    // with weights, no group forms before there is enough
    if (nodes.size > 1) await viewOf(ref, nodes.size);
  }
  const any = nodes.get(names[0] ?? '');
  if (!any) throw new Error('no nodes');
  domain(any.system)
    .views.subscribe((view) => view.nodes.forEach((node) => addresses.set(node.address, node.name)))
    .unsubscribe();
  // before the nodes are told to leave, which were set up before
  t.teardown(() => (islands = [names]));
  return { nodes, split: (...next) => (islands = next) };
}

function at({ nodes }: Stage, name: string): Node {
  const node = nodes.get(name);
  if (!node) throw new Error(`no node ${name}`);
  return node;
}

test.serial(
  'a minority wedges, names the missing nodes, can still be read, and comes back with the state',
  async (t) => {
    const told: Earlier<Log, number>[] = [];
    const restore = (incoming: Log, earlier: Earlier<Log, number>) => {
      told.push(earlier);
      return incoming;
    };
    const world = await stage(t, ['a', 'b', 'c'], { restore, whileWedged: 'refuse' });
    const [a, c] = [at(world, 'a'), at(world, 'c')];
    await multicast(c.ref, 1).stable;
    told.length = 0;
    const before = domain(c.system).self;
    world.split(['a', 'b'], ['c']);
    // between the partition and its discovery: it is let in, and nobody else gets it
    const lost = multicast(c.ref, 2);
    await lost.accepted;
    await first(status(c.ref), (value) => value === 'wedged');
    await eventually(
      () => /a#\d+, b#\d+ missing/.test(explain(c.ref).why),
      () => explain(c.ref).why,
    );
    t.regex(explain(c.ref).waiting[0] ?? '', /^a quorum: these cannot be heard: a#\d+, b#\d+(, for \d+ s)?$/);
    const refused = t.throws(() => multicast(c.ref, 3), { instanceOf: GroupWedged });
    t.regex(refused?.why ?? '', /a#\d+, b#\d+ missing/);
    await t.throwsAsync(
      read(c.ref, (state) => state, { linearizable: true }),
      { instanceOf: GroupWedged },
    );
    t.deepEqual(await read(c.ref, (state, { wedged, status: its }) => ({ state, wedged, its })), {
      state: [1],
      wedged: true,
      its: 'wedged',
    });
    await viewOf(a.ref, 2);
    await multicast(a.ref, 4).stable;
    t.false(await read(a.ref, (_, { wedged }) => wedged));
    world.split(['a', 'b', 'c']);
    await first(status(c.ref), (value) => value === 'active');
    await viewOf(c.ref, 3);
    t.not(domain(c.system).self, before);
    await eventually(async () => (await read(c.ref, (state) => state.length)) === 2, 'the state of the majority');
    t.deepEqual(await read(c.ref, (state) => state), [1, 4]);
    const error = await t.throwsAsync(lost.stable, { instanceOf: MulticastFailed });
    t.true(error?.mayHaveBeenDelivered);
    t.deepEqual(told, [{ previous: [1], unsent: [], uncertain: [2] }]);
  },
);

test.serial("a wedged member's restore gets its waiting messages when the others have gone on", async (t) => {
  const told: Earlier<Log, number>[] = [];
  const restore = (incoming: Log, earlier: Earlier<Log, number>) => {
    told.push(earlier);
    return incoming;
  };
  const world = await stage(t, ['a', 'b', 'c'], { restore, whileWedged: 'queue' });
  const c = at(world, 'c');
  told.length = 0;
  world.split(['a', 'b'], ['c']);
  await first(status(c.ref), (value) => value === 'wedged');
  const waits = multicast(c.ref, 7);
  multicast(c.ref, 8);
  await viewOf(at(world, 'a').ref, 2);
  world.split(['a', 'b', 'c']);
  const error = await t.throwsAsync(waits.stable, { instanceOf: MulticastFailed });
  t.false(error?.mayHaveBeenDelivered);
  await viewOf(c.ref, 3);
  await eventually(() => told.length > 0, 'a restore');
  t.deepEqual(told, [{ previous: [], unsent: [7, 8], uncertain: [] }]);
});

test.serial('a linearizable read in a minority waits for the others, also at the sequencer', async (t) => {
  const world = await stage(t, ['a', 'b', 'c']);
  const { ref } = at(world, 'a');
  await multicast(ref, 1).stable;
  world.split(['a'], ['b', 'c']);
  let isAnswered = false;
  const reading = read(
    ref,
    () => {
      isAnswered = true;
    },
    { linearizable: true },
  );
  await first(status(ref), (value) => value === 'wedged');
  t.false(isAnswered);
  await viewOf(at(world, 'b').ref, 2);
  world.split(['a', 'b', 'c']);
  await t.throwsAsync(reading, { instanceOf: NotAMember });
  await viewOf(ref, 3);
});

test.serial(
  'an operator can force the remaining nodes on by naming exactly them, and they keep their states',
  async (t) => {
    const world = await stage(t, ['a', 'b', 'c', 'd', 'e']);
    const [d, e] = [at(world, 'd'), at(world, 'e')];
    await multicast(e.ref, 1).stable;
    await t.throwsAsync(domain(e.system).forceOn(['d', 'e']), {
      instanceOf: CannotForce,
      message: /goes on by itself/,
    });
    world.split(['d', 'e']);
    await first(status(e.ref), (value) => value === 'wedged');
    await eventually(() => /a#\d+, b#\d+, c#\d+ missing/.test(explain(e.ref).why), 'all who are missing');
    await t.throwsAsync(domain(e.system).forceOn(['e']), {
      instanceOf: CannotForce,
      message: /d can be heard as well/,
    });
    await t.throwsAsync(domain(e.system).forceOn(['c', 'd', 'e']), {
      instanceOf: CannotForce,
      message: /c cannot be heard/,
    });
    await domain(e.system).forceOn(['d', 'e']);
    const view = await viewOf(e.ref, 2);
    t.deepEqual(
      view.members.map(({ name }) => name),
      ['d', 'e'],
    );
    await multicast(e.ref, 2).stable;
    for (const { ref } of [d, e]) t.deepEqual(await read(ref, (state) => state), [1, 2]);
    for (const { lines } of [d, e]) {
      t.true(lines.some((line) => /^error .*forced d, e on, without a#\d+, b#\d+, c#\d+/.test(line)));
    }
    // the others had lived after all: the larger goes on, and what the smaller has done since is in its hands
    world.split(['a', 'b', 'c', 'd', 'e']);
    await viewOf(d.ref, 5);
    const states = await Promise.all([...world.nodes.values()].map(({ ref }) => read(ref, (state) => state)));
    for (const state of states) t.deepEqual(state, states[0]);
  },
);

test.serial('forceOn refuses anything but a list of names, and gives up after a time', async (t) => {
  const e = at(await stage(t, ['e']), 'e');
  await ready(e.system);
  const force = (nodes: unknown) => domain(e.system).forceOn(nodes as string[]);
  for (const [wrong, named] of [
    ['y', /'y'/],
    [[], /\[\]/],
    [undefined, /undefined/],
    [['d', 5], /\[ 'd', 5 \]/],
    [[''], /\[ '' \]/],
  ] as const) {
    const error = await t.throwsAsync(force(wrong), { instanceOf: CannotForce, message: named });
    t.regex(error?.message ?? '', /an array of the names of all nodes that are to go on, as forceOn/);
  }
  await t.throwsAsync(force(['e']), { instanceOf: CannotForce, message: /goes on by itself/ });

  const core = {
    life: { phase: 'running' },
    incarnation: { core: {} },
    inbox: new Inbox(),
    extensions: new Extensions(),
    loop: { wake: () => undefined },
    log: { warn: () => undefined },
  };
  const silent = { ...core, options: { domain: 'd', timeout: 10 }, runtime: systemRuntime() } as unknown as Host;
  for (const round of [1, 2]) {
    const forced = forceOn(silent, ['a']);
    await t.throwsAsync(forceOn(silent, ['a']), { instanceOf: CannotForce, message: /already/ });
    await t.throwsAsync(forced, { instanceOf: CannotForce, message: /nothing came of it within 0.2 s/ }, `${round}`);
  }
});

secondTier.serial('nodes without a weight form no group, and do not go on by themselves', async (t) => {
  const weights = { s: 1, w1: 0, w2: 0 };
  const alone = spawnReplicated(system(t, memoryHub(), 'w1', { weights }), append, 'g', { initialState: [] });
  await eventually(
    () => explain(alone).waiting.join().includes('none of those that are in has a weight'),
    () => explain(alone).waiting.join(),
  );
  const world = await stage(t, Object.keys(weights), {}, { weights });
  const { ref } = at(world, 'w1');
  world.split(['s'], ['w1', 'w2']);
  await eventually(
    () => /no node with a weight can be heard: s#\d+ missing/.test(explain(ref).why),
    () => explain(ref).why,
  );
  world.split(['s', 'w1', 'w2']);
  await first(status(ref), (value) => value === 'active');
  await t.notThrowsAsync(multicast(ref, 1).stable);
});

test('invalid weights and quorums are refused', async (t) => {
  const refused = (options: Partial<GroupsOptions>, message: RegExp) =>
    t.throws(() => system(t, memoryHub(), 'x', options), { instanceOf: InvalidOption, message });
  refused({ weights: -1 }, /weights must be a whole number from 0 to 1000000, not -1/);
  refused({ weights: { a: 0.5 } }, /weights\['a'\] must be a whole number/);
  refused({ quorum: 'all' as never }, /quorum must be 'majority' or 'verified-deaths', not 'all'/);
  const hub = memoryHub();
  await ready(system(t, hub, 'a'));
  const error = await t.throwsAsync(ready(system(t, hub, 'b', { quorum: 'verified-deaths', detector: {} })), {
    instanceOf: DomainRefused,
  });
  t.regex(error?.why ?? '', /quorum is 'majority': all nodes have to say the same/);
});
