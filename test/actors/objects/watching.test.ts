/** `watch` and `emitted`, and the terms of a layer, on which objects stand. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { groupRef, multicast, read } from '../../../actors/index.js';
import { emitted, watch } from '../../../actors/objects/index.js';
import type { KeyedContext } from '../../../actors/sharding/index.js';
import type { Connection, ShardLayer, Term } from '../../../actors/sharding/layer.js';
import { spawnLayered } from '../../../actors/sharding/spawn.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { lists as keyedLists } from '../sharding/kit.js';
import { domainOf, fail, nodes, outcomes, script, seen, started, upTo } from './scripted.js';

const eventsOf = (all: readonly unknown[]) => all.map((event) => ({ kind: 'event', event }));

test('a watcher has the effect of each awaited call, and a new state after a removal', async (t) => {
  const { domain } = await started(t, {}, { nodes });
  for (const { actors, name } of domain.nodes) {
    const ref = actors.of(name);
    await domain.until(ref.add(1));
    const states = seen(watch(ref));
    await domain.until(() => states.length > 0);
    for (const n of [2, 3]) t.deepEqual(await domain.until(ref.add(n).then(() => states.at(-1))), upTo(n));
    await domain.until(ref.list());
    await domain.until(ref.act(script((ctx) => ctx.remove())));
    t.deepEqual(states, [[1], [1, 2], [1, 2, 3], []]);
  }
});

for (const option of ['linearizable', 'lease'])
  test(`no power loss takes back what a read has seen with ${option}`, async (t) => {
    const { domain, lists, coordinator } = await started(t, { durable: true }, { nodes });
    const look = (): Promise<unknown> =>
      domain.until(read(domain.node(coordinator).actors.of('k'), (state) => state, { [option]: true }));
    const member = hostOf(domain.node(coordinator).system).members.get('lists+0of1')!;
    await domain.until(lists.of('k').add(1));
    // the first read asks for the lease
    await look();
    await domain.advance(500);
    for (const node of nodes) domain.disk(node).syncDelay = [200, 200];
    void Promise.allSettled([lists.of('k').add(2)]);
    const { position } = member.replica;
    await domain.until(() => member.replica.position > position);
    const since = domain.now;
    t.deepEqual(await look(), [1, 2]);
    // a power loss may spare a write by luck
    t.true(domain.now - since > 190, 'the read has waited for the disks');
    domain.losePower();
    for (const node of nodes) domain.disk(node).syncDelay = [1, 1];
    for (const node of nodes) domain.start(node);
    t.deepEqual(await look(), [1, 2]);
  });

test('a result waits for a watcher that lags', async (t) => {
  const { domain, lists, act } = await started(t);
  const states = seen(watch(lists.of('k')));
  const calls = [1, 2].map((n) => act('k', async ({ state }, { sleep }) => (await sleep(30), state.push(n))));
  const shown = Promise.all(calls).then(() => states.at(-1));
  await domain.advance(20);
  domain.pause('z');
  await domain.advance(60);
  domain.resume('z');
  t.deepEqual(await domain.until(shown), [1, 2]);
});

test('a slow process skips states, but no event', async (t) => {
  const { domain, lists } = await started(t);
  const [states, events] = [seen(watch(lists.of('k'))), seen(emitted(lists.of('k')))];
  await domain.advance(20);
  domain.pause('z');
  for (const n of upTo(20)) await domain.until(domain.node('a').actors.of('k').add(n));
  domain.resume('z');
  await domain.advance(100);
  t.deepEqual([states, events], [[[], [1], upTo(20)], eventsOf(upTo(20))]);
});

test('subscribers of a key come and go by themselves, and each has its own copy', async (t) => {
  const { domain, lists } = await started(t);
  const ref = lists.of('k');
  const first = [watch(ref).subscribe((state) => state.push('spoilt')), emitted(ref).subscribe()];
  await domain.until(ref.add(1));
  const states = seen(watch(ref));
  await domain.advance(20);
  for (const each of first) each.unsubscribe();
  const events = seen(emitted(ref));
  await domain.until(ref.add(2));
  t.deepEqual([states, events], [[[1], [1, 2]], eventsOf([2])]);
});

test('a watcher never sees a state that is lost, and an excluded caller learns of an unknown outcome', async (t) => {
  const { domain, lists, fails, coordinator } = await started(t, {}, { nodes });
  const cut = domain.node(coordinator).actors.of('k');
  const states = seen(watch(cut));
  await domain.until(cut.list());
  domain.partition([coordinator]);
  const lost = cut.add('lost');
  await domain.until(lists.of('k').add('kept'));
  domain.heal();
  await fails(lost, 'unavailable', /unknown outcome.*excluded/, true);
  await domain.until(() => states.length > 1);
  t.deepEqual(states, [[], ['kept']]);
});

for (const [what, bytes] of [
  ['the events that it has missed', 10],
  ['a gap beyond 256 kB', 100_000],
] as const) {
  test(`the next coordinator gives a subscriber ${what}`, async (t) => {
    const { domain, lists, coordinator } = await started(t, {}, { nodes });
    const events = seen(emitted(lists.of('k')));
    await domain.until(lists.of('k').add('first'));
    domain.partition(['z']);
    const missed = upTo(3).map((n) => String(n).repeat(bytes));
    await domain.until(
      domain
        .node(coordinator)
        .actors.of('k')
        .act(script((ctx) => missed.forEach(ctx.emit))),
    );
    domain.crash(coordinator);
    domain.heal();
    await domain.until(() => events.length > 1);
    await domain.until(lists.of('k').add('last'));
    t.deepEqual(events, [
      ...eventsOf(['first']),
      ...(bytes > 10 ? [{ kind: 'gap' }] : eventsOf(missed)),
      ...eventsOf(['last']),
    ]);
  });
}

test('the events of keys that take turns come once, if their coordinator dies as they leave', async (t) => {
  const { domain, lists, act, coordinator } = await started(t, {}, { nodes });
  const events = ['x', 'y'].map((key) => seen(emitted(lists.of(key))));
  const calls = outcomes(upTo(6).flatMap((n) => ['x', 'y'].map((key) => act(key, async (ctx) => ctx.emit(n)))));
  await domain.until(() => events.flat().length > 0);
  domain.crash(coordinator);
  await domain.until(calls);
  await domain.until(lists.of('x').list());
  t.deepEqual(events, [eventsOf(upTo(6)), eventsOf(upTo(6))]);
});

test('watch follows a plain keyed actor through a crash and a clear', async (t) => {
  const domain = await domainOf(t, {
    nodes,
    spawn: (system, node) => keyedLists(system, { shards: 1, replica: node !== 'z' }),
  });
  const { actors } = domain.node('z');
  const both = ['b', 'z'].map((node) => seen(watch(domain.node(node).actors.of('k'))));
  const have = (count: number) => domain.until(() => both.every(({ length }) => length >= count));
  await have(1);
  dispatch(actors.of('k'), 1);
  await have(2);
  domain.crash('a');
  dispatch(actors.of('k'), 2);
  await have(3);
  await domain.until(actors.clear());
  await have(4);
  for (const states of both) t.deepEqual(states, [[], [1], [1, 2], []]);
  t.throws(() => emitted(actors.of('k') as never), { message: /ref of an object/ });
});

test("watch follows a sharded map's key through a change, a deletion and an expiry", async (t) => {
  const domain = await domainOf(t, { nodes: 2, spawn: (system) => sharedMap<number>(system, 'map', { shards: 2 }) });
  const [map, values] = [domain.node('a').actors, seen(domain.node('b').actors.watch('k'))];
  await domain.until(() => values.length > 0);
  for (const change of [
    () => map.set('k', 1),
    () => map.set('other', 9),
    () => map.delete('k'),
    () => map.set('k', 2, { ttl: 200 }),
  ]) {
    await domain.until<unknown>(change());
    await domain.advance(50);
  }
  await domain.until(() => values.length > 4);
  await domain.leave('b');
  t.deepEqual(values, [undefined, 1, undefined, 2, undefined, 'complete']);
  t.throws(() => map.watch(5 as never), { message: /key.*5/ });
});

type Count = { commits: number };
type Terms = Term<string, Count, string>[];

/** A layer that appends its commits to a text, and refuses '!'. Its coordinators echo what they hear. */
function texts(system: Ref<never>, terms: Terms, connections: Connection[] = []) {
  const layer: ShardLayer<string, Count, string> = {
    shared: () => ({ commits: 0 }),
    commit: (text, more, { shared }: KeyedContext) =>
      more === '!' ? fail() : ((shared as Count).commits++, text + more),
    coordinate(term) {
      terms.push(term);
      term.onConnection = (each) => (each.onMessage = (cells) => each.send([each.client, ...cells]));
    },
    attach: (port) => port.dialer(0, (each) => connections.push(each), String)(),
    isFull: (_, key) => key === 'full',
    present: (text, key) => `${key}:${text}`,
    methods: {
      shout() {
        return this.key.toUpperCase();
      },
    },
  };
  return spawnLayered<string, string>(
    system,
    (text, more) => text + more,
    'texts',
    {
      initialState: '',
      shards: 1,
    },
    layer,
  );
}

