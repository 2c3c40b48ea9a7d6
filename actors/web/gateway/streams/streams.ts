/** Serves the requests to `watch`, and those that set a presence. */
import { randomUUID } from 'node:crypto';
import { inEmptyContext } from '../../../groups/host/runtime/async-context.js';
import { type Budget, Share } from '../budget.js';
import type { Exchange, Visit } from '../exchange.js';
import { keyLengthMax } from '../exposing.js';
import { addressedIn, pathsIn, valuesIn } from '../input.js';
import { peersOf } from '../peers/peers.js';
import { Problem, quoted, unavailable } from '../problem.js';
import type { Sink } from '../sink.js';
import type { StreamsServices } from './services.js';
import { Lease } from './lease.js';
import { type Path, pathIn, targetOf } from './paths.js';
import { entryOf, idOfPage, topicOf, valueBytesMax } from './presence.js';
import type { Admission } from './rights.js';
import { Stream } from './stream.js';
import { Subscriber, subscriptionBytes } from './subscriber.js';

/** The heartbeat of a plain stream, in milliseconds. It is fixed, since the `hello` of such a stream does not tell it. */
const plainBeatMillis = 5000;
/** A character of a key takes up to three bytes, and so does a percent-encoded byte of an entry. */
const pathBytesMax = 3 * (keyLengthMax + valueBytesMax) + 256;

