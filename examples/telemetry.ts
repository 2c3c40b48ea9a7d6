/**
 * Metrics and traces with OpenTelemetry, printed to the console instead of sent to a collector. One process sends an
 * order within a span, and each process prints its part of the same trace.
 *
 *     node telemetry.js NAME [MEMBERS]
 *
 * Start it MEMBERS times (default: 2) with different names. When all are there, the oldest sends the order. On SIGTERM
 * a process prints its metrics and leaves.
 *
 * A copy of this program also needs the packages that it imports. In production, use `@opentelemetry/sdk-node` with an
 * exporter in place of the lines that set up the console.
 */
import { context, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { ConsoleMetricExporter, MeterProvider, PeriodicExportingMetricReader } from '@opentelemetry/sdk-metrics';
import { TracerProvider, ConsoleSpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace';
import { start } from 'nact';
import { groups, leaveDomain, multicast, spawnReplicated, views } from 'nact-groups';
import { instrument } from 'nact-groups/telemetry';

type Order = { readonly sku: string; readonly n: number };

const [name = 'anonymous', members = '2'] = process.argv.slice(2);

// in production use @opentelemetry/sdk-node, which does all this, with an exporter to your collector
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
const tracerProvider = new TracerProvider({
  spanProcessors: [new SimpleSpanProcessor({ exporter: new ConsoleSpanExporter() })],
});
const reader = new PeriodicExportingMetricReader({ exporter: new ConsoleMetricExporter() });
const meterProvider = new MeterProvider({ readers: [reader] });
const tracer = tracerProvider.getTracer('shop');

const system = start(groups({ domain: process.env['DOMAIN'] ?? 'shop', name }));
instrument(system, { tracerProvider, meterProvider });

const stock = spawnReplicated(
  system,
  (state: Record<string, number>, { sku, n }: Order) => {
    // messages and database calls from here would be part of the trace as well
    console.log(`${name} applies ${n} ${sku} in trace ${String(trace.getActiveSpan()?.spanContext().traceId)}`);
    return { ...state, [sku]: (state[sku] ?? 0) + n };
  },
  'stock',
  { initialState: {} },
);

let isSent = false;
views(stock).subscribe((view) => {
  if (isSent || view.rank > 0 || view.members.length < Number(members)) return;
  isSent = true;
  tracer.startActiveSpan('POST /orders', (span) => {
    multicast(stock, { sku: 'tea', n: 5 })
      .stable.then(() => console.log('sent'), console.error)
      .finally(() => span.end());
  });
});

process.once('SIGTERM', () => {
  meterProvider
    .shutdown()
    .then(() => leaveDomain(system))
    .catch(console.error);
});