test('a layer has its hooks, and a connection for each term', async (t) => {
  const [terms, connections, heard] = [[] as Terms, [] as Connection[], [] as unknown[]];
  const domain = await domainOf(t, { nodes: 1, spawn: (system) => texts(system, terms, connections) });
  const { actors, id } = domain.node('a');
  await domain.until(() => connections.length > 0);
  const [term, connection] = [terms[0] ?? fail(), connections[0] ?? fail()];
  connection.onMessage = (cells) => heard.push(cells);
  connection.onClose = () => heard.push('closed');
  connection.send([1, undefined]);
  term.commit('k', 'a');
  t.true(await domain.until(term.confirmed()));
  t.deepEqual(
    [term.stateOf('k'), term.shared, await domain.until(read(actors.of('k'), String))],
    ['a', { commits: 1 }, 'k:a'],
  );
  t.is((actors.of('k') as unknown as { shout(): string }).shout(), 'K');
  await t.throwsAsync(async () => domain.until(multicast(actors.of('full'), 'a').delivered), { message: /is full/ });
  await t.throwsAsync(actors.clear(), { message: /only the coordinators/ });
  term.commit('k', '!');
  t.false(await domain.until(term.confirmed()));
  await domain.until(() => connections.length === 2);
  t.deepEqual([heard, term.signal.aborted, terms.length], [[[id, 1, undefined], 'closed'], true, 2]);
});

