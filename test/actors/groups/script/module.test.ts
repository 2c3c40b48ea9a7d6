/** A script imports the module of its servers, which has no branch for it. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { firstValueFrom } from 'rxjs';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { GatewayGroup } from '../../../../actors/objects/client/gateway-group.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { domain as domainOf, groups, multicast, NotAMember, read, spawnReplicated } from '../../../../actors/index.js';
import { defineObject, rightsChanged, spawnObjects } from '../../../../actors/objects/index.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { jobs, leader, lock, rateLimit, sharedMap, topic, whileLeader } from '../../../../actors/toolkit/index.js';
import { StoreMap } from '../../../../actors/web/adapters/maps.js';
import { isSharded } from '../../../../lib/membership/group-modes.js';
import { setups, shop } from './shop.js';

function serverModule(system: Ref<never>, node: string) {
  const ran: string[] = [];
  const durable = true;
  const add = (sum: number, n: number): number => sum + n;
  const where = defineObject({ state: () => 0, methods: { where: (ctx) => (ctx.state++, node) } });
  const objects = spawnObjects(system, where, 'objects', { durable, shards: 2 });
  const sum = spawnReplicated(system, add, 'sum', { initialState: 0, durable });
  const map = sharedMap<number>(system, 'map', { durable, initial: [['first', 1]] });
  const queue = jobs(system, 'queue', (what: string) => (ran.push(what), node), { durable });
  const exposed = { sum: expose(sum, { watch: (all) => all }), map: expose(map, { watch: (one) => one }) };
  return {
    ...{ ran, objects, sum, map, queue },
    scheduled: queue.repeat('tick', 'tick', { every: 1000 }).then(
      () => true,
      () => false,
    ),
    keyed: spawnSharded(system, add, 'keyed', { initialState: 0, durable, shards: 2 }),
    sharded: sharedMap<number>(system, 'sharded', { durable, shards: 2 }),
    both: sharedMap<number>(system, 'both', { whenCut: 'both' }),
    store: new StoreMap<number>(system, 'store', true, { durable }),
    news: topic<string>(system, 'news'),
    door: lock(system, 'door'),
    limit: rateLimit(system, 'limit', { limit: 5, exact: false, durable }),
    candidacy: whileLeader(system, 'boss', () => ran.push('lead')),
    api: gateway(system, { authenticate: 'public', expose: exposed }),
  };
}

async function started(t: ExecutionContext, options: Parameters<typeof shop>[1] = setups['with voters']) {
  const all = await shop(t, { ...options, weights: 2 }, serverModule);
  const before = all.warnings().length;
  const { actors, system } = all.script();
  const until = <T>(what: PromiseLike<T>): Promise<T> => all.domain.until(what);
  return { ...all, x: actors, a: all.domain.node('a').actors, system, until, news: () => all.warnings().slice(before) };
}

for (const [title, options] of Object.entries(setups)) {
  test(`a script uses all that its servers spawn, holds nothing and logs no warning ${title}`, async (t) => {
    const { domain, x, a, system, until, news } = await started(t, options);
    t.regex(await until(x.objects.of('k').where()), /^[abc]$/);
    await until(multicast(x.sum, 2).durable);
    t.is(await until(read(a.sum, (sum) => sum, { linearizable: true })), 2);
    await until(multicast(x.keyed.of('k'), 3).delivered);
    t.is(await until(read(x.keyed.of('k'), (sum) => sum)), 3);
    for (const name of ['map', 'sharded', 'both'] as const) {
      await until(x[name].ready());
      await until(x[name].set('k', 4));
      t.is((await until(x[name].latest('k')))?.value, 4);
    }
    await until(x.store.map.set('k', 5));
    t.is((await until(x.store.read('k')))?.value, 5);
    t.is(x.store.whole, undefined);
    t.true(await until(x.scheduled));
    for (let i = 0; i < 8; i++) t.regex(await until(x.queue.add('job').done), /^[abc]$/);
    await until(x.news.publish('hello'));
    t.is(await until(x.door.run(() => 6)), 6);
    t.like(await until(x.limit.take('k')), { allowed: true, used: 1, offBy: 0 });
    t.is((await until(firstValueFrom(leader(system, 'boss'))))?.isMe, false);
    await domain.advance(12_000);

    const host = hostOf(system);
    const replicas = [...host.members.values()].filter(({ settings }) => settings.kind === 'replicated');
    t.true(replicas.every(({ settings }) => isSharded(settings)));
    t.like(host.domain.value?.nodes.at(-1), { weight: 0, hasFolder: false });
    t.regex(domainOf(system).self, /^script-/);
    t.is(host.disk, undefined);
    t.deepEqual(x.ran, []);
    await domain.leave('x');
    await domain.advance(1000);
    t.deepEqual(news(), []);
  });
}

test('what needs a replica fails in a script at its use, and names the remedy', async (t) => {
  const { x, until, domain } = await started(t);
  const remedy = (instead: string) => ({
    instanceOf: NotAMember,
    message: new RegExp(`a script holds no.*${instead}`),
  });
  t.throws(() => read(x.sum, (sum) => sum), remedy('ask'));
  t.throws(() => x.map.get('first'), remedy('fetch'));
  t.throws(() => x.map.size, remedy('fetch'));
  await t.throwsAsync(firstValueFrom(x.map.changes), remedy('watch'));
  await until(x.api.fetch(new Request('http://shop.test/api/watch?s=sum')));
  t.regex(domain.log.join('\n'), /a script holds no replica: subscribe at a server's gateway/);
});

test('a script never leads, also if no server stands', async (t) => {
  const { x, until, domain } = await started(t);
  for (const name of 'abc') await until(domain.node(name).actors.candidacy.close());
  await until(x.candidacy.ready());
  await domain.advance(2000);
  t.false(x.candidacy.isLeader);
});

test('rightsChanged in a script reaches the gateways, and leaves nothing behind if none runs', async (t) => {
  const { domain, script, warnings } = await shop(t, setups['with voters'], () => undefined);
  const { system } = script();
  await domain.until(Promise.all([rightsChanged(system, 'ann'), rightsChanged(system, 'bob')]));
  t.deepEqual(domainOf(system).groups, []);
  const heard: unknown[] = [];
  const gateways = GatewayGroup.of(domain.node('a').system);
  gateways.join();
  await domain.until(gateways.secret());
  gateways.changedRights.subscribe((id) => heard.push(id));
  // this one does not know the domain yet
  await domain.until(rightsChanged(script('y').system, 'cy'));
  await domain.until(rightsChanged(system, 'di'));
  t.deepEqual(heard, ['cy', 'di']);
  t.deepEqual(warnings(), []);
});

test('the option script takes only true or false, and the other options are still checked', (t) => {
  t.throws(() => groups({ domain: 'shop', script: '1' as never }), { message: /script must be true or false/ });
  t.throws(() => groups({ domain: 'shop', script: true, directory: '' }), { message: /directory must be/ });
});
