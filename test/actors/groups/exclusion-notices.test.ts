/** A process of one machine that has stalled never serves a state that the others have gone on without (D24). */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { domain as domainOf, type GroupsOptions } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { createRandom, integer } from '../../../transport/simulation/random.js';
import { sweep } from '../../harness/tiers.js';

function spawn(system: Ref<unknown>, name: string) {
  return {
    sessions: sharedMap<string>(system, 'sessions', { durable: false }),
    ofC: sharedMap<string>(system, 'own', { durable: false, replica: name === 'c' }),
  };
}

/** Processes of one machine, at which Ann has signed in. */
async function machine(t: ExecutionContext, nodes: number, groups: Partial<GroupsOptions> = {}, seed = 1) {
  const options = { quorum: 'verified-deaths', ...groups } as const;
  const domain = await testDomain({ nodes, seed, spawn, groups: options, machine: () => 'one' });
  t.teardown(() => domain.stop());
  const at = (name: string) => domain.node(name).actors;
  await domain.until(at('a').sessions.set('ann', 'in'));
  await domain.advance(2000);
  async function signOut(name: string): Promise<void> {
    // the first write still reaches the socket of a stalled process, and is confirmed only after its exclusion
    await domain.until(at(name).sessions.set('bob', 'in'));
    await domain.until(at(name).sessions.delete('ann'));
  }
  async function annAt(name: string): Promise<string | undefined> {
    await domain.advance(15_000);
    return (await domain.until(at(name).sessions.fetch('ann')))?.value;
  }
  return { domain, at, signOut, annAt };
}

for (const groups of [{}, { directory: 'data' }]) {
  const where = groups.directory ? 'with a directory' : 'without a directory';

  test(`D24: ${where}, a process that wakes alone drops what the others have changed`, async (t) => {
    const { domain, signOut, annAt } = await machine(t, 2, groups);
    domain.pause('b');
    await signOut('a');
    domain.crash('a');
    domain.resume('b');
    t.is(await annAt('b'), undefined);
  });

  test(`${where}, a process that wakes alone goes on if the others did not`, async (t) => {
    const { domain, annAt } = await machine(t, 2, groups);
    domain.pause('b');
    await domain.advance(500);
    domain.crash('a');
    await domain.advance(5000);
    domain.resume('b');
    t.is(await annAt('b'), 'in');
  });
}

for (const durable of [true, false]) {
  test(`a process that wakes alone reports ${durable ? 'no loss of durable' : 'the loss of other'} objects`, async (t) => {
    const counter = defineObject({ state: () => ({ n: 0 }), methods: { add: (ctx) => ++ctx.state.n } });
    const domain = await testDomain({
      nodes: 2,
      groups: { quorum: 'verified-deaths', directory: 'data' },
      machine: () => 'one',
      spawn: (system) => spawnObjects(system, counter, 'counters', { durable }).of('ann'),
    });
    t.teardown(() => domain.stop());
    await domain.until(domain.node('a').actors.add());
    await domain.advance(2000);
    domain.pause('b');
    await domain.advance(5000);
    await domain.until(domain.node('a').actors.add());
    domain.crash('a');
    domain.resume('b');
    await domain.advance(15_000);
    t.is(await domain.until(domain.node('b').actors.add()), durable ? 3 : 1);
    t.is(
      domain.log.some((line) => / error .*counters.*lost/.test(line)),
      !durable,
      domain.log.filter((line) => / (error|warn) /.test(line)).join('\n'),
    );
  });
}

test('a process that wakes alone names a map that was empty as it stalled', async (t) => {
  const { domain, signOut, annAt } = await machine(t, 2);
  const [first, second] = ['a', 'b'].map((name) => sharedMap<number>(domain.node(name).system, 'fresh'));
  await domain.until(Promise.all([first?.ready(), second?.ready()]));
  domain.pause('b');
  await signOut('a');
  await domain.until(Promise.resolve(first?.set('n', 1)));
  domain.crash('a');
  domain.resume('b');
  await annAt('b');
  t.regex(domain.log.join('\n'), / b warn nobody has a state of '.*fresh'.*written since is lost/);
});

test('no read that the survivor makes as it wakes gives the old value', async (t) => {
  const { domain, at, signOut } = await machine(t, 2);
  const { sessions } = at('b');
  await domain.until(sessions.fetch('ann'));
  domain.pause('b');
  await signOut('a');
  domain.crash('a');
  const reads: Promise<unknown>[] = [];
  for (let i = 0; i < 30; i++) {
    reads.push(sessions.fetch('ann').catch(() => undefined));
    if (i === 0) domain.resume('b');
    await domain.advance(5 * i);
  }
  t.deepEqual(new Set(await domain.until(Promise.all(reads))), new Set([undefined]));
});

for (const millis of sweep([0, 30, 60, 100, 150, 200, 300, 400, 600], [100])) {
  test(`D24: the old state does not come back if the other dies ${millis} ms after the wake`, async (t) => {
    const { domain, signOut, annAt } = await machine(t, 2);
    domain.pause('b');
    await signOut('a');
    domain.resume('b');
    await domain.advance(millis);
    domain.crash('a');
    t.is(await annAt('b'), undefined);
  });
}

