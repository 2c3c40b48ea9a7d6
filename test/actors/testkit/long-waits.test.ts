/** Long waits skip idle time, and nothing but their cost shows it. `expectConverged` knows sends and timers. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { environment, explain, groupRef, spawnReplicated } from '../../../actors/index.js';
import { NotInTime, ReplicasDiffer, type TestDomain } from '../../../actors/testkit/index.js';
import { jobs, lock, sharedMap } from '../../../actors/toolkit/index.js';
import { type Ctx, gotBy, messagesOf, recorder, started } from '../groups/composing/kit.js';
import { phrases } from '../../harness/phrases.js';
import { secondTier } from '../../harness/tiers.js';

const [second, minute, hour, day] = [1000, 60_000, 3_600_000, 86_400_000];

/** Each message is a list of delays. A timer brings the rest of the list. */
const chain = ([delay, ...rest]: number[], ctx: Ctx) => delay !== undefined && ctx.after(delay, rest);
const spawn = (system: Ref<never>) => recorder(system, 'clock', chain);

const warningsOf = ({ log }: TestDomain<unknown>) => log.filter((line) => / (warn|error) /.test(line));
/** The cost of a run, which no load changes. Three nodes send more than ten packets a second. */
const packetsOf = ({ simulation }: TestDomain<unknown>) => simulation.counters.packets;

for (const [name, options] of [
  ['three nodes', {}],
  ['one node', { nodes: 1 }],
  ['a lossy network', { network: { loss: 0.05, duplication: 0.05 } }],
] as const) {
  test(`timers and the timers that they set fire on time during a year: ${name}`, async (t) => {
    const domain = await started(t, { ...options, spawn });
    const { actors, system } = domain.node('a');
    const { now, after } = environment(system);
    const delays = [15 * minute, 5, 3 * second, 40 * day, hour];
    dispatch(actors, delays);
    const [begin, wall, traced] = [domain.now, now(), domain.trace.length];
    const rang: number[] = [];
    after(hour, () => (rang.push(now() - wall), after(30 * day, () => rang.push(now() - wall))));
    after(2 * hour, () => rang.push(-1))();
    await domain.advance(365 * day);
    t.deepEqual([Math.round(domain.now - begin), now() - wall], [365 * day, 365 * day]);
    t.deepEqual(rang, [hour, hour + 30 * day]);
    const times = (await gotBy(domain, actors)).map(({ time }) => time);
    const late = delays.map((delay, i) => (times[i + 1] as number) - (times[i] as number) - delay);
    t.deepEqual(
      late.filter((millis) => !(millis >= 0 && millis <= ('network' in options ? second : 5))),
      [],
    );
    t.true(packetsOf(domain) < 2000 && domain.trace.length - traced < 500);
    t.deepEqual(warningsOf(domain), []);
    t.false(domain.trace.some(({ e }) => e === 'suspect'));
    t.is(environment(system).standstill(), 0);
    await domain.expectConverged();
  });
}

test('a timer does not fire early, and outlasts a crash, a join and a restart of all between skips', async (t) => {
  const domain = await started(t, {
    groups: { directory: 'data' },
    spawn: (system) => recorder(system, 'clock', chain, { durable: true }),
  });
  dispatch(domain.node('a').actors, [day]);
  await domain.advance(hour);
  domain.crash('a');
  await domain.advance(hour);
  await domain.join('a');
  await domain.advance(hour);
  domain.losePower();
  await domain.advance(hour);
  for (const name of 'abc') domain.start(name);
  await domain.advance(20 * hour - 10 * second);
  t.is((await messagesOf(domain, domain.node('a').actors)).length, 1);
  await domain.advance(hour);
  const [set, fired] = await gotBy(domain, domain.node('a').actors);
  t.is(Math.floor((fired!.time - set!.time - day) / 10), 0);
  t.true(packetsOf(domain) < 5000);
  t.notRegex(domain.log.join('\n'), phrases('clock has jumped', 'ahead of this node'));
  await domain.expectConverged();
});

test('until waits for a far timer, for a time, and in vain', async (t) => {
  const domain = await started(t, { spawn });
  const { actors } = domain.node('b');
  const begin = domain.now;
  dispatch(actors, [15 * minute, day]);
  await domain.until(() => (explain(actors).timers?.nextIn ?? 0) > hour, 7 * day);
  t.is(Math.floor((domain.now - begin) / 100), (15 * minute) / 100);
  await domain.until(() => domain.now >= 2 * hour, 7 * day);
  t.true(domain.now < 2.03 * hour);
  t.true(packetsOf(domain) < 1000);
  const before = domain.now;
  await t.throwsAsync(domain.until(new Promise(() => undefined), 7 * day), { instanceOf: NotInTime });
  t.is(Math.round(domain.now - before), 7 * day);
});

