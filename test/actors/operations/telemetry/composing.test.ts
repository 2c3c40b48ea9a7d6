/** Metrics of timers and sends, and traces from actor to actor, through the real SDKs in a test domain. */
import { ROOT_CONTEXT, context, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { MeterProvider, MetricReader } from '@opentelemetry/sdk-metrics';
import { TracerProvider, InMemorySpanExporter, type ReadableSpan, SimpleSpanProcessor } from '@opentelemetry/sdk-trace';
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { Registry } from 'prom-client';
import { explain, groupRef } from '../../../../actors/index.js';
import { instrument } from '../../../../actors/operations/telemetry/index.js';
import { registerMetrics } from '../../../../actors/operations/telemetry/prometheus.js';
import { secondTier } from '../../../harness/tiers.js';
import { type Ctx, messagesOf, recorder, type Recorder, started, upTo } from '../../groups/composing/kit.js';

context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());

class Reader extends MetricReader {
  protected override async onForceFlush(): Promise<void> {}
  protected override async onShutdown(): Promise<void> {}
}

test('both kinds of metrics show timers and unconfirmed sends, and go back to 0', async (t) => {
  const [registry, reader] = [new Registry(), new Reader()];
  const meterProvider = new MeterProvider({ readers: [reader] });
  const domain = await started(t, {
    spawn(system, node) {
      if (node === 'b') registerMetrics(system, registry);
      if (node === 'b') instrument(system, { meterProvider });
      return recorder(system, 'orders', (n: number, ctx) => {
        if (n > 0) ctx.send(groupRef(system, 'stock'), n);
        if (n > 0) ctx.after(5000, 0);
      });
    },
  });
  const valuesOf = async (name: string, unit = ''): Promise<number[]> => {
    const [scope] = (await reader.collect()).resourceMetrics.scopeMetrics;
    const points = scope?.metrics.find(({ descriptor }) => descriptor.name === `nact_groups.${name}`)?.dataPoints ?? [];
    const values = points.map(({ value }) => value as number);
    const scraped = await registry.getSingleMetric(`nact_groups_${name.replace('.', '_')}${unit}`)?.get();
    t.deepEqual(
      scraped?.values.map(({ value }) => value),
      values,
      name,
    );
    return values;
  };
  const all = async () => [
    await valuesOf('timers.pending'),
    await valuesOf('sends.unconfirmed'),
    await valuesOf('sends.blocked'),
  ];
  t.deepEqual(await all(), [[], [], []]);
  const { actors, system } = domain.node('b');
  for (const n of upTo(50)) dispatch(actors, n);
  await domain.expectConverged();
  t.deepEqual(await all(), [[50], [50], [1]]);
  t.deepEqual(await valuesOf('timers.size', '_bytes'), [explain(actors).timers?.bytes]);
  t.deepEqual(await valuesOf('sends.size', '_bytes'), [explain(actors).sends?.[0]?.bytes]);
  t.deepEqual(await valuesOf('timers.overdue', '_seconds'), [0]);
  t.regex(await registry.metrics(), /_unconfirmed\{.*_group="orders",nact_groups_target="stock"\} 50\n/);

  recorder(system, 'stock');
  await domain.expectConverged();
  t.deepEqual(await all(), [[50, 0], [0], [0]]);
  domain.partition(['a'], ['b'], ['c']);
  await domain.advance(7000);
  const [late = 0] = await valuesOf('timers.overdue', '_seconds');
  t.true(late >= 2 && late < 3, String(late));
  domain.heal();
  await domain.until(() => explain(actors).timers === undefined && domain.missing() === undefined);
  t.deepEqual(await all(), [[0, 0], [0], [0]]);
  // each send and each timer is one delivery, and the bookkeeping adds a few for a whole batch
  const [orders = 0, stock = 0] = await valuesOf('deliveries', '_total');
  t.true(orders >= 100 && orders < 120 && stock >= 50 && stock < 60, `${orders} and ${stock}`);
});

