/** A queue of jobs and a topic as targets of `ctx.send`. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { environment, explain, type SendTarget, sendTo } from '../../../actors/index.js';
import { type JobContext, jobs, type JobsOptions, lock, sharedMap, topic } from '../../../actors/toolkit/index.js';
import { JobState } from '../../../actors/toolkit/jobs/state.js';
import { SendGate } from '../../../actors/toolkit/link/send-gate.js';
import { secondTier } from '../../harness/tiers.js';
import { type Ctx, drained, messagesOf, recorder, upTo } from '../groups/composing/kit.js';
import { collect, trio } from './trio.js';

const onDisk = { groups: { directory: 'data' } };

/** An actor that sends each of its messages to the targets. */
function forwarder(system: Ref<unknown>, targets: readonly SendTarget<never>[], durable = false) {
  const forward = (message: never, ctx: Ctx) => targets.forEach((target) => ctx.send(target, message));
  return recorder(system, 'orders', forward, { durable, digests: 5 });
}

/** Nodes with a queue that has no worker, a topic, and an actor that sends to both. */
async function shopOf(t: ExecutionContext, optionsOf: (node: string) => JobsOptions = () => ({}), durable = false) {
  const open = (system: Ref<unknown>, name: string) => {
    const options = optionsOf(name);
    const mails = jobs<unknown>(system, 'mails', { durable, ...options });
    const news = topic(system, 'news', { replica: options.replica });
    return { mails, news, heard: collect(news.subscribe()), orders: forwarder(system, [mails, news], durable) };
  };
  const nodes = await trio(t, open, durable ? onDisk : {});
  const at = (name: string) => nodes.shop.node(name).actors;
  const queued = async (name: string) => (await nodes.now(at(name).mails.waiting())).map(({ data }) => data);
  return { ...nodes, at, queued };
}

test.serial('three replicas add one job and publish once, in order with their other sends', async (t) => {
  const { shop, a, b, c, now, queued } = await shopOf(t);
  const sent = [1, 'text', '\0', { to: 'ann', at: new Date(5) }, 'x'.repeat(3000), [new Uint8Array(2000)], null];
  for (const message of sent) dispatch(b.orders, message);
  await drained(shop, b.orders);
  await shop.expectConverged();
  t.deepEqual(await queued('c'), sent);
  t.deepEqual([a.heard, b.heard, c.heard], [sent, sent, sent]);
  t.is(new Set((await now(a.mails.waiting())).map(({ id }) => id)).size, sent.length);
});

for (const millis of [2, 14]) {
  test.serial(`none is lost or doubled by a join, or by a crash after ${millis} ms`, async (t) => {
    const { shop, c, queued } = await shopOf(t);
    const all = upTo(90);
    for (const n of all.slice(0, 30)) dispatch(c.orders, n);
    await shop.advance(millis);
    shop.crash('a');
    for (const n of all.slice(30, 60)) dispatch(c.orders, n);
    await shop.join('d');
    for (const n of all.slice(60)) dispatch(c.orders, n);
    await shop.advance(millis);
    shop.crash('b');
    await drained(shop, c.orders);
    await shop.expectConverged();
    t.deepEqual([await queued('d'), c.heard], [all, all]);
  });

  secondTier.serial(
    `a durable queue has one job for each step that outlasts a power loss after ${millis} ms`,
    async (t) => {
      const { shop, at, now, queued } = await shopOf(t, () => ({}), true);
      for (const n of upTo(10)) dispatch(at('b').orders, n);
      await drained(shop, at('b').orders);
      const early = await now(at('b').mails.waiting());
      for (const n of upTo(30)) dispatch(at('b').orders, 10 + n);
      await shop.advance(5 + millis);
      shop.losePower();
      for (const name of ['a', 'b', 'c']) shop.start(name);
      dispatch(at('c').orders, 'last');
      await drained(shop, at('c').orders);
      t.deepEqual(await queued('a'), await messagesOf(shop, at('c').orders));
      t.deepEqual((await now(at('a').mails.waiting())).slice(0, 10), early);
      await shop.expectConverged();
    },
  );
}

