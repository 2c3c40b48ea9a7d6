/** Keeps account of queries and claims, for metrics, spans and a graceful leave. */
import type { LayerPort } from '../../sharding/layer.js';
import { NotUnique } from '../model/not-unique.js';

/** Counts the queries and claims of one type of objects in this process. */
export class IndexMetrics {
  readonly queries = { answered: 0, failed: 0 };
  readonly claims = { granted: 0, refused: 0, failed: 0 };
  /** The queries that are under way. */
  readonly open = new Set<Promise<unknown>>();

  constructor(private readonly runtime: { readonly port: LayerPort }) {}

  /** Counts a list or a count, and gives it a span if its caller has one. */
  async query<Result>(title: string, ask: () => Promise<Result>): Promise<Result> {
    const span = this.runtime.port.span(title);
    const asked = ask();
    this.open.add(asked);
    try {
      const result = await asked;
      this.queries.answered += 1;
      span?.end();
      return result;
    } catch (error) {
      this.queries.failed += 1;
      span?.end(error);
      throw error;
    } finally {
      this.open.delete(asked);
    }
  }

  /** Counts the claim of a run, and gives it a span if the run has one. Call the result at its end. */
  claim(method: string, trace: Uint8Array | undefined): (error?: unknown) => void {
    const span = trace && this.runtime.port.span(`${method}.claim`, trace);
    return (error) => {
      if (error === undefined) this.claims.granted += 1;
      else this.claims[error instanceof NotUnique ? 'refused' : 'failed'] += 1;
      span?.end(error);
    };
  }
}
