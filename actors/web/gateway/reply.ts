/**
 * The answer to a call or a read. For a client that asks with `v=2`, it becomes a stream once there is progress or the
 * outcome is late. The stream's heartbeats let the client tell a slow method from a frozen gateway.
 */
import type { Environment } from '../../groups/api/index.js';
import type { Limits } from './budget.js';
import type { Outcome, Visit } from './exchange.js';
import { valuesIn } from './input.js';
import { Problem, unavailable } from './problem.js';
import type { Sink } from './sink.js';

/** An answer begins within so many milliseconds, or within `heartbeatMillis` if that is less. */
const silenceMillis = 750;
/** While so many bytes wait for a reader, it misses progress. A retry gets all that it has missed in one burst. */
const backlogBytes = 4 * 1024 * 1024;
/** What a request counts for itself covers an answer of so many bytes. */
const smallBytes = 12 * 1024;

/** What a reply needs of its gateway. */
export interface ReplyServices {
  readonly env: Pick<Environment, 'after' | 'isCutOff' | 'isOnlyDelayed'>;
  readonly limits: Limits;
}

/** One answer. Only `end` may throw. */
export class Reply {
  readonly mayStream: boolean;
  #sink: Sink | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isOver = false;
  #heldBytes = 0;
  /** The cursors of a restart that the reader has missed, and of the last item that it has missed since. */
  #missedRestart: string | undefined;
  #missed: string | undefined;

  constructor(
    private readonly visit: Pick<Visit, 'exchange' | 'share'>,
    private readonly services: ReplyServices,
    private readonly isCall: boolean,
  ) {
    this.mayStream = valuesIn(visit.exchange.query, 'v')[0] === '2';
  }

  /** Call it when the request has been read. */
  expect(): void {
    if (!this.mayStream) return;
    this.#timer ??= setTimeout(
      () => this.#open(),
      Math.min(silenceMillis, this.services.limits.heartbeatMillis),
    ).unref();
  }

  /** Sends a value in JSON, or notes that the reader has missed it. */
  value(json: string, cursor: string): void {
    if (!this.#open()) return;
    if (!this.#offer(progressEvent(`{"kind":"value","value":${json}}`, cursor))) this.#missed = cursor;
  }

  /** Tells the reader that a second run starts over, or that it has missed something. */
  mark(kind: 'restart' | 'gap', cursor: string): void {
    if (!this.#open()) return;
    if (kind === 'restart') this.#missedRestart = cursor;
    this.#missed = kind === 'gap' ? cursor : undefined;
    this.#offer('');
  }

  /** Sends the outcome. A large one counts until its client has read it, and gives way to a problem if it does not fit. */
  end(outcome: Outcome): void {
    const { exchange, share } = this.visit;
    const sink = this.#sink;
    if (this.#isOver) return;
    this.#stop();
    const bytes = typeof outcome === 'string' ? Buffer.byteLength(outcome) : 0;
    const isLarge = bytes > smallBytes;
    const told = isLarge && !share.tryTake('bytes', bytes) ? this.#noRoomFor(bytes) : outcome;
    if (sink) {
      sink.write(this.#marks + lastEvent(told));
      sink.end();
    } else exchange.answer(told);
    if (isLarge || sink)
      exchange.onClose(this.services.env.after(this.services.limits.streamMillis, () => exchange.destroy()));
  }

  #noRoomFor(bytes: number): Problem {
    const more = { mayHaveTakenEffect: this.isCall };
    return bytes > this.visit.share.bytesLeftAtBest + this.#heldBytes
      ? new Problem('too-large', `an answer of ${bytes} bytes needs a higher limits.bytesMax`, more)
      : new Problem('too-many', `there is no room for an answer of ${bytes} bytes now: try again later`, more);
  }

  /** Begins the stream, unless it has begun. False if nothing more can be sent. */
  #open(): boolean {
    if (this.#sink || this.#isOver) return !this.#isOver;
    const { exchange } = this.visit;
    const beat = this.services.limits.heartbeatMillis;
    try {
      this.#sink = exchange.stream({ keepsConnection: true });
    } catch {
      // a middleware has answered meanwhile
      this.#stop();
      return false;
    }
    this.#sink.onClose = () => this.#stop();
    this.#sink.onDrain = () => this.#offer('');
    this.#sink.write(`event: hello\ndata: {"beat":${beat}}\n\n`);
    clearTimeout(this.#timer);
    this.#timer = setInterval(() => this.#beat(), beat).unref();
    return true;
  }

  /** The heartbeats of a gateway that is cut off would keep its client from one that can serve it. */
  #beat(): void {
    const { env } = this.services;
    if (env.isCutOff() && !env.isOnlyDelayed()) this.end(unavailable(this.isCall));
    else this.#offer(':\n\n');
  }

  get #marks(): string {
    const restart = this.#missedRestart === undefined ? '' : progressEvent('{"kind":"restart"}', this.#missedRestart);
    return this.#missed === undefined ? restart : restart + progressEvent('{"kind":"gap"}', this.#missed);
  }

  /** Writes an event after the marks that are due. False if there is no room for it. */
  #offer(event: string): boolean {
    const sink = this.#sink;
    if (!sink || this.#isOver || sink.bufferedBytes > backlogBytes) return false;
    const bytes = Buffer.from(this.#marks + event);
    const held = Math.max(0, sink.bufferedBytes + bytes.length - smallBytes);
    if (!this.visit.share.tryTake('bytes', held - this.#heldBytes)) return false;
    this.#heldBytes = held;
    this.#missedRestart = undefined;
    this.#missed = undefined;
    if (bytes.length > 0) sink.write(bytes);
    return true;
  }

  #stop(): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
  }
}

function progressEvent(json: string, cursor: string): string {
  return `event: progress\nid: ${cursor}\ndata: ${json}\n\n`;
}

function lastEvent(outcome: Outcome): string {
  if (typeof outcome === 'object') return `event: problem\ndata: ${JSON.stringify(outcome)}\n\n`;
  return `event: result\ndata: ${outcome === undefined ? '{}' : `{"value":${outcome}}`}\n\n`;
}