test.serial('processes without a replica send, work and subscribe', async (t) => {
  const { shop, a, b, now } = await shopOf(t, (name) => ({ replica: name === 'c' }));
  const done: unknown[] = [];
  jobs(shop.node('b').system, 'mails', (data) => void done.push(data), { replica: false });
  await now(Promise.all([a.news.ready(), b.news.ready()]));
  for (const n of upTo(20)) dispatch(a.orders, n);
  await drained(shop, a.orders);
  await shop.advance(500);
  t.deepEqual([done, a.heard, b.heard], [upTo(20), upTo(20), upTo(20)]);
});

test.serial('sends wait for the first replica, and get the defaults and limits that it brings', async (t) => {
  const open = (system: Ref<unknown>) => forwarder(system, [jobs(system, 'mails', { replica: false })]);
  const { shop, a, now } = await trio(t, open);
  for (const n of upTo(5)) dispatch(a, n);
  await shop.advance(1000);
  const mails = jobs(shop.node('c').system, 'mails', { priority: 7, maxBacklog: 3 });
  await shop.advance(1000);
  t.deepEqual(
    (await now(mails.waiting())).map(({ data, priority }) => [data, priority]),
    upTo(3).map((n) => [n, 7]),
  );
});

test.serial('the bytes of a send depend neither on the process nor on how it has opened the queue', async (t) => {
  const options: Record<string, JobsOptions> = { a: { attempts: 3, delay: 0.5 }, b: { replica: false }, c: {} };
  const { shop, now } = await shopOf(t, (name) => options[name] ?? {});
  await now(shop.node('c').actors.mails.close());
  const [first, ...others] = shop.nodes.map(({ system, actors: { mails, news, orders } }) =>
    [mails, mails.with({ delay: 1, id: 'x' }), news].map((target) =>
      environment(system).codec.encode(target[sendTo]({ replyTo: orders })),
    ),
  );
  t.deepEqual(others, [first, first]);
});

test.serial('a sent job has the defaults of the queue, unless it has options of its own', async (t) => {
  const runs: string[] = [];
  const work = (data: unknown, { attempt }: JobContext) => {
    runs.push(`${String(data)} ${attempt}`);
    throw new Error('no luck');
  };
  const open = (system: Ref<unknown>, name: string) => {
    const mails = name === 'c' ? jobs(system, 'mails', work, { attempts: 2, backoff: 50 }) : jobs(system, 'mails');
    const send = (_: never, ctx: Ctx) => {
      ctx.send(mails, 'usual');
      ctx.send(mails.with({ delay: 2000, priority: 4, id: 'reminder' }), 'late');
      ctx.send(mails.with({ id: 'reminder' }), 'known');
      ctx.send(mails.with({ attempts: 1, delay: 500 }), 'once');
    };
    return { mails, orders: recorder(system, 'orders', send) };
  };
  const { shop, a, now } = await trio(t, open);
  dispatch(a.orders, 'go');
  await shop.advance(1900);
  t.deepEqual(runs.splice(0), ['usual 1', 'usual 2', 'once 1']);
  t.like(await now(a.mails.get('reminder')), { data: 'late', state: 'delayed', priority: 4 });
  await shop.advance(600);
  t.deepEqual(runs, ['late 1', 'late 2']);
});

test.serial('a topic keeps what its options say, and they do not change the size of a send', async (t) => {
  const open = (system: Ref<unknown>) => forwarder(system, [topic(system, 'news', { keep: 2 })]);
  const { shop, b } = await trio(t, open);
  for (const n of upTo(20)) dispatch(b, n);
  await drained(shop, b);
  await shop.expectConverged();
  t.deepEqual(collect(topic(shop.node('c').system, '*').messages({ last: 10 })), [
    { topic: 'news', message: 19 },
    { topic: 'news', message: 20 },
  ]);
  const { system } = shop.node('a');
  const sizeWith = (keep: number) =>
    environment(system).codec.encode(topic(system, 'news', { keep })[sendTo](1)).length;
  t.is(sizeWith(2), sizeWith(Infinity));
});