/** The streams of one gateway. */
export class Streams {
  readonly #subscriber: Subscriber;
  readonly #streams = new Set<Stream>();
  /** The last stream of each page that has named itself. */
  readonly #pages = new Map<string, Stream>();
  #timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly services: StreamsServices,
    private readonly budget: Budget,
  ) {
    this.#subscriber = new Subscriber(services, new Share(budget, this));
  }

  /** Rejects with a {@link Problem} if no stream begins. */
  async serve(visit: Visit, admission: Admission): Promise<void> {
    const { exchange, user } = visit;
    const { limits, problemOf } = this.services;
    // a link must not send its user's stream elsewhere
    const via = exchange.method === 'POST' ? wordIn(exchange, 'via') : undefined;
    const ended = via && wordIn(exchange, 'end');
    if (ended) return exchange.answer(void peersOf(this.services.env).rides.end(via, ended));
    const isV2 = valuesIn(exchange.query, 'v').includes('2');
    const self = idOfPage(user, (isV2 && wordIn(exchange, 'page')) || randomUUID());
    const since = performance.now();
    const paths = await this.#pathsOf(visit, isV2);
    const isPresent = paths.some(({ rule }) => rule === 'presence');
    // streams that have begun together end apart
    const endAt = since + Math.max(0, limits.streamMillis * (1 - Math.random() / 4) - this.#pollMillis);
    if (exchange.isClosed) return;
    // its close may still be on its way
    this.#pages.get(self)?.end();
    // a ride outlasts its request, and is a connection of its own
    const share = via && visit.tag === 'public' ? new Share(this.budget, {}) : visit.share.fork();
    let sink: Sink;
    try {
      if (!isV2) share.take('subscriptions', paths.length);
      share.take('bytes', paths.length * subscriptionBytes + (via ? visit.share.bytes : 0));
      if (!this.services.isAble()) throw unavailable();
      sink = via ? await this.#ride(exchange, via, isPresent) : exchange.stream();
    } catch (error) {
      share.release();
      throw error;
    }
    const known = exchange.header('last-event-id');
    const beatMillis = isV2 ? limits.heartbeatMillis : plainBeatMillis;
    const stream = new Stream(sink, { user, share, known, isV2, endAt, beatMillis, problemOf });
    // a ride ends with its carrier, which has the lease
    if (isPresent && !via) stream.lease = new Lease(since);
    this.#greet(stream, self, !via && valuesIn(exchange.query, 'carry').length > 0);
    if (admission.isOutdated(user)) stream.renew();
    const begun = Promise.all(paths.map((path) => this.#subscriber.subscribe(stream, path, self)));
    this.#keep(stream, sink, self, begun);
  }

  /** Changes a page's entry. The body has the page and the entry, as the request for its stream has them. */
  async setPresence(visit: Visit, name: string): Promise<void> {
    const { exchange, user } = visit;
    const { env, limits, lookUps } = this.services;
    const { key, args } = await addressedIn(visit, limits);
    const [page, argument] = await args();
    if (typeof page !== 'string' || typeof argument !== 'string')
      throw new Problem('bad-request', 'give the page and its entry, such as ["tab-7", "2.[true]"]');
    const target = targetOf(this.services, {
      path: `${name}:presence/${key ?? ''}`,
      name,
      rule: 'presence',
      argument,
      key,
    });
    await lookUps.time(exchange, target.exposure.admit(user, key));
    const entry = await lookUps.time(exchange, entryOf(target, user, idOfPage(user, page), limits.depthMax));
    peersOf(env).board.update(topicOf(target), entry);
    exchange.answer(undefined);
  }

  /** A gateway that is cut off would show old states, so it sends its clients away. */
  poll(): void {
    const [now, isAble] = [performance.now(), this.services.isAble()];
    for (const stream of this.#streams) {
      if (!isAble) stream.end();
      stream.poll(now, this.#pollMillis);
    }
    if (this.#streams.size === 0) this.#timer = void clearInterval(this.#timer);
  }

  /** Makes the clients of one user ask again, or all. */
  renew(userId?: string): void {
    for (const stream of this.#streams) if (userId === undefined || stream.terms.user.id === userId) stream.renew();
  }

  get #pollMillis(): number {
    const { streamMillis, heartbeatMillis } = this.services.limits;
    return Math.min(1000, streamMillis, heartbeatMillis) / 4;
  }

  async #pathsOf({ exchange, share }: Visit, isV2: boolean): Promise<Path[]> {
    const { limits } = this.services;
    const { subscriptionsMax, bodyBytesMax } = limits;
    const isGet = exchange.method === 'GET';
    const bytesMax = bodyBytesMax + (isV2 ? subscriptionsMax * pathBytesMax : 0);
    const given = isGet ? valuesIn(exchange.query, 'watch') : await pathsIn(exchange, limits, share, bytesMax);
    if (given.length === 0) throw new Problem('bad-request', 'name what to watch, such as ?watch=auctions/vase');
    const paths = [...new Map(given.map(pathIn).map((each) => [each.path, each])).values()];
    if (paths.length > subscriptionsMax)
      throw new Problem('too-many', `a client may have ${subscriptionsMax} subscriptions`, { subscriptionsMax });
    // an EventSource cannot change its URL
    const last = isGet && exchange.header('last-event-id');
    return paths.map((each) => (last && each.rule === 'events' ? { ...each, argument: last } : each));
  }

  async #ride(exchange: Exchange, via: string, isPresent: boolean): Promise<Sink> {
    const ride = wordIn(exchange, 'ride');
    if (!ride) throw new Problem('bad-request', 'via needs ride or end');
    const sink = await peersOf(this.services.env).rides.open(via, ride, isPresent);
    if (!sink) throw unavailable();
    exchange.answer(undefined);
    return sink;
  }

  #greet(stream: Stream, self: string, carries: boolean): void {
    const { isV2, beatMillis } = stream.terms;
    const { rides } = peersOf(this.services.env);
    const offer = carries && rides.isReachable ? rides.offer(stream) : undefined;
    if (offer) stream.add({ catchUp: () => offer.drained(), stop: () => offer.close(stream.isRenewed) });
    const hello = { server: this.services.name, ...(isV2 && { beat: beatMillis, self, address: offer?.address }) };
    stream.write(`retry: 500\nevent: hello\ndata: ${JSON.stringify(hello)}\n\n`);
  }

  /** Polls a stream until its sink closes. Rules that have not answered by then still count. */
  #keep(stream: Stream, sink: Sink, self: string, begun: Promise<unknown>): void {
    this.#streams.add(stream);
    if (stream.terms.isV2) this.#pages.set(self, stream);
    this.#timer ??= inEmptyContext(() => setInterval(this.poll.bind(this), this.#pollMillis).unref());
    sink.onClose = () => {
      this.#streams.delete(stream);
      if (this.#pages.get(self) === stream) this.#pages.delete(self);
      stream.isRenewed ||= sink.isRenewed === true;
      stream.end();
      void begun.then(() => stream.terms.share.release());
    };
  }
}

/**
 * Answers a request for a stream with a problem. An `EventSource` gives up for good at any status but 200. So if the
 * problem may pass, it gets a stream that ends at once.
 */
export function refuseStream(exchange: Exchange, problem: Problem): void {
  const isEventSource = exchange.method === 'GET' && exchange.header('accept') === 'text/event-stream';
  if (!isEventSource || (problem.status < 500 && problem.status !== 429)) return exchange.answer(problem);
  const sink = exchange.stream();
  sink.write(`retry: 1000\nevent: delayed\ndata: ${JSON.stringify(problem)}\n\n`);
  sink.end();
}

/** A parameter of the query that names a page, a carrier or a ride. */
export function wordIn({ query }: Pick<Exchange, 'query'>, name: string): string | undefined {
  const [word] = valuesIn(query, name);
  const most = name === 'via' ? 100 : 64;
  if (word === undefined || (/^[\w.-]+$/.test(word) && word.length <= most)) return word;
  throw new Problem('bad-request', `${name} has up to ${most} letters and digits, unlike ${quoted(word)}`);
}