test('two processes that wake together both drop their copies', async (t) => {
  const { domain, signOut, annAt } = await machine(t, 5);
  for (const name of ['d', 'e']) domain.pause(name);
  await signOut('a');
  for (const name of ['a', 'b', 'c']) domain.crash(name);
  for (const name of ['d', 'e']) domain.resume(name);
  t.deepEqual([await annAt('d'), await annAt('e')], [undefined, undefined]);
});

test('a state that only the stalled process had outlasts its exclusion', async (t) => {
  const { domain, at, signOut, annAt } = await machine(t, 3);
  await domain.until(at('c').ofC.set('key', 'kept'));
  domain.pause('c');
  await signOut('a');
  for (const name of ['a', 'b']) domain.crash(name);
  domain.resume('c');
  t.is(await annAt('c'), undefined);
  t.is((await domain.until(at('c').ofC.fetch('key')))?.value, 'kept');
});

test('a notice says nothing about a later stall', async (t) => {
  const { domain, at, signOut, annAt } = await machine(t, 2);
  domain.pause('b');
  await signOut('a');
  domain.resume('b');
  await domain.advance(5000);
  await domain.until(at('b').sessions.set('ann', 'in again'));
  domain.pause('b');
  domain.crash('a');
  await domain.advance(5000);
  domain.resume('b');
  t.is(await annAt('b'), 'in again');
});

test('D24: nothing is confirmed without a stalled process until its letterbox has the notice', async (t) => {
  const { domain, at } = await machine(t, 2);
  const { runtime } = hostOf(domain.node('a').system);
  const working = { ...runtime };
  runtime.postLetter = () => Promise.reject(new Error('EAGAIN'));
  domain.pause('b');
  let isConfirmed = false;
  const signOut = at('a').sessions.delete('ann');
  void signOut.then(() => (isConfirmed = true));
  await domain.advance(20_000);
  t.false(isConfirmed);
  t.is(domain.log.filter((line) => /a warn a stalled process cannot be told/.test(line)).length, 1);
  Object.assign(runtime, working);
  t.true(await domain.until(signOut));
  domain.resume('b');
});

test('an operator who forces a domain on without a stalled process leaves it a notice', async (t) => {
  const { domain, signOut, annAt } = await machine(t, 2);
  domain.pause('a');
  await domain.advance(5000);
  await domain.until(domainOf(domain.node('b').system).forceOn(['b']));
  await signOut('b');
  domain.crash('b');
  domain.resume('a');
  t.is(await annAt('a'), undefined);
});

test('a newcomer founds no domain beside a stalled process', async (t) => {
  const { domain, annAt } = await machine(t, 1);
  domain.pause('a');
  domain.start('b');
  await domain.advance(20_000);
  domain.resume('a');
  t.is(await annAt('b'), 'in');
});

for (const seed of sweep(Array.from({ length: 40 }, (_, i) => i + 1))) {
  test(`seed ${seed}: through stalls and kills, a read gives the last confirmed value or none`, async (t) => {
    const { domain, at } = await machine(t, 3, {}, seed);
    const random = createRandom(seed);
    const running = new Set(['a', 'b', 'c']);
    const paused = new Set<string>();
    const pick = (names: Set<string>) => [...names][integer(random, 0, names.size - 1)]!;
    /** The time of the call that wrote each value, and the latest call's time among the confirmed ones. */
    const written = new Map([['in', { confirmedAt: 0 }]]);
    let latest = -1;
    let reads = 0;
    async function writeAndRead(name: string, value: string): Promise<void> {
      const { sessions } = at(name);
      const [calledAt, latestThen] = [domain.now, latest];
      const seen = (await sessions.fetch('ann'))?.value;
      reads += 1;
      if (seen !== undefined)
        t.true(written.get(seen)!.confirmedAt >= latestThen, `${name} read ${seen} at ${calledAt}`);
      const write = { confirmedAt: Infinity };
      const writtenAt = domain.now;
      written.set(value, write);
      await sessions.set('ann', value);
      write.confirmedAt = domain.now;
      latest = Math.max(latest, writtenAt);
    }
    for (let step = 0; step < 24; step++) {
      const deed = integer(random, 0, 3);
      if (deed === 0 && running.size > 1) {
        const name = pick(running);
        running.delete(name);
        paused.add(name);
        domain.pause(name);
      } else if (deed === 1 && paused.size > 0) {
        // all others die, and the stalled ones wake
        for (const name of running) domain.crash(name);
        const dead = [...running];
        for (const name of paused) domain.resume(name);
        for (const name of dead) domain.start(name);
        for (const name of paused) running.add(name);
        paused.clear();
      } else writeAndRead(pick(running), `value ${step}`).catch(() => undefined);
      await domain.advance(integer(random, 0, 3000));
    }
    for (const name of paused) domain.resume(name);
    await domain.advance(20_000);
    await domain.until(writeAndRead(pick(running), 'last'));
    t.true(reads > 1);
  });
}
