/**
 * nact-groups/telemetry: metrics of a node and traces across nodes, through OpenTelemetry. It needs
 * `@opentelemetry/api`, and to export anything an SDK that the program has set up. Programs that do not import it pay
 * nothing for it.
 *
 * @module nact-groups/telemetry
 */
import type { MeterProvider, TracerProvider } from '@opentelemetry/api';
import type { Ref } from 'nact';
import { checkKeys } from '../host/options/options.js';
import { hostOf } from '../host/registry.js';
import { offerMetrics } from './open-telemetry.js';
import { traceMessages } from './tracing.js';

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

const known = [
  'meterProvider',
  'tracerProvider',
  'metrics',
  'traces',
  'attributes',
] as const satisfies readonly (keyof TelemetryOptions)[];

/**
 * Reports a node to OpenTelemetry: the metrics of docs/metrics.md, and spans for its messages. A message that is sent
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
  const ends: (() => void)[] = [];
  if (options.metrics ?? true) ends.push(offerMetrics(host, options.meterProvider, options.attributes ?? {}));
  if (options.traces ?? true) ends.push(traceMessages(host, options.tracerProvider));
  const end = (): void => {
    for (const each of ends.splice(0)) each();
  };
  host.left.promise.then(end, end);
  return end;
}
