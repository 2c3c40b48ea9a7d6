/** `topic`, and a topic as its users see it. */
import type { Ref } from 'nact';
import type { Observable } from 'rxjs';
import { type SendTarget, sendTo } from '../../groups/api/index.js';
import { checkCount, checkFunction, checkOptions, invalid } from '../../groups/errors/checks.js';
import { pack, unpack } from '../../storage/codec/packed.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import type { Tool, ToolOptions, WaitOptions } from '../base/types.js';
import { checkWait, none } from '../base/waiting.js';
import { Handle, toolNames } from '../link/handle.js';
import { nextStamp } from '../link/machine.js';
import type { ToolLink, ToolListener } from '../link/link.js';
import { onePerLink } from '../link/one-per-link.js';
import { isPattern, Patterns } from './patterns.js';
import { type Post, type SentPost, sentPost, type TopicBacklog, TopicState } from './state.js';

/**
 * Options of {@link topic}. The publisher's limits decide what is kept. All topics together keep 64 MiB at most.
 *
 * @example
 * ```ts
 * const latestOnly: TopicOptions = { keep: 1 };
 * await topic<number>(system, 'prices.tea', latestOnly).publish(3);
 * ```
 */
export interface TopicOptions extends ToolOptions {
  /** How many messages the topic keeps for later subscribers. Default 100. */
  readonly keep?: number | undefined;
  /** How many bytes of messages it keeps. Default 1 MiB. */
  readonly maxBytes?: number | undefined;
}

/**
 * Options of a subscription.
 *
 * @example
 * ```ts
 * const options: SubscribeOptions = { last: 10, onGap: () => console.log('some news are missing') };
 * topic<string>(system, 'news').subscribe(options).subscribe(console.log);
 * ```
 */
export interface SubscribeOptions {
  /** Begins with so many kept messages. Default 0. */
  readonly last?: number | undefined;
  /** Called ahead of the kept messages if this process may have missed others too. Default: a warning in the log. */
  readonly onGap?: (() => void) | undefined;
}

/**
 * A topic, or a pattern of topics. All subscribers get the messages of all topics in the same order.
 * In a replicated actor, `ctx.send(topic, message)` publishes once.
 *
 * @example
 * ```ts
 * const prices: Topic<number> = topic(system, 'prices.*');
 * prices.messages().subscribe(({ topic: name, message }) => console.log(name, message));
 * ```
 */
export interface Topic<Message> extends Tool, SendTarget<Message> {
  /**
   * Sends a message, and resolves when every replica has it. You need not await it: a failure also goes to the log, and
   * is never an unhandled rejection. Throws at once if the message cannot be encoded.
   */
  publish(message: Message, options?: WaitOptions): Promise<void>;
  /** The messages. Each subscriber gets copies of its own. Completes when this object is closed. */
  subscribe(options?: SubscribeOptions): Observable<Message>;
  /** Like `subscribe`, with the name of each message's topic. */
  messages(options?: SubscribeOptions): Observable<{ readonly topic: string; readonly message: Message }>;
}

const kind = { noun: 'topic', group: 'tools.topics', create: () => new TopicState() };
const optionNames = [...toolNames, 'keep', 'maxBytes'];

/**
 * Opens a topic. Dots part a name into words. To subscribe to many topics, write `*` for one word, or a last `>` for
 * one or more.
 *
 * @example
 * ```ts
 * const prices = topic<{ sku: string; price: number }>(system, 'prices');
 * prices.publish({ sku: 'tea', price: 3 });
 * prices.subscribe({ last: 10 }).subscribe(console.log); // the last ten first
 * ```
 */
export function topic<Message = unknown>(parent: Ref<never>, name: string, options: TopicOptions = {}): Topic<Message> {
  checkOptions('topic', options, optionNames);
  return new OpenTopic(parent, name, options);
}

class OpenTopic<Message> extends Handle<TopicState> implements Topic<Message> {
  readonly #keep: number;
  readonly #maxBytes: number;
  readonly #isPattern: boolean;

  constructor(parent: Ref<never>, name: string, options: TopicOptions) {
    const { keep = 100, maxBytes = 1024 * 1024 } = options;
    checkCount('keep', keep, 0);
    checkCount('maxBytes', maxBytes, 0);
    super(kind, parent, name, options);
    if (/(^|\.)>\./.test(name)) throw invalid('a pattern', "a name with '>' as its last word only", name);
    this.#keep = keep;
    this.#maxBytes = maxBytes;
    this.#isPattern = isPattern(name);
  }

