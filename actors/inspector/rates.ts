/** The activity of a domain: rates and latencies since the last call. */
import type { Percentiles, Rates } from './format.js';
import { noCounts, type Observer } from './observer.js';

/** The activity since the last call; null at the first call. */
export function ratesOf(observer: Observer, now: number): Rates | null {
  const { ear, from, last, counts } = observer;
  if (!ear) return null;
  const multicasts = new Map([...ear.groups.values()].map((group) => [group.name, group.multicasts]));
  let bytes = 0;
  for (const group of ear.groups.values()) bytes += group.bytes;
  observer.last = { at: now, multicasts, bytes };
  const { packets } = ear;
  const stabilities = ear.stabilities.splice(0);
  observer.counts = noCounts();
  ear.packets = 0;
  if (last === null || now <= last.at) return null;
  const seconds = (now - last.at) / 1000;
  const byGroup: Record<string, number> = {};
  let sum = 0;
  for (const [name, count] of multicasts) {
    const rate = Math.max(0, count - (last.multicasts.get(name) ?? 0)) / seconds;
    sum += rate;
    if (rate > 0) byGroup[name] = rate;
  }
  return {
    at: Date.now(),
    multicasts: sum,
    bytes: Math.max(0, bytes - last.bytes) / seconds,
    byGroup,
    deliveries: counts.deliveries / seconds,
    packets: packets / seconds,
    views: counts.views,
    delivery: percentiles(counts.latencies),
    stability: percentiles(stabilities),
    unstableBytes: from.unstableBytes,
    lag: from.lag,
  };
}

function percentiles(values: readonly number[]): Percentiles | null {
  if (values.length === 0) return null;
  const sorted = [...values].sort((a, b) => a - b);
  const at = (share: number): number => sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? 0;
  return { p50: at(0.5), p99: at(0.99) };
}