test('a refused commit voids the later ones of its term', async (t) => {
  const terms: Terms = [];
  const domain = await domainOf(t, { spawn: (system) => texts(system, terms) });
  await domain.advance(200);
  const term = terms.at(-1) ?? fail();
  for (const more of 'a!b') term.commit('k', more);
  t.false(await domain.until(term.confirmed()));
  await domain.until(() => terms.at(-1) !== term);
  const next = terms.at(-1) ?? fail();
  term.commit('k', 'old');
  next.commit('k', 'c');
  t.true(await domain.until(next.confirmed()));
  for (const { actors } of domain.nodes) t.is(await domain.until(read(actors.of('k'), String)), 'k:ac');
});

test('a commit that is ordered behind the end of its term is void', async (t) => {
  const terms: Terms = [];
  const domain = await domainOf(t, { nodes: 2, spawn: (system) => texts(system, terms) });
  await domain.advance(200);
  const [term, { actors, system }] = [terms.at(-1) ?? fail(), domain.node('a')];
  const claim = multicast(groupRef<unknown>(system, 'texts+0of1'), [null, 'claim']).delivered;
  // the claim is ordered, and waits for the other replica
  await domain.advance(0.05);
  t.false(term.signal.aborted);
  term.commit('k', 'late');
  t.false(await domain.until(term.confirmed()));
  await domain.until(claim);
  t.is(await domain.until(read(actors.of('k'), String)), 'k:');
});
