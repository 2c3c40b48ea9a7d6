/** Buffers are never above their limits, and are empty when all is quiet. */
import { violate, type Finding } from '../finding.js';
import type { History, Of, Process } from '../history.js';

/** What a `gauge` record measures. */
export type GaugeField = Exclude<keyof Of<'gauge'>, 'e' | 'side' | 't' | 'p'>;
/** The largest value that each gauge may show. A gauge that is left out has no bound. */
export type GaugeLimits = { readonly [F in GaugeField]?: number | undefined };

const drained = ['unstable', 'unstableBytes', 'queued', 'reorder', 'reassembly'] as const;

/** DRAIN: at a quiet end the last gauge of each correct process shows nothing unstable, queued or half-assembled. */
export function drain(found: Finding, history: History): void {
  for (const process of history.processes.values()) {
    const last = process.gauges.at(-1);
    if (!process.correct || last === undefined) continue;
    found.held += 1;
    const left = drained.filter((field) => last[field] !== 0).map((field) => `${field} ${last[field]}`);
    if (left.length > 0) violate(found, `${process.id} is idle with ${left.join(', ')}${hintFor(process)}`, last);
  }
}

/** What to do if the process has gone on since it measured its buffers. */
function hintFor(process: Process): string {
  if (process.last?.e === 'gauge') return '';
  return ', by a gauge from before its last event: a node writes one a second, so check after two seconds of rest';
}

/** BOUND: no gauge is ever above its limit. */
export function bound(found: Finding, history: History, limits: GaugeLimits): void {
  const fields = (Object.keys(limits) as GaugeField[]).filter((field) => limits[field] !== undefined);
  for (const process of history.processes.values()) {
    for (const record of process.gauges) {
      for (const field of fields) {
        found.held += 1;
        const limit = limits[field] ?? 0;
        if (record[field] <= limit) continue;
        violate(found, `${process.id} has ${field} ${record[field]}, more than ${limit}`, record);
      }
    }
  }
}
