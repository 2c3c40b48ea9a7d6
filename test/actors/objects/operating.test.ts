/** Objects in the command line, `explain`, the metrics, the inspector and traces. */
// @alone because it sets OpenTelemetry's global context
import { context, ROOT_CONTEXT } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace';
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref, start } from 'nact';
import { Registry } from 'prom-client';
import { environment, explain, groups, leaveDomain, memory, memoryHub, read } from '../../../actors/index.js';
import { Monitor } from '../../../actors/operations/inspector/monitor.js';
import { lookFromOutside } from '../../../actors/operations/inspector/outside.js';
import { snapshotOf } from '../../../actors/operations/inspector/snapshot.js';
import { defineObject, type ObjectProps, spawnObjects } from '../../../actors/objects/index.js';
import { instrument } from '../../../actors/operations/telemetry/index.js';
import { registerMetrics } from '../../../actors/operations/telemetry/prometheus.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { runCli } from '../../harness/commands.js';
import { patient, rememberingLogger, system as systemAt } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { askingAt } from '../groups/admin/asking.js';

context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());

const hour = 3_600_000;

function spawnTills(system: Ref<never>, props: ObjectProps = {}, bank = { isDown: true }) {
  const till = defineObject({
    state: () => 0,
    methods: {
      add: (ctx, n: number) => (ctx.state += n),
      pay(ctx) {
        if (bank.isDown) throw new Error('the bank is down');
        ctx.state += 1;
      },
      forward: (_ctx, key: string): Promise<void> => tills.of(key).pay(),
      tip: (ctx, key: string): void => ctx.send(tills.of(key)).add(1),
      plan(ctx, millis: number) {
        ctx.after(millis, this, { name: `in ${millis}` }).pay();
      },
      wait: (_ctx, millis: number) => new Promise<void>((resolve) => environment(system).after(millis, resolve)),
    },
  });
  const tills = spawnObjects(system, till, 'tills', { shards: 1, attempts: 1, timeLimit: hour, ...props });
  return tills;
}

async function started(t: ExecutionContext, props: ObjectProps = {}) {
  const bank = { isDown: true };
  const domain = await testDomain({ spawn: (system) => spawnTills(system, props, bank) });
  t.teardown(() => domain.stop());
  return { domain, bank, tills: domain.node('c').actors };
}

test('the command line shows and calls objects, and retries what has failed', async (t) => {
  t.timeout(300_000);
  const [domain, bank] = [freshDomain(), { isDown: true }];
  const system = start({ name: domain }, groups({ domain, logger: rememberingLogger().logger, ...patient }));
  t.teardown(() => leaveDomain(system));
  const tills = spawnTills(system, { shards: 2 }, bank);
  const ann = tills.of('ann');
  const said = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await runCli(...line.split(' '), '--domain', domain);
    return `${code} ${stdout}${stderr}`;
  };
  await ann.plan(hour);
  t.is(await said('actor ask tills ann ["add",5]'), '0 5\n');
  t.is(await said('actor ask tills ann ["pay"]'), '1 error: the bank is down\n');
  t.regex(await said('actor send tills ann ["pya"]'), /^1 .*no method 'pya'.* one of add, pay/);
  t.regex(await said('actor send tills ann ["pay"]'), /^0 Sent/);
  t.is(await said('actor keys tills'), '0 ann\n');
  await eventually(() => explain(ann).failed?.count === 1, 'the failure');
  t.regex(
    await said('failed list tills'),
    /^0 \d-\d+ .*the bank is down\n {2}\["ann",\["pay"\]\]\n {4}in tills.of\('ann'\).pay\n {4}at .*pay [^]* 1 failed message/,
  );
  t.regex(await said('actor get tills ann'), /\n1 failed: see nact-groups failed list tills\n$/);
  bank.isDown = false;
  t.is(await said('failed retry tills --all'), "0 'tills' has retried 1 message.\n");
  await eventually(async () => (await ann.add(0)) === 6, 'the retry');
  dispatch(ann, ['wait', hour]);
  t.regex(await said('actor get tills ann'), /^0 6\ntimer 'in \d+' in \d+ s: \["pay"\]\ninbox: \["wait",3600000\]\n$/);
  await tills.of('bob').plan(hour);
  t.regex(await said('actor get tills bob'), /^0 no state is stored\ntimer /);
});

