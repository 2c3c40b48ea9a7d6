/** Adds up the timers and sends of shards, so that a node's report to an observer does not grow with their number. */
import type { Host } from '../host.js';
import { foldedAt } from '../shards/shard-owners.js';
import { type PendingReport, targetsMax } from './pending-report.js';

/** Merges reports. With `host`, all shards of the same actors count as one target. */
export function sumOfReports(reports: readonly PendingReport[], host?: Host): PendingReport {
  const timers = reports.flatMap((each) => each.timers ?? []);
  const allSends = reports.flatMap((each) => each.sends);
  const byTarget = Map.groupBy(allSends, ({ target }) => (host ? foldedAt(host, target) : target));
  const sends = Array.from(byTarget, ([target, all]) => {
    const { why } = all.find((each) => each.why !== undefined) ?? {};
    return { target, ...sumOf(all), ...(why !== undefined && { why }) };
  }).sort((one, other) => other.count - one.count);
  const omitted = reports.reduce((most, each) => Math.max(most, each.targetsOmitted), 0);
  return {
    ...(timers.length > 0 && { timers: { ...sumOf(timers), nextIn: Math.min(...timers.map((each) => each.nextIn)) } }),
    sends: sends.slice(0, targetsMax),
    targetsOmitted: Math.max(omitted, sends.length - targetsMax),
    isRelay: true,
  };
}

function sumOf(all: readonly { readonly count: number; readonly bytes: number }[]): { count: number; bytes: number } {
  return {
    count: all.reduce((sum, { count }) => sum + count, 0),
    bytes: all.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}