for (const [limit, held] of [
  [{ maxBacklog: 4 }, 4],
  [{ maxBytes: 3500 }, 3],
  [{ maxBytes: 10 }, 1],
] as const) {
  test.serial(`a queue with ${JSON.stringify(limit)} holds sends up, and loses none`, async (t) => {
    const { shop, a, b, now, queued } = await shopOf(t, () => limit);
    const all = upTo(40).map((n) => String(n).padEnd(1000));
    for (const text of all) dispatch(b.orders, text);
    await shop.advance(2000);
    t.deepEqual([await queued('b'), b.heard], [all.slice(0, held), all]);
    t.regex(JSON.stringify(explain(a.orders).sends), /tools\.jobs\.mails.*it is full/);
    shop.crash('a');
    const done: unknown[] = [];
    jobs(shop.node('c').system, 'mails', (data) => void done.push(data));
    await drained(shop, b.orders);
    await shop.until(() => done.length >= all.length);
    t.like(await now(b.mails.counts()), { waiting: 0, running: 0 });
    t.deepEqual(done, all);
  });
}

test('the state machine takes a send beyond the limits, under an id that no job has', (t) => {
  const state = new JobState();
  const turn = { time: 50, notify: () => t.fail('nobody waits'), emit: undefined };
  state.apply(['add', 'sent.50.1', 'added', 0, 0, 1, 0], 'a session', turn);
  state.apply(['bound', { maxBacklog: 1 }], 'a session', turn);
  t.false(state.hasRoom(1, 0));
  state.takeSent(['sent', 'first'], turn);
  state.takeSent(['sent', 'second'], turn);
  t.deepEqual(
    [...state.jobs.values()].map(({ data }) => data),
    ['added', 'first', 'second'],
  );
});

test('a replica lets no send in until the first calls of its session, with its options, are applied', async (t) => {
  const link = { machine: new JobState(), session: 'first', isCurrent: true, drained: () => Promise.resolve() };
  const gate = new SendGate(link as never);
  for (link.session of ['first', 'second']) {
    t.throws(() => gate.admit(['sent', 1]), { name: 'GroupFull' });
    await link.drained();
    t.true(gate.admit(['sent', 1]));
  }
});

test.serial('a wrong target or option throws at every replica, and sends nothing', async (t) => {
  const errors = new Map<string, string[]>();
  const open = (system: Ref<unknown>, name: string) => {
    const mails = jobs(system, 'mails');
    const targets = [sharedMap(system, 'stock'), lock(system, 'till'), topic(system, 'news.*')];
    const send = (_: never, ctx: Ctx) => {
      const calls = [
        ...targets.map((target) => () => ctx.send(target as never, 1)),
        () => ctx.send(mails.with({ attempts: 0 }), 1),
        () => ctx.send(mails.with({ timeout: 5 } as never), 1),
        () => ctx.send(mails.with({ id: '' }), 1),
        () => ctx.send(mails, () => 1),
      ];
      errors.set(
        name,
        calls.map((call) => String(t.throws(call))),
      );
    };
    return { mails, orders: recorder(system, 'orders', send) };
  };
  const { shop, a, now } = await trio(t, open);
  dispatch(a.orders, 'go');
  await drained(shop, a.orders);
  await shop.expectConverged();
  const wanted = [
    /^InvalidOption: ctx.send needs .* a jobs queue or a topic, not ‹\[map 'stock'/,
    /^InvalidOption: ctx.send needs .* not ‹\[lock 'till'/,
    /^InvalidOption: the topic of ctx.send must be a name without wildcards/,
    /^InvalidOption: attempts must be/,
    /^InvalidOption: with has no option 'timeout'/,
    /^InvalidOption: id must be/,
    /^NotEncodable/,
  ];
  for (const name of ['a', 'b', 'c']) wanted.forEach((pattern, n) => t.regex(errors.get(name)?.[n] ?? '', pattern));
  t.deepEqual(await now(a.mails.waiting()), []);
});
