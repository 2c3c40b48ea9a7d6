/** What all fetches of rows in one process share: see docs/internals/store/transfers.md. */
import { Semaphore } from '../../semaphore.js';

/** The fetched changes take up to half of the cache's bound, and may always take this much. */
const bytesMin = 8 * 1024 * 1024;
/** The rest of that is kept for *urgent* fetches, for which a group's writes wait. */
const prefetchShare = 3 / 4;

/** The room of one process. */
export class FetchRoom {
  /** The memory of the fetched changes that no member has yet. The cache yields as much. */
  bytes = 0;
  readonly bytesMax: number;
  /** For filling new volumes. An urgent fetch never waits for a prefetch. */
  readonly permits = { prefetch: new Semaphore(2), urgent: new Semaphore(4) };
  /** Each open question hears which donor has answered another, and when that was asked. */
  readonly waits = new Set<(donor: string, askedAt: number) => void>();

  constructor(cacheBytesMax: number) {
    this.bytesMax = Math.max(bytesMin, cacheBytesMax / 2);
  }

  isFull(isUrgent: boolean): boolean {
    return this.bytes > this.bytesMax * (isUrgent ? 1 : prefetchShare);
  }
}
