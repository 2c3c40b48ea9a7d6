/**
 * One client's subscriptions, as server-sent events. A stream lasts only a while. Its client then asks again, so that the
 * program's own middleware and `authenticate` judge its rights anew.
 */
import type { User } from '../../../objects/index.js';
import { Scope } from '../../../groups/host/runtime/async-context.js';
import type { Share } from '../budget.js';
import { Problem } from '../problem.js';
import type { Sink } from '../sink.js';
import { Lease } from './lease.js';

/** While so many bytes wait for a client, it skips states. */
const backlogBytes = 256 * 1024;
/** A client has so many milliseconds to read the end of its stream. */
const closingMillis = 5000;

const heartbeat = Buffer.from(':\n\n');

/** Something that writes to a stream, such as a subscription. */
export interface Part {
  /** The client has read all that had waited for it. */
  catchUp?(): void;
  /** Called once for each heartbeat, and before the end. */
  mark?(): void;
  stop(): void;
}

/** What the request and the gateway say about a stream. The times are milliseconds of `performance.now`. */
export interface StreamSettings {
  readonly user: User;
  readonly share: Share;
  /** The header `Last-Event-ID`: what the client has already. */
  readonly known: string | undefined;
  /** False for a plain stream, whose request lacks `v=2`. It has no deltas. */
  readonly isV2: boolean;
  readonly endAt: number;
  /** The longest silence. A comment ends it, so that proxies and the client know that the stream lives. */
  readonly beatMillis: number;
  readonly problemOf: (error: unknown) => Problem;
}

/** An open stream. */
export class Stream {
  readonly context = new Scope('nact-groups');
  isOver = false;
  /** True if it has ended as planned, so that its client will be back. */
  isRenewed = false;
  /** The bytes that wait for the client. */
  backlog = 0;
  /** It has one if its connection brings a presence. */
  lease: Lease | undefined;
  #parts: Part[] = [];
  #writtenAt = performance.now();
  #markedAt = this.#writtenAt;
  #hasWritten = false;

  constructor(
    private readonly sink: Sink,
    readonly terms: StreamSettings,
  ) {
    sink.onDrain = () => this.#catchUp();
  }

  get isBlocked(): boolean {
    return this.backlog > backlogBytes;
  }

  /** Keeps a part until the stream ends. */
  add(part: Part): void {
    if (this.isOver) part.stop();
    // push would leave room for sixteen more
    else this.#parts = this.#parts.concat(part);
  }

  /** Ends a subscription, and tells the client why. If another gateway may do better, the whole stream ends. */
  fail(path: string, error: unknown, part?: Part): void {
    if (Problem.is(error) && error.code === 'unavailable') return this.end();
    if (part) this.#parts = this.#parts.filter((each) => each !== part);
    part?.stop();
    const problem = this.context.runInAsyncScope(this.terms.problemOf, undefined, error);
    this.tell('problem', { watch: path, ...problem.toJSON() });
  }

  tell(event: string, data: object): void {
    this.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`);
  }

  /** Cuts a client off whose backlog does not fit into the budget. */
  write(data: string | Uint8Array): void {
    this.#hasWritten = true;
    if (this.isOver || this.sink.write(data)) return;
    try {
      this.#hold(Math.max(1, this.sink.bufferedBytes));
    } catch {
      this.#stop();
      this.sink.destroy();
    }
  }

  /** Call it every `step` milliseconds, until the sink has closed. */
  poll(now: number, step: number): void {
    const { endAt, beatMillis } = this.terms;
    if (this.isOver) return void (now > this.#writtenAt + closingMillis && this.sink.destroy());
    if (now >= endAt || this.lease?.isOver(now)) return this.renew();
    if (this.isBlocked) return;
    if (this.lease?.takePing(now)) this.tell('ping', {});
    if (now >= this.#markedAt + beatMillis) {
      this.#markedAt = now;
      this.#mark();
    }
    // a look at the clock for each write would cost more
    if (this.#hasWritten) this.#writtenAt = now - step;
    if (now + step / 2 >= this.#writtenAt + beatMillis) {
      this.write(heartbeat);
      this.#writtenAt = now;
    }
    this.#hasWritten = false;
  }

  /** A request has opened or ended a ride on this stream, so the browser still has a network. */
  hear(isPresent: boolean): void {
    const now = performance.now();
    if (isPresent) this.lease ??= new Lease(now);
    this.lease?.extend(now);
  }

  /** Makes the client ask again at once. */
  renew(): void {
    this.isRenewed = true;
    this.end('event: renew\ndata: {}\n\n');
  }

  /** Ends the subscriptions and the response. It waits only a moment for a client that does not read. */
  end(last = ''): void {
    const isStuck = this.isBlocked;
    if (!isStuck) this.#mark();
    if (this.isOver) return;
    this.#stop();
    if (isStuck) return this.sink.destroy();
    if (last) this.sink.write(last);
    this.sink.end();
  }

  #stop(): void {
    const { share } = this.terms;
    this.isOver = true;
    this.#writtenAt = performance.now();
    for (const each of this.#parts.splice(0)) each.stop();
    // the client's next stream needs them at once
    share.take('subscriptions', -share.subscriptions);
  }

  #mark(): void {
    for (const each of this.#parts) each.mark?.();
  }

  #hold(bytes: number): void {
    this.terms.share.take('bytes', bytes - this.backlog);
    this.backlog = bytes;
  }

  #catchUp(): void {
    if (this.isOver) return;
    this.#hold(0);
    for (const each of this.#parts) each.catchUp?.();
  }
}