for (const cause of ['timer', 'nested call'] as const) {
  test(`an operator retries a failed ${cause} once after a crash, and removes another`, async (t) => {
    const { domain, tills, bank } = await started(t);
    for (const key of ['ann', 'bob']) {
      if (cause === 'timer') await domain.until(tills.of(key).plan(100));
      else dispatch(tills.of('agent'), ['forward', key]);
    }
    await domain.advance(1000);
    domain.crash('a');
    await domain.expectConverged();
    const [ask, { group }] = [askingAt(domain, 'c'), explain(tills.of('ann'))];
    const [first = '', second = ''] = (await ask(group, 'failed.list', { offset: 0 })).rows.map(({ id }) => id);
    bank.isDown = false;
    t.is(await ask(group, 'failed.retry', { id: first }), 'done');
    t.is(await ask(group, 'failed.retry', { id: first }), 'unknown');
    t.is(await ask(group, 'failed.remove', { id: second }), 'done');
    await domain.expectConverged(2000);
    t.deepEqual(await domain.until(Promise.all(['ann', 'bob'].map((key) => read(tills.of(key), (n) => n)))), [1, 0]);
    t.is(explain(tills.of('ann')).failed, undefined);
  });
}

test('explain, the metrics and the inspector count timers, inboxes and failures', async (t) => {
  const [hub, registry] = [memoryHub(), new Registry()];
  const system = systemAt(t, hub, 'a');
  registerMetrics(system, registry);
  const tills = spawnTills(system);
  await Promise.all([1, 2, 3].map((n) => tills.of(`secret${n}`).plan(n * hour)));
  dispatch(tills.of('secret1'), ['pay']);
  for (const key of ['secret2', 'secret3']) dispatch(tills.of(key), ['wait', hour]);
  const { vantage, close } = lookFromOutside({ domain: 'd', transport: memory(hub) });
  t.teardown(close);
  const nothing = (): void => undefined;
  const monitor = new Monitor(vantage, nothing, nothing);
  const seen = () => snapshotOf(monitor, [], null).groups.find(({ name }) => name === 'tills');
  await eventually(
    () =>
      seen()
        ?.sends?.map(({ target, count }) => `${target} ${count}`)
        .join() === '(inbox) 2,(failed) 1',
    'the report',
  );
  t.like(seen(), { timers: { count: 3 } });
  t.notRegex(JSON.stringify([seen()?.timers, seen()?.sends]), /secret|bank/);
  const explained = explain(tills.of('any'));
  t.like(explained, { timers: { count: 3 }, inbox: { count: 2 }, failed: { count: 1 } });
  t.is(Math.round((explained.timers?.nextIn ?? 0) / hour), 1);
  t.true(explain(tills).waiting.includes('shard 0 has failed messages: see nact-groups failed list tills'));
  for (const [name, value] of Object.entries({ timers_pending: 3, shards_inbox: 2, messages_failed: 1 }))
    t.regex(await registry.metrics(), new RegExp(`nact_groups_${name}\\{.*"tills\\+\\*"\\} ${value}\n`));
});

test('each process names a hung method, and no other slow one hides it', async (t) => {
  const { domain, tills } = await started(t, { label: (key) => key.toUpperCase() });
  const said = () => explain(tills).waiting.join();
  await domain.until(tills.of('quick').wait(600));
  await domain.advance(500);
  t.is(said(), '');
  const hung = tills.of('ann').wait(5000);
  await domain.until(tills.of('bob').wait(3000));
  await domain.advance(500);
  t.regex(said(), /the method 'wait' of key 'ANN' has been running for 3\d{3} ms at a/);
  await domain.until(hung);
  await domain.advance(500);
  t.regex(said(), /the method 'wait' of key 'ANN' took 500\d ms/);
  t.regex(domain.log.join('\n'), /warn .*the method 'wait' of key 'ANN'/);
});

test('a trace follows a call into its method, nested calls and sends, and covers no other', async (t) => {
  const { domain, tills } = await started(t, { shards: 3 });
  const exporter = new InMemorySpanExporter();
  const tracerProvider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  for (const { system } of domain.nodes) instrument(system, { tracerProvider });
  const ann = tills.of('ann');
  const traced = tracerProvider.getTracer('test').startActiveSpan('request', async (span) => {
    await ann.add(1);
    await Promise.allSettled([ann.forward('bob'), context.with(ROOT_CONTEXT, () => ann.forward('eve'))]);
    await ann.tip('bob');
    span.end();
  });
  await domain.until(traced);
  await domain.advance(50);
  const spans = exporter.getFinishedSpans();
  const nameOf = (id?: string) => spans.find((each) => each.spanContext().spanId === id)?.name;
  t.deepEqual(
    spans.map(({ name, parentSpanContext, status }) => [name, nameOf(parentSpanContext?.spanId), status.message]),
    [
      ['run tills.add', 'call tills.add', undefined],
      ['call tills.add', 'request', undefined],
      ['run tills.pay', 'call tills.pay', 'the bank is down'],
      ['call tills.pay', 'run tills.forward', 'the bank is down'],
      ['run tills.forward', 'call tills.forward', 'the bank is down'],
      ['call tills.forward', 'request', 'the bank is down'],
      ['call tills.add', 'run tills.tip', undefined],
      ['run tills.tip', 'call tills.tip', undefined],
      ['call tills.tip', 'request', undefined],
      ['request', undefined, undefined],
      ['run tills.add', 'call tills.add', undefined],
    ],
  );
});
