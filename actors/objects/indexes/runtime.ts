/** What the indexes of one type share in a process. */
import type { Found, IndexQuery } from '../client/query-wire.js';
import type { TypeRuntime } from '../coordinator/runtime.js';
import type { IndexMetrics } from './metrics.js';

/** One type of objects in one process, as its indexes need it. */
export interface IndexRuntime extends TypeRuntime {
  readonly metrics: IndexMetrics;
  /** Asks all groups about an index, once. */
  query(query: IndexQuery): Promise<Found>;
}
