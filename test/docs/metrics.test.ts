/** docs/reference/metrics.md lists each metric with its kind and unit, and the manual's alerts use names that Prometheus has. */
import { readFileSync } from 'node:fs';
import test from 'ava';
import { start } from 'nact';
import { Registry } from 'prom-client';
import { groups, leaveDomain, memory, memoryHub } from '../../actors/index.js';
import { metrics, type Metric } from '../../actors/operations/telemetry/metrics.js';
import { registerMetrics } from '../../actors/operations/telemetry/prometheus.js';
import { sectionsOf } from './tables.js';

const read = (page: string) => readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
const guide = read('monitoring.md') + read('reference/metrics.md');

test('each metric is in the guide, with its kind and unit, and no other', (t) => {
  const rows = sectionsOf(guide).flatMap((section) => section.rows.filter(({ cells }) => cells.length === 2));
  const kindOf = ({ kind, unit }: Metric) => (unit.startsWith('{') ? kind : `${kind}, ${unit}`);
  t.deepEqual(
    new Map(rows.map(({ names: [name = ''], cells: [kind = ''] }) => [`nact_groups.${name}`, kind])),
    new Map(Object.values<Metric>(metrics).map((metric) => [metric.name, kindOf(metric)])),
  );
});

test('Prometheus has the metrics and labels that the guide names', (t) => {
  const system = start(groups({ domain: 'd', name: 'a', transport: memory(memoryHub()) }));
  t.teardown(() => leaveDomain(system));
  const registry = new Registry();
  registerMetrics(system, registry);
  const known = new Set([
    ...registry.getMetricsAsArray().map(({ name }) => name),
    ...['domain', 'group', 'reason', 'status'].map((label) => `nact_groups_${label}`),
  ]);
  const used = [...guide.matchAll(/\bnact_groups_\w+/g)].map(([name]) => name.replace(/_bucket$/, ''));
  t.true(used.length > 10);
  t.deepEqual(
    used.filter((name) => !known.has(name)),
    [],
  );
});
