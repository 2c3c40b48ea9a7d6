/** A process's queries of indexes, and of the census, to one shard's coordinator. */
import type { FullEnvironment } from '../../groups/api/index.js';
import { unpack } from '../../storage/codec/packed.js';
import type { Connection } from '../../sharding/layer.js';
import type { CensusQuery, GroupQuery, IndexMessage, QueryReply, ReplyTo } from './query-wire.js';
import { encode } from './wire.js';

/** Who has a query. */
export interface Asker<Query extends GroupQuery | CensusQuery = GroupQuery | CensusQuery> {
  readonly query: Query;
  onReply(reply: ReplyTo<Query>): void;
  /** The reply to a `watch` may no longer be true. */
  onStale(): void;
  /** No coordinator will come. Without a fault, this process has left. */
  onEnd(error: Error, isFault: boolean): void;
}

/** It sends the unanswered ones to each new coordinator. */
export class QueryClient {
  readonly #unanswered = new Map<number, Asker>();
  readonly #live = new Map<number, Asker>();
  #last = 0;

  constructor(
    private readonly env: FullEnvironment,
    private readonly dial: () => void,
    private connection: Connection | undefined,
  ) {}

  get isWaiting(): boolean {
    return this.#unanswered.size > 0;
  }

  /** Returns a function that withdraws it. The asker hears nothing before that. */
  ask<Query extends GroupQuery | CensusQuery>(asker: Asker<Query>): () => void {
    const number = ++this.#last;
    this.#unanswered.set(number, asker);
    if (this.connection) this.#send(number, asker.query);
    else void Promise.resolve().then(this.dial);
    return () => {
      if (this.#unanswered.delete(number) || this.#live.delete(number)) this.#send(number, undefined);
    };
  }

  use(connection: Connection | undefined): void {
    this.connection = connection;
    if (connection) for (const [number, { query }] of this.#unanswered) this.#send(number, query);
    else for (const number of this.#live.keys()) this.#stale(number);
  }

  take({ number, data }: IndexMessage): void {
    if (data === undefined) this.#stale(number);
    else this.#answer(number, unpack(this.env.codec, data) as QueryReply);
  }

  end(error: Error, isFault: boolean): void {
    for (const [number, asker] of [...this.#unanswered])
      if (this.#unanswered.delete(number)) asker.onEnd(error, isFault);
  }

  #send(number: number, query: Asker['query'] | undefined): void {
    this.connection?.send(encode({ kind: 'index', number, data: query && JSON.stringify(query) }));
  }

  #answer(number: number, reply: QueryReply): void {
    const asker = this.#unanswered.get(number);
    this.#unanswered.delete(number);
    if (asker?.query.verb === 'watch' && reply.kind === 'found') this.#live.set(number, asker);
    asker?.onReply(reply);
  }

  #stale(number: number): void {
    const asker = this.#live.get(number);
    this.#live.delete(number);
    asker?.onStale();
  }
}
