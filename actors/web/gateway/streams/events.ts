/**
 * A subscription to an object's events. Each has its cursor as its id, with which the client resumes at any gateway.
 *
 * Invariant: a client never gets a cursor beyond an event that it may see, unless it has got that event or a gap.
 */
import { ShardLost } from '../../../groups/api/index.js';
import { type Emitted, listen, type Listening } from '../../../objects/index.js';
import { inEmptyContext } from '../../../groups/host/runtime/async-context.js';
import { unavailable } from '../problem.js';
import type { Target } from './paths.js';
import type { Part, Stream } from './stream.js';
import { isOfClosedShard } from '../../../groups/errors/closed-shards.js';

/** While so many bytes wait for a client, its events wait at their shard. */
const backlogBytes = 1024 * 1024;

/** Only a cache: the frame that was last made of an event. Mostly the next subscription needs the same. */
const lastFrames = new WeakMap<object, { path: string; json: string; bytes: Uint8Array }>();

/** One path of one stream. */
export class EventSubscription implements Part {
  #listener: Listening | undefined;
  /** The last that the client has got. */
  #cursor: string | undefined;
  #hasStarted = false;

  /** `after` is the last id that the client has had. Any but one of this object gives a gap. */
  constructor(
    private readonly stream: Stream,
    private readonly target: Target,
    after: string | undefined,
  ) {
    this.#cursor = after || undefined;
    this.catchUp();
  }

  catchUp(): void {
    const { exposure, key } = this.target;
    this.#listener ??= inEmptyContext(() =>
      listen(exposure.objectAt(key), {
        after: this.#cursor,
        start: (cursor) => this.#start(cursor),
        next: (item, cursor) => this.#take(item, cursor),
        end: (error) => this.#end(error),
      }),
    );
  }

  /** Keeps the client's cursor up with the shard, which soon forgets its events. */
  mark(): void {
    if (!this.#listener && this.stream.backlog === 0) this.catchUp();
    const cursor = this.#listener?.cursor;
    if (cursor === undefined || cursor === this.#cursor || !this.#hasStarted) return;
    this.#cursor = cursor;
    this.stream.write(this.#frameOf('cursor', cursor, 'null'));
  }

  stop(): void {
    this.#listener?.stop();
    this.#listener = undefined;
  }

  #start(cursor: string): void {
    if (this.#hasStarted) return;
    this.#hasStarted = true;
    this.#cursor = cursor;
    this.stream.write(this.#frameOf('emitted', cursor, '{"kind":"start"}'));
  }

  #take(item: Emitted<unknown>, cursor: string): void {
    const { stream } = this;
    const { path } = this.target;
    let json: string | undefined = '';
    try {
      if (item.kind === 'event') json = stream.context.runInAsyncScope(() => this.#shown(item.event));
    } catch (error) {
      return stream.fail(path, error, this);
    }
    if (json === undefined) return;
    let frame = lastFrames.get(item);
    if (!json || frame?.json !== json || frame.path !== path) {
      const value = json ? `{"kind":"event","event":${json}}` : '{"kind":"gap"}';
      frame = { path, json, bytes: Buffer.from(this.#frameOf('emitted', cursor, value)) };
      lastFrames.set(item, frame);
    }
    this.#cursor = cursor;
    stream.write(frame.bytes);
    if (stream.backlog > backlogBytes) this.stop();
  }

  /** What the user may see of an event, as JSON. The rule may be a filter, or pick fields, or both. */
  #shown(event: unknown): string | undefined {
    const { exposure, key } = this.target;
    freeze(event);
    const shown = exposure.rules.events?.(event, this.stream.terms.user, key) ?? false;
    return shown === false ? undefined : this.target.jsonOf(shown === true ? event : shown);
  }

  /** A lost or closed shard may come back, so the next mark tries again. */
  #end(error: unknown): void {
    if (error instanceof ShardLost || isOfClosedShard(error)) this.stop();
    else this.stream.fail(this.target.path, error ?? unavailable(), this);
  }

  #frameOf(event: string, cursor: string, value: string): string {
    const data = `{"watch":${JSON.stringify(this.target.path)},"value":${value}}`;
    return `event: ${event}\nid: ${cursor}\ndata: ${data}\n\n`;
  }
}

/**
 * All users' rules get the same event, so what one wrote into it would reach the next. Unlike the `freeze` of packing.ts,
 * this goes on behind a part that cannot be frozen.
 */
function freeze(value: unknown): void {
  if (Object.isFrozen(value) || !(Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype)) return;
  for (const part of Object.values(Object.freeze(value as object))) freeze(part);
}
