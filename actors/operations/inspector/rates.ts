/** The activity of a domain: rates and latencies. */
import { foldRates } from './folding.js';
import type { Percentiles, Rates } from './format.js';
import type { Vantage } from './vantage.js';

/** The rates, and the multicasts a second by node id. */
export interface Activity {
  readonly rates: Rates;
  readonly bySender: ReadonlyMap<string, number>;
}

/** What has happened since the last rates. */
export class Traffic {
  /** Packets heard and sent. */
  packets = 0;
  bytes = 0;
  deliveries = 0;
  views = 0;
  /** Nanoseconds from hearing each sampled multicast to its delivery here, and until all were known to have it. */
  readonly latencies: number[] = [];
  readonly stabilities: number[] = [];
  readonly byGroup = new Map<string, number>();
  readonly bySender = new Map<string, number>();

  /** `since` is in milliseconds. The first counts have none, as they begin in the middle of the streams. */
  constructor(private readonly since = Infinity) {}

  add(group: string, sender: string, multicasts: number): void {
    this.byGroup.set(group, (this.byGroup.get(group) ?? 0) + multicasts);
    this.bySender.set(sender, (this.bySender.get(sender) ?? 0) + multicasts);
  }

  /** The activity until `now`; null for the first counts. */
  activity(now: number, load: ReturnType<Vantage['load']>, ownerOf: (group: string) => string): Activity | null {
    const seconds = (now - this.since) / 1000;
    const ratesOf = (counts: Map<string, number>) => Array.from(counts, ([name, n]) => [name, n / seconds] as const);
    const rates: Rates = {
      at: Date.now(),
      multicasts: ratesOf(this.byGroup).reduce((sum, [, rate]) => sum + rate, 0),
      bytes: this.bytes / seconds,
      byGroup: foldRates(ratesOf(this.byGroup), ownerOf),
      deliveries: this.deliveries / seconds,
      packets: this.packets / seconds,
      views: this.views,
      delivery: percentiles(this.latencies),
      stability: percentiles(this.stabilities),
      ...load,
    };
    return seconds > 0 ? { rates, bySender: new Map(ratesOf(this.bySender)) } : null;
  }
}

function percentiles(values: readonly number[]): Percentiles | null {
  if (values.length === 0) return null;
  const sorted = [...values].sort((a, b) => a - b);
  const at = (share: number): number => (sorted[Math.floor(share * sorted.length)] ?? 0) / 1e6;
  return { p50: at(0.5), p99: at(0.99) };
}