/** Three actors in a chain at each node. The second one is asynchronous. */
async function chain(t: ExecutionContext, { isDurable = false, without = '' } = {}) {
  const exporter = new InMemorySpanExporter();
  const tracerProvider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const spawn = (system: Ref<unknown>, node: string) => {
    if (node !== without) instrument(system, { tracerProvider, metrics: false });
    const to = (name: string) => (n: number, ctx: Ctx) => ctx.send(groupRef(system, name), n);
    const props = { durable: isDurable };
    recorder(system, 'stock', (n: number, ctx) => Promise.resolve().then(() => to('payment')(n, ctx)), props);
    return {
      orders: recorder(system, 'orders', to('stock'), props),
      payment: recorder(system, 'payment', undefined, props),
    };
  };
  const domain = await started(t, { spawn, groups: isDurable ? { directory: 'data' } : {} });
  /** Sends within a new trace. The result gives the spans of that trace. */
  const order = (orders: Recorder, n: number): (() => ReadableSpan[]) => {
    const span = tracerProvider.getTracer('test').startSpan('root', {}, ROOT_CONTEXT);
    context.with(trace.setSpan(ROOT_CONTEXT, span), () => dispatch(orders, n));
    span.end();
    return () =>
      exporter.getFinishedSpans().filter((each) => each.spanContext().traceId === span.spanContext().traceId);
  };
  return { domain, order, exporter };
}

const nodeOf = ({ attributes }: ReadableSpan) => String(attributes['messaging.client.id']).replace(/#.*/, '');

/** For each span of the last actor: the spans from the root to it, as `name@node`. */
function pathsIn(spans: readonly ReadableSpan[]): string[] {
  const pathTo = (span: ReadableSpan | undefined): string => {
    if (!span?.parentSpanContext) return span?.name ?? 'a gap';
    const parent = spans.find((each) => each.spanContext().spanId === span.parentSpanContext?.spanId);
    return `${pathTo(parent)} > ${span.name}@${nodeOf(span)}`;
  };
  return spans
    .filter(({ name }) => name === 'process payment')
    .map(pathTo)
    .sort();
}

/** The path of an order of node b, if `first` transmits the first send and `second` the second. */
const pathBy = (first: string, second: string) => (last: string) =>
  `root > send orders@b > process orders@${first} > send stock@${first} > process stock@${second} > send payment@${second} > process payment@${last}`;

secondTier('each trace follows its own message through three actors, also within one batch', async (t) => {
  const { domain, order, exporter } = await chain(t);
  const { orders } = domain.node('b').actors;
  // enough messages for the library to take the functions' fast paths
  for (const n of upTo(200)) dispatch(orders, n);
  await domain.expectConverged();
  t.is(exporter.getFinishedSpans().length, 0);
  const traces = upTo(3).map((n) => (dispatch(orders, -n), order(orders, n)));
  await domain.expectConverged();
  for (const spans of traces) {
    t.deepEqual(pathsIn(spans()), [...'abc'].map(pathBy('a', 'a')));
    t.is(spans().length, 2 + 5 * 3);
  }
});

test('a trace goes on when the oldest member dies before it has transmitted a send', async (t) => {
  const { domain, order } = await chain(t);
  const { orders, payment } = domain.node('b').actors;
  const spans = order(orders, 1);
  await domain.until(() => explain(orders).sends !== undefined);
  domain.crash('a');
  await domain.expectConverged();
  t.deepEqual(pathsIn(spans()), [...'bc'].map(pathBy('b', 'b')));
  t.deepEqual(await messagesOf(domain, payment), [1]);
});

test('a trace goes on through an oldest member without telemetry', async (t) => {
  const { domain, order } = await chain(t, { without: 'a' });
  const spans = order(domain.node('b').actors.orders, 1);
  await domain.expectConverged();
  t.deepEqual(
    pathsIn(spans()),
    [...'bc'].map((last) => `root > send orders@b > process payment@${last}`),
  );
});

secondTier('a trace goes on when all nodes restart from their disks, and a replay adds no spans', async (t) => {
  const { domain, order } = await chain(t, { isDurable: true });
  const { orders } = domain.node('b').actors;
  const done = order(orders, 1);
  await domain.expectConverged();
  const count = done().length;
  const open = order(orders, 2);
  await domain.until(() => domain.nodes.every(({ actors }) => explain(actors.orders).sends !== undefined));
  await domain.advance(2);
  t.deepEqual(pathsIn(open()), []);
  for (const name of 'abc') domain.crash(name);
  for (const name of 'abc') domain.start(name);
  await domain.expectConverged();
  t.deepEqual(await messagesOf(domain, domain.node('b').actors.payment), [1, 2]);
  t.is(pathsIn(open()).filter((path) => path.startsWith('root > send orders@b')).length, 3);
  t.is(done().length, count);
});
