/** A node that leaves stays for the sends that would end with it, and for no others (rule T9). */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { environment, groupRef, leaveDomain, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';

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
});

test('a source gives up on a target that stands still', async (t) => {
  const { domain, leave, source } = await started(t, 1, { targetMillis: 40_000 });
  dispatch(source, 2);
  t.like(await domain.until(leave('b'), 30_000), [{ why: 'unfinished', sends: 2 }]);
});

const backlog = { targetMillis: 100, bytes: 10_000 };

test('a source leaves its sends to a replica that stays', async (t) => {
  const { domain, target, leave, source } = await started(t, 3, backlog);
  dispatch(source, 120);
  await domain.advance(100);
  t.deepEqual(await domain.until(Promise.all([leave('b'), leave('c')]), 6000), [[], []]);
  t.notRegex(domain.log.join(), /last copy/);
  await domain.until(() => target.count === 120, 20_000);
});

for (const lag of [0, 2, 100]) {
  test(`replicas that leave ${lag} ms apart do not count on each other`, async (t) => {
    const { domain, target, leave, source } = await started(t, 2, backlog);
    dispatch(source, 80);
    await domain.advance(100);
    const first = leave('b', { grace: 0 });
    await domain.advance(lag);
    await domain.until(Promise.all([first, leave('c', { grace: 0 })]), 20_000);
    t.is(target.count, 80);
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
