/** What the stores do only with shards. The files *-shards.long.ts run their suites with shards. */
import { promisify } from 'node:util';
import test from 'ava';
import { SessionStore } from '../../../../actors/web/adapters/express-session.js';
import { KeyvStore } from '../../../../actors/web/adapters/keyv.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { explain, type GroupRef } from '../../../../actors/index.js';
import { times, trio } from '../../toolkit/trio.js';

const spread = { shards: 4, replicas: 2 };

test.serial('sessions outlast a crash, and no log, trace or summary shows an id', async (t) => {
  const { shop, a, c, now } = await trio(t, (system) => new SessionStore(system, spread));
  await now(Promise.all(shop.nodes.map(({ actors }) => actors.ready())));
  const ids = times(12, (n) => `secret-${n}`);
  const session = { cookie: { originalMaxAge: null } };
  const busy = times(100, () => 'secret-0');
  await now(Promise.all([...ids, ...busy].map((id) => promisify(a.set.bind(a))(id, session))));
  await shop.advance(5500);
  const members = shop.nodes.flatMap(({ system }) => [...hostOf(system).members.values()]);
  const shown = JSON.stringify(members.map(({ ref }) => explain(ref as unknown as GroupRef<never>)));
  shop.crash('a');
  t.deepEqual(await now(promisify(c.all.bind(c))()), Object.fromEntries(ids.map((id) => [id, session])));
  t.is(await now(promisify(c.length.bind(c))()), 12);
  t.regex(shown, /\(hidden\)/);
  t.regex(shown, /"timers"/);
  t.notRegex(shown + JSON.stringify([shop.log, shop.trace]), /secret-/);
});

test.serial('a store refuses what shards cannot keep', async (t) => {
  const { a } = await trio(t, (system) => system, { nodes: 1 });
  t.throws(() => new KeyvStore(a, { ...spread, linearizable: false }), { message: /remove linearizable: false/ });
  t.throws(() => new SessionStore(a, { ...spread, maxEntries: 5 }), { message: /cannot have 'maxEntries'/ });
  t.throws(() => new KeyvStore({ domain: 'd', shards: 4 } as never), { message: /'shards'.*second argument/ });
});
