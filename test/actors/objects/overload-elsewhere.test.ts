/** Sends, a gateway and a store with a small cache keep making progress at ten times their capacity, with a bounded backlog. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { expose, gateway } from '../../../actors/web/gateway/index.js';
import { environment } from '../../../actors/index.js';
import {
  callAs,
  type CallFailed,
  defineObject,
  type ObjectProps,
  spawnObjects,
} from '../../../actors/objects/index.js';
import type { TestDomainOptions } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { domainOf, upTo } from './scripted.js';

const serviceMillis = 500;
const timeout = 30_000;

function spawnShop(system: Ref<never>, props: ObjectProps) {
  const serve = () => new Promise<void>((resolve) => environment(system).after(serviceMillis, resolve));
  const note = defineObject({ state: () => '', methods: { write: (ctx, text: string) => void (ctx.state = text) } });
  const notes = spawnObjects(system, note, 'notes', { shards: 1, durable: false, ...props });
  const stock = defineObject({
    state: () => 0,
    methods: {
      take: (ctx) => serve().then(() => ++ctx.state),
      takeWithNote: (ctx) =>
        notes
          .of(`${ctx.state}`)
          .write('x'.repeat(3000))
          .then(() => ++ctx.state),
      add: (ctx) => ++ctx.state,
      taken: (ctx) => ctx.state,
    },
  });
  const stocks = spawnObjects(system, stock, 'stocks', { shards: 1, durable: false, ...props });
  const buyer = defineObject({ state: () => 0, methods: { order: (ctx) => ctx.send(stocks.of('hot')).take() } });
  const buyers = spawnObjects(system, buyer, 'buyers', { shards: 1, durable: false, ...props });
  const api = gateway(system, {
    authenticate: (request: Request) => ({ id: request.headers.get('x-user') ?? '' }),
    expose: { stocks: expose(stocks, { allow: () => true, methods: { take: { input: [] } } }) },
  });
  return { stocks, buyers, api };
}

type Shop = ReturnType<typeof spawnShop>;

async function opened(t: ExecutionContext, props: ObjectProps, options: Partial<TestDomainOptions<Shop>> = {}) {
  const domain = await domainOf(t, { nodes: ['a'], spawn: (system) => spawnShop(system, props), ...options });
  const shop = domain.node('a').actors;
  const taken = () => domain.until(shop.stocks.of('hot').taken(), 2 * timeout);

  /** Makes a request every `pause` ms for 90 seconds. Gives their ends, and the most that were open in the last 30. */
  const flood = async (pause: number, request: (n: number) => Promise<string>) => {
    const ends: { readonly end: string; readonly at: number }[] = [];
    const open: Promise<unknown>[] = [];
    const from = domain.now;
    let openMax = 0;
    while (domain.now - from < 90_000) {
      const ending = request(open.length).catch(({ code, mayHaveTakenEffect }: CallFailed) =>
        mayHaveTakenEffect ? `${code}, unknown` : code,
      );
      open.push(ending.then((end) => ends.push({ end, at: domain.now - from })));
      await domain.advance(pause);
      if (domain.now - from > 60_000) openMax = Math.max(openMax, open.length - ends.length);
    }
    await domain.until(Promise.all(open), 2 * timeout);
    const done = ends.filter(({ end }) => end === 'done');
    const [early, lately] = [0, 60_000].map(
      (begin) => done.filter(({ at }) => at >= begin && at < begin + 30_000).length,
    ) as [number, number];
    return { kinds: [...new Set(ends.map(({ end }) => end))], done: done.length, early, lately, openMax };
  };
  return { domain, ...shop, taken, flood };
}

secondTier(
  'sends to one object go on, its inbox stays bounded, and the surplus is refused without effect',
  async (t) => {
    const inboxMax = 20;
    const { domain, buyers, taken, flood } = await opened(t, { inboxMax });
    const { kinds, done } = await flood(serviceMillis / 10, (n) =>
      buyers
        .of(`${n}`)
        .order()
        .then(() => 'done'),
    );
    t.deepEqual(kinds, ['done', 'busy']);
    const worked = await taken();
    t.true(worked >= (0.8 * 90_000) / serviceMillis, `${worked} worked off`);
    t.true(done - worked <= 2 * inboxMax, `${done - worked} in the inbox`);
    await domain.advance(2 * inboxMax * serviceMillis);
    t.is(await taken(), done);
  },
);

test('a gateway goes on, and answers the surplus with 503', async (t) => {
  const { api, taken, flood } = await opened(t, {});
  const { kinds, done, lately, openMax } = await flood(serviceMillis / 10, async (n) => {
    const headers = { 'content-type': 'application/json', 'idempotency-key': `${n}`, 'x-user': `user ${n}` };
    const url = 'http://localhost/api/stocks/take?key=hot';
    const { ok, status } = await api.fetch(new Request(url, { method: 'POST', headers, body: '[]' }));
    return ok ? 'done' : `${status}`;
  });
  t.deepEqual(kinds, ['done', '503']);
  t.true(lately >= (0.8 * 30_000) / serviceMillis, `${lately} done`);
  t.true(openMax < 20, `${openMax} open`);
  t.is(await taken(), done);
});

secondTier('a store with a small cache and a slow disk goes on, and refuses the surplus', async (t) => {
  const groups = { directory: 'data', limits: { cacheBytesMax: 4096 } };
  const { domain, stocks, taken, flood } = await opened(t, { durable: true }, { groups, seed: 1 });
  domain.disk('a').syncDelay = [100, 100];
  const { kinds, done, early, lately, openMax } = await flood(50, () =>
    stocks
      .of('hot')
      .takeWithNote()
      .then(() => 'done'),
  );
  t.deepEqual(kinds, ['done', 'busy']);
  t.true(early > 0 && lately >= 0.8 * early, `${early} done at first, and ${lately} at last`);
  t.true(openMax < 100, `${openMax} open`);
  t.is(await taken(), done);
});

secondTier('calls with idempotency keys go on while each receipt has to be looked up on a slow disk', async (t) => {
  const groups = { directory: 'data', limits: { cacheBytesMax: 4096 } };
  const { domain, stocks, flood } = await opened(t, { durable: true }, { groups, seed: 1 });
  const call = (key: string) =>
    callAs(stocks.of('hot'), { idempotencyKey: key })
      .add()
      .then(() => 'done');
  await domain.until(Promise.all(upTo(600).map((n) => call(`earlier ${n}`))));
  await domain.advance(3000);
  // the test kit has no delay for reads
  const disk = domain.disk('a') as unknown as { whenReleased(call: { kind: string }, run: () => void): void };
  const release = disk.whenReleased.bind(disk);
  const { after } = environment(domain.node('a').system);
  disk.whenReleased = (each, run) =>
    void (each.kind === 'read' ? after(serviceMillis, () => release(each, run)) : release(each, run));
  const { early, lately, openMax } = await flood(serviceMillis / 4, (n) => call(`${n}`));
  t.true(openMax < 100, `${openMax} open`);
  t.true(early > 0 && lately >= 0.4 * early, `${early} done at first, and ${lately} at last`);
});
