/**
 * nact-groups/prometheus: metrics of a node in a registry of prom-client, read at each scrape. It needs `prom-client`
 * 15 or later.
 *
 * @module nact-groups/prometheus
 */
import type { Ref } from 'nact';
import { Counter, Gauge, Histogram, register, type Registry } from 'prom-client';
import { InvalidOption } from '../../groups/errors/errors.js';
import { hostOf } from '../../groups/host/registry.js';
import type { Host } from '../../groups/host/host.js';
import { metrics, type Attributes, type Metric } from './metrics.js';
import { Readings, type Reading } from './readings.js';

/**
 * Registers a node's metrics, those of docs/reference/metrics.md, under their Prometheus names (such as
 * `nact_groups_view_changes_total`). A registry can hold several nodes. Their `labels` distinguish them, and must have
 * the same names at all of them. The registration ends with the node, or when the result is called.
 *
 * Throws `NotInDomain` if the system was not started with `groups`, `InvalidOption` if the labels of other nodes have
 * different names, and prom-client's error if the registry already has a metric with one of these names.
 *
 * @example
 * ```ts
 * const system = start(groups({ domain: 'shop' }));
 * registerMetrics(system);
 * ```
 */
export function registerMetrics(
  system: Ref<never>,
  registry: Registry = register,
  labels: Readonly<Record<string, string>> = {},
): () => void {
  const host = hostOf(system);
  const names = Object.keys(labels).sort();
  const registered = byRegistry.getOrInsertComputed(registry, () => new RegistryMetrics(registry, names));
  if (String(registered.labelNames) !== String(names)) {
    const spelled = (some: readonly string[]) => (some.length === 0 ? 'no labels' : `the labels ${some.join(', ')}`);
    throw new InvalidOption(
      `all nodes in a registry need labels with the same names: the first has ${spelled(registered.labelNames)}, this one ${spelled(names)}`,
    );
  }
  const end = registered.add(host, labels);
  host.life.left.promise.then(end, end);
  return end;
}

/** A note on a user's registry, which several nodes may share: the metrics that were added to it. */
const byRegistry = new WeakMap<Registry, RegistryMetrics>();

/** A reading with its Prometheus labels. */
type Labelled = Reading & { readonly labels: Record<string, string> };

/**
 * The metrics in one registry and their nodes. A scrape asks for one metric after the other; this class reads each node
 * only once for all of them.
 */
class RegistryMetrics {
  readonly #histograms = new Map<Metric, Histogram>();
  /** For each node, the function that reads it. */
  readonly #sources = new Set<() => Labelled[]>();
  #read: ReadonlyMap<Metric, readonly Labelled[]> | undefined;

  constructor(
    private readonly registry: Registry,
    readonly labelNames: readonly string[],
  ) {
    for (const metric of Object.values<Metric>(metrics)) this.#register(metric, labelNames);
  }

  /** Adds a node; the result removes it. */
  add(host: Host, own: Readonly<Record<string, string>>): () => void {
    const labelsOf = (attributes: Attributes): Record<string, string> => {
      const labels = { ...own };
      for (const [name, value] of Object.entries(attributes)) if (value !== undefined) labels[plain(name)] = value;
      return labels;
    };
    const observe = (metric: Metric, value: number, attributes: Attributes) =>
      this.#histograms.get(metric)?.observe(labelsOf(attributes), value);
    const forget = (attributes: Attributes) => this.#histograms.forEach((each) => each.remove(labelsOf(attributes)));
    const readings = new Readings(host, Object.assign(observe, { forget }));
    const source = () => readings.now().map((reading) => ({ ...reading, labels: labelsOf(reading.attributes) }));
    this.#sources.add(source);
    return () => {
      readings.stop();
      if (!this.#sources.delete(source) || this.#sources.size > 0) return;
      for (const metric of Object.values<Metric>(metrics)) this.registry.removeSingleMetric(prometheusName(metric));
      byRegistry.delete(this.registry);
    };
  }

  #register(metric: Metric, extra: readonly string[]): void {
    const config = {
      name: prometheusName(metric),
      help: metric.description,
      labelNames: [...extra, 'nact_groups_domain', ...(metric.by ?? []).map(plain)],
      registers: [this.registry],
    };
    if (metric.kind === 'histogram') {
      this.#histograms.set(metric, new Histogram({ ...config, buckets: [...(metric.bounds ?? [])] }));
      return;
    }
    const collect = (): void => {
      made.reset();
      for (const { labels, value } of this.#of(metric)) {
        if (made instanceof Gauge) made.set(labels, value);
        else made.inc(labels, value);
      }
    };
    const made = metric.kind === 'counter' ? new Counter({ ...config, collect }) : new Gauge({ ...config, collect });
  }

  #of(metric: Metric): readonly Labelled[] {
    if (!this.#read) {
      const all = [...this.#sources].flatMap((read) => read());
      this.#read = Map.groupBy(all, (each) => each.metric);
      // a scrape asks for all metrics within one turn
      queueMicrotask(() => (this.#read = undefined));
    }
    return this.#read.get(metric) ?? [];
  }
}

/** A name with the characters that Prometheus allows. */
function plain(name: string): string {
  return name.replace(/\W/g, '_');
}

/** Follows OpenTelemetry's rules for Prometheus: the unit at the end, then `total` for a counter. */
function prometheusName({ name, unit, kind }: Metric): string {
  const units: Readonly<Record<string, string>> = { s: '_seconds', By: '_bytes' };
  return `${plain(name)}${units[unit] ?? ''}${kind === 'counter' ? '_total' : ''}`;
}
