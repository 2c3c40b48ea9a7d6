/** Serves the requests to `watch`. */
import type { Environment } from '../../index.js';
import type { User } from '../../objects/index.js';
import type { Limits } from '../budget.js';
import type { Visit } from '../exchange.js';
import type { Exposure } from '../exposing.js';
import { pathsIn, split, valuesIn } from '../input.js';
import { Problem, quoted, unavailable } from '../problem.js';
import { Feed } from './feeds.js';
import { Stream } from './stream.js';

/** What a subscription counts towards `limits.bytesMax`. */
const subscriptionBytes = 1024;

/** What the streams need of their gateway. */
export interface StreamsHost {
  readonly env: Environment;
  readonly exposures: ReadonlyMap<string, Exposure>;
  readonly limits: Limits;
  readonly name?: string | undefined;
  /** False while the gateway is closed, leaving or cut off. */
  readonly isAble: () => boolean;
  /** Logs an error that no client may see. */
  readonly problemOf: (error: unknown) => Problem;
}

/** The streams of one gateway. */
export class Streams {
  readonly #feeds = new Map<string, Feed>();
  readonly #streams = new Set<Stream>();
  #timer: NodeJS.Timeout | undefined;

  constructor(private readonly host: StreamsHost) {}

  /** Resolves when the stream has begun, or rejects with a {@link Problem}. */
  async serve({ exchange, user, share }: Visit): Promise<void> {
    const { limits, name: server } = this.host;
    // streams that have begun together end apart
    const endAt = performance.now() + Math.max(0, limits.streamMillis * (1 - Math.random() / 4) - this.#pollMillis);
    const given =
      exchange.method === 'GET'
        ? valuesIn(exchange.query, 'watch')
        : await pathsIn(exchange, limits, share, limits.bodyBytesMax);
    if (given.length === 0) throw new Problem('bad-request', 'name what to watch, such as ?watch=auctions/vase');
    const paths = [...new Set(given)];
    const { subscriptionsMax } = limits;
    if (paths.length > subscriptionsMax)
      throw new Problem('too-many', `a client may have ${subscriptionsMax} subscriptions`, { subscriptionsMax });
    share.take('subscriptions', paths.length);
    share.take('bytes', paths.length * subscriptionBytes);
    const admitted = await Promise.allSettled(paths.map((path) => this.#admit(user, path)));
    if (!this.host.isAble()) throw unavailable();
    if (exchange.isClosed) return;
    const stream = new Stream(exchange, share, endAt, this.host.problemOf, server);
    exchange.onClose(() => (this.#streams.delete(stream), stream.end()));
    this.#streams.add(stream);
    this.#timer ??= setInterval(() => this.poll(), this.#pollMillis).unref();
    for (const [index, each] of admitted.entries()) {
      if (each.status === 'fulfilled') stream.subscribe(each.value, user);
      else stream.refuse(paths[index] as string, each.reason);
    }
  }

  /** Resolves with a function that finds or begins the feed of a path. */
  async #admit(user: User, path: string): Promise<() => Feed> {
    const [name, given] = split(path);
    const exposure = this.host.exposures.get(name);
    if (!exposure?.rules.watch) throw new Problem('not-found', `${quoted(name)} cannot be read or watched`);
    const key = await exposure.admit(user, given);
    return () => {
      const feed = this.#feeds.get(path) ?? new Feed(exposure, path, key, () => this.#feeds.delete(path));
      this.#feeds.set(path, feed);
      return feed;
    };
  }

  get #pollMillis(): number {
    return Math.min(250, this.host.limits.streamMillis / 4);
  }

  /** A gateway that is cut off would show old states, so it sends its clients away. */
  poll(): void {
    const [now, isAble] = [performance.now(), this.host.isAble()];
    for (const stream of this.#streams) {
      if (!isAble) stream.end();
      stream.poll(now);
    }
    if (this.#streams.size === 0) this.#timer = void clearInterval(this.#timer);
  }

  /** Makes all clients ask again. */
  renew(): void {
    for (const stream of this.#streams) stream.renew();
  }
}