  publish(message: Message, options: WaitOptions = none): Promise<void> {
    const { name, env } = this;
    if (this.#isPattern) throw invalid('the topic of publish', 'a name without wildcards', name);
    const data = pack(env.codec, message);
    const published = new Promise<void>((resolve, reject) => {
      checkWait('publish', options);
      this.send(['post', name, data, this.#keep, this.#maxBytes], options, { resolve, reject });
    });
    published.catch((error) =>
      env.warn('publish', `a message to ${this.title} has failed: ${summaryOf(error)}; await publish to handle that`),
    );
    return published;
  }

  [sendTo](message: Message): { group: string; message: SentPost } {
    const { name, env } = this;
    if (this.#isPattern) throw invalid('the topic of ctx.send', 'a name without wildcards', name);
    return { group: kind.group, message: sentPost(name, pack(env.codec, message), this.#keep, this.#maxBytes) };
  }

  subscribe(options: SubscribeOptions = {}): Observable<Message> {
    return this.#observe(options, (post) => unpack(this.env.codec, post[2]) as Message);
  }

  messages(options: SubscribeOptions = {}): Observable<{ topic: string; message: Message }> {
    return this.#observe(options, (post) => ({ topic: post[1], message: unpack(this.env.codec, post[2]) as Message }));
  }

  #observe<T>(options: SubscribeOptions, read: (post: Post) => T): Observable<T> {
    if (typeof options === 'function') throw invalid('a subscription', 'written as subscribe().subscribe(f)', options);
    if (/(^|[./])[+#]([./]|$)/.test(this.name))
      throw invalid('a pattern', "written as 'prices.*' or 'prices.>'", this.name);
    checkOptions('subscribe', options, ['last', 'onGap']);
    const warn = () =>
      this.env.warn('gap', `a subscriber of ${this.title} may have missed messages: give it onGap to catch up`);
    const { last = 0, onGap = warn } = options;
    checkCount('last', last, 0);
    checkFunction('onGap', onGap);
    return this.observe((subscriber) => {
      const fail = (why: unknown) => subscriber.error(why);
      const gap = () => {
        try {
          onGap();
        } catch (error) {
          fail(error);
        }
      };
      const next = (post: Post) => subscriber.next(read(post));
      const since = this.link.session === undefined ? nextStamp(0, this.env.now()) : Infinity;
      return subscriptionsOf(this.link).add({ pattern: this.name, last, since, after: undefined, next, gap, fail });
    });
  }
}

/** One subscriber. */
interface Subscription {
  readonly pattern: string;
  readonly last: number;
  /** Messages from this number on were published while this process was still joining. It is by the local clock. */
  readonly since: number;
  /** The subscriber has had its messages up to this number. Undefined until it has begun. */
  after: number | undefined;
  next(post: Post): void;
  gap(): void;
  fail(why: Error): void;
}

/** The subscriptions of one process. After an exclusion each goes on where it was, as far as the messages are kept. */
class Subscriptions implements ToolListener {
  readonly #byPattern = new Map<string, Set<Subscription>>();
  /** The subscriptions that have had their backlog in this session. */
  #live = new Patterns<Subscription>();

  constructor(private readonly link: ToolLink<TopicState>) {
    link.listeners.add(this);
  }

  /** The result ends the subscription. */
  add(subscription: Subscription): () => void {
    const { pattern } = subscription;
    const alike = this.#byPattern.getOrInsertComputed(pattern, () => new Set());
    alike.add(subscription);
    this.link.observers += 1;
    this.#begin(subscription);
    return () => {
      alike.delete(subscription);
      this.link.observers -= 1;
      this.#live.delete(pattern, subscription);
      if (alike.size > 0) return;
      this.#byPattern.delete(pattern);
      if (!this.link.machine) this.link.tell(['unsubscribe', pattern]);
    };
  }

  opened(): void {
    this.#live = new Patterns();
    for (const subscription of this.#all()) this.#begin(subscription);
  }

  notice(post: Post): void {
    this.#live.match(post[1], (subscription) => {
      if (post[0] <= (subscription.after ?? 0)) return;
      subscription.after = post[0];
      subscription.next(post);
    });
  }

  ended(why: Error): void {
    for (const subscription of this.#all()) subscription.fail(why);
  }

  #all(): Subscription[] {
    return [...this.#byPattern.values()].flatMap((alike) => [...alike]);
  }

  #begin(subscription: Subscription): void {
    const { link } = this;
    const { pattern, last, since, after } = subscription;
    const start = after === undefined ? { last, since: since + nextStamp(-1, link.clockOffset) } : { after };
    const take = ({ posts, number, hasGap }: TopicBacklog) => {
      if (!this.#byPattern.get(pattern)?.has(subscription)) return;
      subscription.after = number;
      this.#live.add(pattern, subscription);
      if (hasGap) subscription.gap();
      for (const post of posts) subscription.next(post);
    };
    if (link.machine) take(link.machine.backlog(pattern, start));
    else link.tell(['subscribe', pattern, start, link.env.messageBytesMax / 4], take);
  }
}

/** The subscriptions of a process. */
const subscriptionsOf = onePerLink((link: ToolLink<TopicState>) => new Subscriptions(link));
