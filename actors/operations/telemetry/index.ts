/**
 * nact-groups/telemetry: metrics of a node and traces across nodes, through OpenTelemetry. It needs
 * `@opentelemetry/api`, and to export anything an SDK that the program has set up. Programs that do not import it pay
 * nothing for it.
 *
 * @module nact-groups/telemetry
 */
import {
  metrics as api,
  trace,
  type Histogram,
  type Meter,
  type MeterProvider,
  type Observable,
  type TracerProvider,
} from '@opentelemetry/api';
import type { Ref } from 'nact';
import { checkKeys } from '../../groups/host/options/options.js';
import { hostOf } from '../../groups/host/registry.js';
import type { Host } from '../../groups/host/host.js';
import { traceMessages } from './tracing.js';
import { metrics, type Metric } from './metrics.js';
import { Readings } from './readings.js';

/**
 * Options of {@link instrument}.
 *
 * @example
 * ```ts
 * instrument(system, { traces: false, attributes: { node: 'eu-1' } }); // metrics alone
 * ```
 */
export interface TelemetryOptions {
  /** The provider for metrics. Default: the global one at the time of the call. */
  readonly meterProvider?: MeterProvider | undefined;
  /** The provider for spans. Default: the global one. */
  readonly tracerProvider?: TracerProvider | undefined;
  /** False for no metrics; default true. */
  readonly metrics?: boolean | undefined;
  /** False for no spans; default true. */
  readonly traces?: boolean | undefined;
  /**
   * Attributes for all metrics, such as the node's name if a process runs several nodes. Each value adds series, so use
   * few.
   */
  readonly attributes?: Readonly<Record<string, string>> | undefined;
}

/** The instrumentation scope of all metrics and spans of this package. */
const scope = 'nact-groups';

const known = [
  'meterProvider',
  'tracerProvider',
  'metrics',
  'traces',
  'attributes',
] as const satisfies readonly (keyof TelemetryOptions)[];

/**
 * Reports a node to OpenTelemetry: the metrics and spans of docs/reference/metrics.md. A message that is sent
 * to a group within a span carries the trace along. So the send and all its deliveries form one trace across all nodes.
 * Call this once for each system, after the program has set up its SDK. The reports end with the node, or when the
 * result is called.
 *
 * Throws `InvalidOption`, and `NotInDomain` if the system was not started with `groups`.
 *
 * @example
 * ```ts
 * const system = start(groups({ domain: 'shop' }));
 * instrument(system);
 * ```
 */
export function instrument(system: Ref<never>, options: TelemetryOptions = {}): () => void {
  checkKeys('instrument()', options, known);
  const host = hostOf(system);
  const { meterProvider, tracerProvider, attributes } = options;
  const ends: (() => void)[] = [];
  if (options.metrics ?? true) ends.push(offerMetrics(host, (meterProvider ?? api).getMeter(scope), attributes));
  if (options.traces ?? true) ends.push(traceMessages(host, (tracerProvider ?? trace).getTracer(scope)));
  const end = (): void => {
    for (const each of ends.splice(0)) each();
  };
  host.life.left.promise.then(end, end);
  return end;
}

/**
 * Registers a node's metrics, with the `extra` attributes on all of them. Call the result to end it. Counters and gauges
 * are observable: a collector reads them, and they cost nothing in between. Histograms get one value for each batch of
 * deliveries.
 */
function offerMetrics(host: Host, meter: Meter, extra: TelemetryOptions['attributes']): () => void {
  const observables = new Map<Metric, Observable>();
  const histograms = new Map<Metric, Histogram>();
  for (const metric of Object.values<Metric>(metrics)) {
    const { name, kind, unit, description, bounds = [] } = metric;
    const advice = { explicitBucketBoundaries: [...bounds] };
    if (kind === 'histogram') histograms.set(metric, meter.createHistogram(name, { unit, description, advice }));
    else if (kind === 'counter') observables.set(metric, meter.createObservableCounter(name, { unit, description }));
    else observables.set(metric, meter.createObservableGauge(name, { unit, description }));
  }
  const readings = new Readings(host, (metric, value, attributes) => {
    histograms.get(metric)?.record(value, { ...extra, ...attributes });
  });
  const collect: Parameters<Meter['addBatchObservableCallback']>[0] = (result) => {
    for (const { metric, value, attributes } of readings.now()) {
      const observable = observables.get(metric);
      if (observable) result.observe(observable, value, { ...extra, ...attributes });
    }
  };
  const all = [...observables.values()];
  meter.addBatchObservableCallback(collect, all);
  return () => {
    readings.stop();
    meter.removeBatchObservableCallback(collect, all);
  };
}
