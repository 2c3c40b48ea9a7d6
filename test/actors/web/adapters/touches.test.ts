/** What a touch of a session has to keep, although the store leaves most of them out. */
import { promisify } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import { SessionStore, type SessionStoreOptions } from '../../../../actors/web/adapters/express-session.js';
import { testDomain } from '../../../../actors/testkit/index.js';

type Stored = { readonly cookie: { readonly originalMaxAge?: number | null; readonly expires?: unknown } } | null;

async function storeOf(t: ExecutionContext, options: SessionStoreOptions = {}) {
  const domain = await testDomain({ nodes: 2, spawn: (system) => new SessionStore(system, options) });
  t.teardown(() => domain.stop());
  const store = domain.node('a').actors;
  await domain.until(store.ready());
  const call = (method: 'get' | 'set' | 'touch', ...args: unknown[]) =>
    domain.until(
      promisify(store[method].bind(store) as (...all: unknown[]) => void)(...(args as [])),
    ) as Promise<Stored>;
  return { domain, call };
}

test('a full store evicts idle sessions, and keeps one that is only read', async (t) => {
  const { domain, call } = await storeOf(t, { maxEntries: 5, whenFull: 'evict' });
  await call('set', 'ann', { cookie: {} });
  for (let visitor = 0; visitor < 10; visitor++) {
    await domain.advance(2000);
    await call('touch', 'ann', { cookie: {} });
    await domain.advance(10);
    await call('set', `visitor ${visitor}`, { cookie: {} });
  }
  t.deepEqual([await call('get', 'ann'), await call('get', 'visitor 0')], [{ cookie: {} }, null]);
});

for (const [how, options] of [
  ['', {}],
  [', with shards', { shards: 2, replicas: 1 }],
] as const)
  test(`a touch stores a changed maxAge, also from and to a cookie without an end${how}`, async (t) => {
    const { call } = await storeOf(t, options);
    const sessionFor = (age: number | null) => ({
      cookie: { originalMaxAge: age, expires: age && new Date(Date.now() + age) },
    });
    await call('set', 'ann', sessionFor(60_000));
    for (const age of [3_600_000, 60_000, null, 86_400_000, null]) {
      await call('touch', 'ann', sessionFor(age));
      const stored = await call('get', 'ann');
      t.deepEqual([stored?.cookie.originalMaxAge, stored?.cookie.expires === null], [age, age === null]);
    }
  });
