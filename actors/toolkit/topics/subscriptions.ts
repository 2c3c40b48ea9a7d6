/** The subscriptions of one process. After an exclusion each goes on where it was, as far as the messages are kept. */
import type { ToolLink } from '../link/link.js';
import type { ToolListener } from '../link/listener.js';
import { nextStamp } from '../link/machine.js';
import { onePerLink } from '../link/registry.js';
import { Patterns } from './patterns.js';
import type { TopicBacklog, Post, TopicState } from './state.js';

/** One subscriber. */
export interface Subscription {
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
    const alike = this.#byPattern.get(pattern) ?? new Set();
    this.#byPattern.set(pattern, alike.add(subscription));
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
export const subscriptionsOf = onePerLink((link: ToolLink<TopicState>) => new Subscriptions(link));
