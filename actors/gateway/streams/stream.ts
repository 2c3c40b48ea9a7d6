/**
 * One client's subscriptions, as server-sent events. A stream lasts only a while. Its client then asks again, so that the
 * program's own middleware and `authenticate` judge its rights anew.
 */
import type { User } from '../../objects/index.js';
import { Scope } from '../../common/async-context.js';
import type { Share } from '../budget.js';
import type { Feed, Frame, Watcher } from './feeds.js';
import type { Exchange } from '../exchange.js';
import type { Sink } from '../sink.js';
import { Problem } from '../problem.js';

/** While so many bytes wait for a client, it skips states. */
const backlogBytes = 256 * 1024;
/** A quiet stream gets a comment after so many milliseconds, so that proxies and its client know that it lives. */
const heartbeatMillis = 5000;

/** One path of a stream. */
class Subscription implements Watcher {
  /** The id of the last frame that its client has. */
  #id: string | undefined;
  isBehind = false;

  constructor(
    private readonly stream: Stream,
    readonly feed: Feed,
    readonly user: User,
  ) {}

  get context(): Scope {
    return this.stream.context;
  }

  wants(): boolean {
    return !(this.isBehind ||= this.stream.isBlocked);
  }

  show({ id, bytes }: Frame): void {
    if (!this.wants()) return;
    const isKnown = this.#id === undefined ? this.stream.known?.includes(id) : id === this.#id;
    this.#id = id;
    if (!isKnown) this.stream.write(bytes);
  }

  fail(error: unknown): void {
    if (Problem.is(error) && error.code === 'unavailable') return this.stream.end();
    this.feed.leave(this);
    this.context.runInAsyncScope(() => this.stream.refuse(this.feed.path, error));
  }
}

/** An open stream. */
export class Stream {
  /** The ids in `Last-Event-ID`: the views that the client has already. */
  readonly known: string | undefined;
  readonly context = new Scope('nact-groups');
  readonly #sink: Sink;
  readonly #subscriptions: Subscription[] = [];
  #beatAt = performance.now() + heartbeatMillis;
  #buffered = 0;
  #isOver = false;

  constructor(
    exchange: Exchange,
    private readonly share: Share,
    private readonly endAt: number,
    private readonly problemOf: (error: unknown) => Problem,
    server: string | undefined,
  ) {
    this.known = exchange.header('last-event-id');
    this.#sink = exchange.stream();
    this.#sink.onDrain = () => this.#catchUp();
    this.write(`retry: 500\nevent: hello\ndata: ${JSON.stringify({ server })}\n\n`);
  }

  get isBlocked(): boolean {
    return this.#buffered > backlogBytes;
  }

  subscribe(feedOf: () => Feed, user: User): void {
    if (this.#isOver) return;
    const subscription = new Subscription(this, feedOf(), user);
    this.#subscriptions.push(subscription);
    subscription.feed.join(subscription);
  }

  /** Tells the client that one of its subscriptions has ended. */
  refuse(path: string, error: unknown): void {
    this.write(`event: problem\ndata: ${JSON.stringify({ watch: path, ...this.problemOf(error).toJSON() })}\n\n`);
  }

  /** Cuts a client off whose backlog does not fit into the budget. */
  write(data: string | Uint8Array): void {
    if (this.#isOver || this.#sink.write(data)) return;
    try {
      this.#hold(Math.max(1, this.#sink.bufferedBytes));
    } catch {
      this.end();
    }
  }

  /** Call it several times a second, until the response has closed. */
  poll(now: number): void {
    if (this.#isOver) return void (now > this.#beatAt && this.#sink.destroy());
    if (now >= this.endAt) return this.renew();
    if (now < this.#beatAt || this.isBlocked) return;
    this.#beatAt = now + heartbeatMillis;
    this.write(':\n\n');
  }

  /** Makes the client ask again at once. */
  renew(): void {
    this.end('event: renew\ndata: {}\n\n');
  }

  /** Ends the subscriptions and the response. It waits only a moment for a client that does not read. */
  end(last = ''): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#beatAt = performance.now() + heartbeatMillis;
    for (const each of this.#subscriptions) each.feed.leave(each);
    if (this.#buffered > 0 || this.#sink.bufferedBytes > backlogBytes) return this.#sink.destroy();
    if (last) this.#sink.write(last);
    this.#sink.end();
  }

  #hold(bytes: number): void {
    this.share.take('bytes', bytes - this.#buffered);
    this.#buffered = bytes;
  }

  #catchUp(): void {
    if (this.#isOver) return;
    this.#hold(0);
    for (const each of this.#subscriptions.filter(({ isBehind }) => isBehind)) {
      each.isBehind = false;
      each.feed.join(each);
    }
  }
}