test('a short wait skips nothing, also beside a long one; nor does a long limit for something near', async (t) => {
  const domain = await started(t, { nodes: 2, spawn });
  const { actors } = domain.node('a');
  dispatch(actors, [10 * second]);
  await domain.until(() => explain(actors).timers !== undefined);
  await domain.until(() => explain(actors).timers === undefined, day);
  const long = domain.advance(day);
  await domain.advance(10 * second);
  t.true(domain.now < minute);
  t.is(domain.simulation.timers.skipped, 0);
  await long;
  t.true(domain.simulation.timers.skipped > day - minute);
});

test('nothing is skipped while a fault is in force', async (t) => {
  const detector = { heartbeat: 5 * second, timeout: 40 * second, discovery: 100 };
  const domain = await started(t, { spawn, groups: { detector } });
  await domain.advance(hour);
  const { skipped } = domain.simulation.timers;
  t.true(skipped > 0);
  for (const [begin, end] of [
    [() => domain.pause('c'), () => domain.resume('c')],
    [() => domain.partition(['c']), () => domain.heal()],
    [() => (domain.network.loss = 1), () => (domain.network.loss = 0)],
  ] as const) {
    const { id } = domain.node('c');
    begin();
    await domain.advance(3 * minute);
    t.true(domain.trace.some((record) => record.e === 'suspect' && record.who === id));
    end();
    await domain.expectConverged(hour);
  }
  t.is(domain.simulation.timers.skipped, skipped);
});

test('the tools keep their times, and a lock its holder', async (t) => {
  const ran: number[] = [];
  const domain = await started(t, {
    spawn: (system) => ({
      map: sharedMap<string>(system, 'map'),
      queue: jobs(system, 'queue', () => void ran.push(environment(system).now())),
      till: lock(system, 'till'),
    }),
  });
  const { actors, system } = domain.node('b');
  const { now, hasLease } = environment(system);
  const held = await domain.until(actors.till.acquire());
  await domain.until(actors.map.set('key', 'value', { ttl: 20 * minute }));
  const begin = now();
  await domain.until(actors.queue.add('job', { delay: 10 * minute }).done, hour);
  t.deepEqual(
    ran.map((time) => Math.floor((time - begin) / 100)),
    [(10 * minute) / 100],
  );
  await domain.advance(10 * minute - second);
  t.is(await domain.until(Promise.resolve(actors.map.get('key'))), 'value');
  await domain.until(() => hasLease());
  await domain.advance(5 * minute);
  t.is(await domain.until(Promise.resolve(actors.map.get('key'))), undefined);
  t.false(held.lost.aborted);
  t.false(hasLease(), 'nobody has wanted it for a minute');
  t.deepEqual(warningsOf(domain), []);
  t.true(domain.simulation.timers.skipped > 24 * minute);
  await domain.expectConverged();
});

/** Two actors that count down, each by a send to the other. */
function pingPong(system: Ref<never>) {
  const to = (name: string) => (n: number, ctx: Ctx) => n !== 0 && ctx.send(groupRef(system, name), n - 1);
  return { ping: recorder(system, 'ping', to('pong')), pong: recorder(system, 'pong', to('ping')) };
}

secondTier('expectConverged waits for the end of a chain of sends, but not for that of an endless one', async (t) => {
  const domain = await started(t, { nodes: 2, spawn: pingPong });
  const { ping, pong } = domain.node('b').actors;
  dispatch(ping, 20);
  await domain.expectConverged();
  t.deepEqual([explain(ping).sends, explain(pong).sends], [undefined, undefined]);
  t.is((await messagesOf(domain, ping)).at(-1), 0);
  dispatch(ping, -1);
  await t.notThrowsAsync(domain.expectConverged(10 * second));
});

test('expectConverged waits for no absent target and no timer, and names a target that takes nothing', async (t) => {
  const domain = await started(t, {
    spawn: (system) =>
      recorder(system, 'source', (name: string, ctx) => {
        if (name !== '') ctx.send(groupRef(system, name), 1);
        if (name !== '') ctx.after(day, '');
      }),
  });
  const { actors, system } = domain.node('b');
  dispatch(actors, 'target');
  await domain.expectConverged(second);
  await domain.advance(hour);
  t.true(domain.simulation.timers.skipped > 59 * minute);
  t.regex(warningsOf(domain).join(), /sends of 'source' to 'target' wait: no node/);
  spawnReplicated(system, (n: number) => n, 'target', { initialState: 0, whenCut: 'both', merge: () => 0 });
  await domain.advance(second);
  const message = /'target' has not confirmed 1 of the sends of 'source': .*whenCut/;
  await t.throwsAsync(domain.expectConverged(second), { instanceOf: NotInTime, message });
});

test('expectConverged finds replicas that differ only in their timers', async (t) => {
  const domain = await started(t, {
    spawn: (system) => recorder(system, 'clock', (_: unknown, ctx) => ctx.after(hour + ctx.rank, 0)),
  });
  dispatch(domain.node('a').actors, 0);
  await t.throwsAsync(domain.expectConverged(), { instanceOf: ReplicasDiffer, message: /b: .*pendingTimers: 1/ });
});
