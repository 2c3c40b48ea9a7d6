/** A node that leaves stays for the sends that would end with it, and for no others (rule T9). */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import {
  environment,
  groupRef,
  leave as leaveGroup,
  leaveDomain,
  multicast,
  spawnReplicated,
} from '../../../../actors/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier } from '../../../harness/tiers.js';

const props = { initialState: 0 };

/** The target is at `a`. The source, at the other nodes, makes as many sends as its message says. */
async function started(t: ExecutionContext, replicas: number, { sourceMillis = 0, targetMillis = 0, bytes = 0 }) {
  const target = { count: 0 };
  const spawn = (system: Ref<never>, name: string) =>
    spawnReplicated(
      system,
      async (count: number, sends: unknown, ctx) => {
        const millis = name === 'a' ? targetMillis : sourceMillis;
        if (millis > 0) await new Promise<void>((resolve) => environment(system).after(millis, resolve));
        if (name === 'a') target.count += 1;
        else for (let n = 0; n < Number(sends); n++) ctx.send(groupRef(system, 'target'), 'x'.repeat(bytes));
        return count + 1;
      },
      name === 'a' ? 'target' : 'source',
      props,
    );
  const domain = await testDomain({ nodes: replicas + 1, spawn });
  t.teardown(() => domain.stop());
  const leave = (name: string, options = {}) => leaveDomain(domain.node(name).system, { ...options, report: true });
  return { domain, target, leave, source: domain.node('b').actors };
}

test('a source stays while its target works through one long batch', async (t) => {
  const { domain, target, leave, source } = await started(t, 1, { targetMillis: 500 });
  dispatch(source, 60);
  t.like(await domain.until(leave('b'), 60_000), [{ why: 'no-taker', sends: 0 }]);
  t.is(target.count, 60);
  t.regex(
    domain.log.join('\n'),
    /b warn this node stays until the calls and sends of 'source' have ended: do not kill it/,
  );
});

secondTier('a source gives up on a target that stands still', async (t) => {
  const { domain, leave, source } = await started(t, 1, { targetMillis: 40_000 });
  dispatch(source, 2);
  t.like(await domain.until(leave('b'), 30_000), [{ why: 'unfinished', sends: 2 }]);
});

const backlog = { targetMillis: 100, bytes: 10_000 };

secondTier('a source leaves its sends to a replica that stays', async (t) => {
  const { domain, target, leave, source } = await started(t, 3, backlog);
  dispatch(source, 120);
  await domain.advance(100);
  t.deepEqual(await domain.until(Promise.all([leave('b'), leave('c')]), 6000), [[], []]);
  t.notRegex(domain.log.join(), phrases('last copy', 'stays until the calls'));
  await domain.until(() => target.count === 120, 20_000);
});

for (const lag of [0, 2, 100]) {
  secondTier(`replicas that leave ${lag} ms apart do not count on each other`, async (t) => {
    const { domain, target, leave, source } = await started(t, 2, backlog);
    dispatch(source, 80);
    await domain.advance(100);
    const first = leave('b', { grace: 0 });
    await domain.advance(lag);
    await domain.until(Promise.all([first, leave('c', { grace: 0 })]), 20_000);
    t.is(target.count, 80);
    // a later leaver has promised to stay, so it ends up as the only replica
    t.regex(
      domain.log.join(),
      new RegExp(`c ${lag === 0 ? 'info' : 'warn'} this node stays until the calls and sends`),
    );
    t.notRegex(domain.log.join(), phrases('stays to hand over'));
  });
}

for (const names of [['b'], ['b', 'c']]) {
  test(`a first send after the grace arrives, from ${names.length} replicas that leave`, async (t) => {
    const { domain, target, leave, source } = await started(t, names.length, { sourceMillis: 100 });
    for (let n = 1; n <= 60; n++) dispatch(source, n === 60 ? 1 : 0);
    await domain.advance(50);
    await domain.until(Promise.all(names.map((name) => leave(name))), 20_000);
    t.is(target.count, 1);
  });
}

test('a first send arrives from a call that outlasts the grace', async (t) => {
  const { domain, target, leave, source } = await started(t, 1, { sourceMillis: 4000 });
  dispatch(source, 0);
  dispatch(source, 1);
  await domain.until(leave('b'), 20_000);
  t.is(target.count, 1);
});

test('a first send arrives for a request that is confirmed during the leave', async (t) => {
  const { domain, target, leave, source } = await started(t, 1, { sourceMillis: 500 });
  dispatch(source, 0);
  const left = leave('b', { grace: 0 });
  await domain.advance(100);
  await domain.until(multicast(groupRef(domain.node('a').system, 'source'), 1).delivered);
  await domain.until(left);
  t.is(target.count, 1);
});

for (const stayer of 'bcde') {
  test(`three leavers find that ${stayer} stays`, async (t) => {
    const { domain, leave, source } = await started(t, 4, { targetMillis: 40_000 });
    dispatch(source, 1);
    await domain.advance(100);
    const leavers = [...'bcde'].filter((name) => name !== stayer);
    // the others stay in the view for their grace
    for (const name of leavers.slice(1)) void leave(name);
    t.deepEqual(await domain.until(leave(leavers[0]!, { grace: 0 }), 3000), []);
  });
}

test('a leaver asks again when a joiner has got the state', async (t) => {
  const { domain, leave, source } = await started(t, 1, { targetMillis: 40_000 });
  const { system } = domain.node('a');
  dispatch(source, 1);
  await domain.advance(100);
  const restore = () => new Promise<number>((resolve) => environment(system).after(7000, () => resolve(1)));
  spawnReplicated(system, (count: number) => count, 'source', { ...props, snapshot: (count) => count, restore });
  await domain.advance(100);
  t.deepEqual(await domain.until(leave('b', { grace: 0 }), 12_000), []);
});

secondTier('the probes of leavers do not hold up their requests', async (t) => {
  const { domain, leave, source } = await started(t, 2, { targetMillis: 8000 });
  dispatch(source, 1);
  await domain.advance(100);
  const ref = groupRef(domain.node('b').system, 'source');
  const left = Promise.all([leave('b', { grace: 0 }), leave('c', { grace: 0 })]);
  for (let n = 0; n < 10; n++) {
    await domain.advance(200);
    await t.notThrowsAsync(domain.until(multicast(ref, 0).delivered, 1000));
  }
  await domain.until(left);
});

test('a node reports a last copy whose member has ended while the node waited for other work', async (t) => {
  const domain = await testDomain({
    nodes: ['a', 'z'],
    spawn: (system, node) => spawnReplicated(system, (n: number) => n + 1, `of-${node}`, props),
  });
  t.teardown(() => domain.stop());
  const { system, actors } = domain.node('a');
  await domain.until(multicast(actors, 'hello').stable);
  const env = environment(system);
  const work = new Promise<void>((resolve) => void env.after(2000, resolve));
  env.onLeave(() => work);
  void leaveGroup(actors);
  const leftovers = await domain.until(leaveDomain(system, { report: true }));
  t.deepEqual(
    leftovers.map(({ why }) => why),
    ['no-taker'],
  );
});
