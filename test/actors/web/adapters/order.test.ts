/** The calls to a store take effect in the order in which they were made, also if nobody awaits them. */
import { promisify } from 'node:util';
import test from 'ava';
import type { SessionData } from 'express-session';
import { SessionStore } from '../../../../actors/web/adapters/express-session.js';
import { KeyvStore } from '../../../../actors/web/adapters/keyv.js';
import { memoryHub } from '../../../../actors/index.js';
import { system } from '../../../harness/systems.js';
import { trio } from '../../toolkit/trio.js';

const lasting = (millis: number): SessionData => ({
  visits: 1,
  cookie: { originalMaxAge: millis, expires: new Date(Date.now() + millis) },
});

for (const options of [{}, { shards: 2 }]) {
  test.serial(`Keyv: clear and long lists keep their places: ${JSON.stringify(options)}`, async (t) => {
    const store = new KeyvStore(system(t, memoryHub(), 'a'), options);
    const calls = [store.set('old', 1), store.clear(), store.set('new', 2), store.getMany(['old', 'new'])];
    t.deepEqual((await Promise.all(calls))[3], [undefined, 2]);
    const keys = Array.from({ length: 1001 }, (_, n) => `${n}`);
    await Promise.all([store.setMany(keys.map((key) => ({ key, value: 1 }))), store.set('1000', 2)]);
    t.is(await store.get('1000'), 2);
    await Promise.all([store.deleteMany(keys), store.set('1000', 3)]);
    t.is(await store.get('1000'), 3);
    await t.notThrowsAsync(Promise.all([store.clear(), store.disconnect()]));
  });

  test.serial(`sessions: saves, touches and reads keep their places: ${JSON.stringify(options)}`, async (t) => {
    const store = new SessionStore(system(t, memoryHub(), 'a'), options);
    const [set, touch] = [promisify(store.set.bind(store)), promisify(store.touch.bind(store))];
    const get = promisify(store.get.bind(store));
    const [hour, day] = [3_600_000, 86_400_000];
    await set('s', lasting(hour));
    await Promise.all([touch('s', lasting(day)), set('s', lasting(hour))]);
    t.like(await get('s'), { cookie: { originalMaxAge: hour } });
    await Promise.all([set('s', lasting(day)), touch('s', lasting(hour))]);
    const read = (await get('s')) as SessionData;
    t.like(read, { cookie: { originalMaxAge: hour } });
    t.like((await Promise.all([set('s', Object.assign(read, { visits: 2 })), get('s')]))[1], { visits: 2 });
    await Promise.all([set('s', Object.assign(read, lasting(-1000))), set('s', lasting(day))]);
    t.like(await get('s'), { cookie: { originalMaxAge: day } });
  });
}

test.serial('Keyv: reads from memory do not wait for a clear or a long list during an outage', async (t) => {
  const { shop, a: store, now } = await trio(t, (node) => new KeyvStore(node, { linearizable: false }));
  await now(store.set('k', 1));
  shop.partition(['a'], ['b', 'c']);
  const entries = Array.from({ length: 1001 }, (_, n) => ({ key: `${n}`, value: n }));
  const writes = Promise.allSettled([store.setMany(entries), store.clear()]);
  const reads = Promise.all([store.get('k'), store.has('k'), store.getMany(['k']), store.hasMany(['k'])]);
  t.deepEqual(await now(Promise.race([reads, writes.then(() => 'the writes ended first')])), [1, true, [1], [true]]);
});
