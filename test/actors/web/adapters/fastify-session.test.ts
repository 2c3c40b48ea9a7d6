/** The store for @fastify/session in Fastify apps. */
import { promisify } from 'node:util';
import test from 'ava';
import Fastify from 'fastify';
import { FastifySessionStore } from '../../../../actors/web/adapters/fastify-session.js';
import { domain, InvalidOption, memory, memoryHub, NotAMember } from '../../../../actors/index.js';
import { sharedMap } from '../../../../actors/toolkit/index.js';
import { first, patient, system } from '../../../harness/systems.js';
import { canRegenerate, fastifySite } from './fastify-site.js';
import { testSessions } from './sites.js';

testSessions('Fastify', fastifySite, canRegenerate);

test.serial('the store closes with its app, and so does its node', async (t) => {
  const hub = memoryHub();
  const other = system(t, hub, 'other');
  const app = Fastify();
  const node = { domain: 'd', transport: memory(hub), ...patient };
  const store = new FastifySessionStore(node, { app });
  t.throws(() => new FastifySessionStore(node, { app: Fastify as never }), {
    instanceOf: InvalidOption,
    message: /app must be what Fastify\(\) returns/,
  });
  await Promise.all([store.ready(), app.ready(), first(domain(other).views, ({ nodes }) => nodes.length === 2)]);
  await app.close();
  await t.throwsAsync(store.ready(), { instanceOf: NotAMember });
  await first(domain(other).views, ({ nodes }) => nodes.length === 1);
  t.pass();
});

test.serial('one of two competing generations wins, and a session ends with its cookie', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const [one, two] = [new FastifySessionStore(node), new FastifySessionStore(node)];
  const swap = (store: FastifySessionStore, from: string, generation: string) =>
    promisify<string, string, object, void>(store.compareAndSet.bind(store))('ann', from, {
      __fastifySessionMetadata: { generation },
    }).then(
      () => 'written',
      ({ code }: { code: string }) => code,
    );
  t.is(await swap(one, 'ann', 'x'), 'ENOENT');
  await promisify<string, object, void>(one.set.bind(one))('ann', {});
  t.deepEqual(await Promise.all([swap(one, 'ann', 'x'), swap(two, 'ann', 'y')]), ['written', 'ENOENT']);
  t.deepEqual(await Promise.all([swap(one, 'x', 'y'), swap(one, 'x', 'z')]), ['written', 'ENOENT']);

  await sharedMap(node, 'fastify-sessions').set('bob', JSON.stringify({ cookie: { expires: new Date(1) } }));
  t.is(await promisify(one.get.bind(one))('bob'), null);
});
