/**
 * The metrics of a node as instruments of OpenTelemetry. Counters and gauges are observable: a collector reads them,
 * and they cost nothing in between. Histograms get one value for each batch of deliveries.
 */
import { metrics as api, type Histogram, type Meter, type MeterProvider, type Observable } from '@opentelemetry/api';
import type { Host } from '../host/host.js';
import { metrics, type Metric } from './metrics.js';
import { Readings } from './readings.js';

/** The instrumentation scope of all metrics and spans of this package. */
export const scope = 'nact-groups';

/** Registers a node's metrics, with the `extra` attributes on all of them. Call the result to end it. */
export function offerMetrics(
  host: Host,
  provider: MeterProvider | undefined,
  extra: Readonly<Record<string, string>>,
): () => void {
  const meter = (provider ?? api).getMeter(scope);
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
