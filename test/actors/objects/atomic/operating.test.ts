/** Transactions among processes with different types, with lost shards, and as operators see them. */
// @alone because it sets OpenTelemetry's global context
import { context } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace';
import test from 'ava';
import { Registry } from 'prom-client';
import { explain, read, sendTo } from '../../../../actors/index.js';
import { instrument } from '../../../../actors/operations/telemetry/index.js';
import { registerMetrics } from '../../../../actors/operations/telemetry/prometheus.js';
import { secondTier } from '../../../harness/tiers.js';
import { outcomes, upTo } from '../scripted.js';
import { apart, giveUpRoot } from './apart.js';
import { type Script, script, started, transfer } from './bank.js';

context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());

test('a transaction commits among processes that have not spawned all its types', async (t) => {
  const { domain, carriers, begin, waits } = await apart(t);
  await begin(2000);
  t.is(waits(), "carriers.of('k') is locked by buyers.of(...).pay, which began 1 s ago");
  t.is(await domain.until(read(carriers.of('k'), Number), 100), 0);
  await domain.expectConverged();
  t.is(await domain.until(read(carriers.of('k'), Number)), 1);
  t.is(waits(), '');
});

test('a process that authorize keeps from the root says so, and still hears the decision', async (t) => {
  const { domain, carriers, begin, waits } = await apart(t, false, {
    authorize: (request) => request.kind !== 'request' || request.group !== 'buyers' || request.node.name !== 'c',
  });
  await begin(2000);
  t.regex(waits(), /'buyers' refuses this process/);
  t.is(await domain.until(carriers.of('k').add(0)), 1);
});

secondTier('a message takes another process if the root refuses the first that passes it on', async (t) => {
  const { domain, carriers } = await apart(t, false, {
    authorize: (request) => request.kind !== 'request' || request.group !== 'buyers' || request.node.name !== 'd',
  });
  const { buyers } = domain.start('e').actors;
  await domain.expectConverged();
  await domain.leave('a');
  const call = buyers.of('k').pay(2000);
  await domain.advance(1000);
  t.is(await domain.until(read(carriers.of('k'), Number), 500), 0);
  await domain.until(call);
});

for (const isLost of [true, false]) {
  secondTier(
    `after a split and a full restart, a root that was ${isLost ? 'given up leaves' : 'kept leaves no'} doubt`,
    async (t) => {
      const { domain, buyers } = await apart(t, true);
      // the split moves this key to the new group
      const key = upTo(9)
        .map(String)
        .find((each) => buyers.shardOf(each) === 1)!;
      const root = isLost ? 'e' : 'a';
      void buyers.of(key).pay(9000).catch(String);
      await domain.advance(500);
      await domain.leave('d');
      for (const node of ['f', 'g']) await domain.join(node);
      for (const node of ['c', 'a']) domain.crash(node);
      const next = domain.start(root).actors.buyers;
      await domain.until(next.ready(), 90_000);
      if (isLost) await domain.until(next.giveUp(1));
      await domain.until(next.split(1));
      for (const node of [root, 'b', 'f', 'g']) domain.crash(node);
      for (const node of [root, 'b', 'c', 'f', 'g']) domain.start(node);
      const { carriers } = domain.node('c').actors;
      t.is(await domain.until(carriers.of(key).add(0)), 0);
      await domain.advance(200);
      t.is(/in doubt.*carriers.of/.test(explain(carriers).waiting.join()), isLost);
    },
  );
}

secondTier('giving up a lost root frees its locks, and logs what is in doubt', (t) => giveUpRoot(t, false));

secondTier('a root that comes back with its disk leaves no doubt', async (t) => {
  const { domain, carriers, begin, waits } = await apart(t, true);
  await begin(5000);
  await domain.leave('d');
  domain.crash('a');
  await domain.advance(10_000);
  t.regex(waits(), /no process has spawned .buyers./);
  domain.start('a');
  t.is(await domain.until(carriers.of('k').add(0)), 0);
  await domain.advance(200);
  t.is(waits(), '');
});

test('the metrics count commits, aborts, reruns and locks', async (t) => {
  const { domain, atomic } = await started(t, {}, { nodes: ['a', 'z'] });
  const registry = new Registry();
  registerMetrics(domain.node('a').system, registry);
  const figures = async () =>
    Array.from((await registry.metrics()).matchAll(/^\w+shards_(transactions|reruns|locks).*"(\w+)"\} ([1-9]\d*)$/gm))
      .map((found) => found.slice(1).join(' '))
      .sort();
  const slow =
    (before: number): Script =>
    async (_, { of, sleep }) => {
      await sleep(before);
      await of('y').add(1);
      await sleep(2000);
    };
  await domain.until(outcomes([atomic('x', transfer('y', 1000))]));
  const calls = [atomic('x1', slow(1500))];
  await domain.advance(100);
  calls.push(atomic('x2', slow(0)));
  await domain.advance(1200);
  t.deepEqual(await figures(), ['locks ys 1', 'transactions aborted 1']);
  t.regex(explain(domain.node('a').actors.of('y')).waiting.join(), /ys.of\('y'\) is locked by xs.of\('x2'\).atomic/);
  await domain.until(Promise.all(calls));
  await domain.expectConverged();
  t.deepEqual(await figures(), ['reruns wounded 1', 'transactions aborted 1', 'transactions committed 2']);
});

test('the spans of inner calls nest under the atomic call', async (t) => {
  const { domain, buyers } = await apart(t);
  const exporter = new InMemorySpanExporter();
  const tracerProvider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  for (const { system } of domain.nodes) instrument(system, { tracerProvider });
  await domain.until(tracerProvider.getTracer('test').startActiveSpan('request', () => buyers.of('k').pay(0)));
  await domain.expectConverged();
  const spans = exporter.getFinishedSpans();
  const names = ['carriers.add', 'shops.sell', 'buyers.pay'].flatMap((name) => [`run ${name}`, `call ${name}`]);
  t.deepEqual(
    spans.map(({ name }) => name),
    names,
  );
  for (const [i, outer] of spans.slice(1).entries())
    t.is(spans[i]?.parentSpanContext?.spanId, outer.spanContext().spanId);
});

secondTier('decided sends pass the limit of the outbox', async (t) => {
  const { domain, atomic, balances } = await started(t, { shards: 1 }, { nodes: ['a', 'z'] });
  const absent = { [sendTo]: (message: Uint8Array) => ({ group: 'absent', message }) };
  const send = script((ctx) => (ctx.send(absent, new Uint8Array(3_000_000)), ++ctx.state));
  const calls = upTo(23).map((n) =>
    atomic(`x${n}`, (_, { of, sleep }) =>
      of(`y${n}`)
        .plain(send)
        .then(() => sleep(1000)),
    ),
  );
  await domain.until(Promise.all(calls));
  await domain.advance(200);
  t.like(explain(domain.node('a').actors.of('y')).sends?.[0], { target: 'absent', count: 23 });
  t.deepEqual(new Set(await balances(...upTo(23).map((n) => `y${n}`))), new Set([101]));
});
