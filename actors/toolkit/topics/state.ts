/** The replicated state of all topics: their last messages, and the patterns that processes without a replica want. */
import type { SummaryTable } from '../../groups/api/index.js';
import { Heap, place } from '../../../lib/heap.js';
import { type Packed, sizeOf } from '../../storage/codec/packed.js';
import { type Machine, nextStamp, rowsOf, type Saved, type MachineContext } from '../link/machine.js';
import { isPattern, Patterns } from './patterns.js';

/** A published message. Numbers grow across all topics. */
export type Post = readonly [number: number, topic: string, data: Packed];

/** Where a subscription begins: `last` kept messages before the number `since`, or after the number `after`. */
export type SubscriptionStart = { readonly last: number; readonly since: number } | { readonly after: number };

/** Kept messages for a subscription that begins or resumes. */
export interface TopicBacklog {
  readonly posts: readonly Post[];
  /** The number of the latest message of any topic. */
  readonly number: number;
  /** True if messages after the start may be missing. */
  readonly hasGap: boolean;
}

type TopicOp =
  | readonly ['post', topic: string, data: Packed, keep: number, maxBytes: number]
  | readonly ['subscribe', pattern: string, start: SubscriptionStart, sizeMax: number]
  | readonly ['unsubscribe', pattern: string];

/**
 * A message of `ctx.send`. All processes of its source must give the same limits. These always take the same number of
 * bytes, so that a deploy which changes them does not make the source's replicas count different sizes.
 */
export type SentPost = readonly ['sent', topic: string, data: Packed, limits: Uint8Array];

/** Builds such a message. */
export function sentPost(topic: string, data: Packed, keep: number, maxBytes: number): SentPost {
  const limits = new DataView(new ArrayBuffer(16));
  limits.setFloat64(0, keep);
  limits.setFloat64(8, maxBytes);
  return ['sent', topic, data, new Uint8Array(limits.buffer)];
}

interface TopicHistory {
  readonly topic: string;
  /** The kept messages begin at `first`. */
  posts: (Post | null)[];
  first: number;
  bytes: number;
  /** The number of the latest message that is not kept any more. */
  dropped: number;
  /** The number of a recent message, which gives the topic its place in the heap. */
  used: number;
  [place]: number;
}

/** Beyond this, the topics that were silent longest lose their messages. */
const totalBytesMax = 64 * 1024 * 1024;
/** What a message and a topic count towards that besides their content. */
const postBytes = 100;
const topicBytes = 300;

/** The state machine of the topics. */
export class TopicState implements Machine<TopicOp, Post> {
  readonly topics = new Map<string, TopicHistory>();
  /** The patterns of each client. */
  readonly wanted = new Map<string, Set<string>>();
  number = 0;
  /** Topics without a history may have had messages up to this number. */
  forgotten = 0;
  bytes = 0;
  readonly #clients = new Patterns<string>();
  readonly #byUse = new Heap<TopicHistory>(place, (one, other) => one.used < other.used);

  get isWritten(): boolean {
    return this.bytes > 0;
  }

  get isTransient(): boolean {
    return true;
  }

  apply(op: TopicOp, session: string, turn: MachineContext<Post>): TopicBacklog | undefined {
    if (op[0] === 'unsubscribe') return void this.#unsubscribe(session, op[1]);
    if (op[0] === 'subscribe') {
      this.#subscribe(session, op[1]);
      return this.backlog(op[1], op[2], op[3]);
    }
    this.number = nextStamp(this.number, turn.time);
    const post: Post = [this.number, op[1], op[2]];
    this.#keep(post, op[3], op[4]);
    turn.emit?.(post);
    if (this.wanted.size > 0) this.#forward(post, turn);
    return undefined;
  }

  takeSent([, topic, data, { buffer, byteOffset }]: SentPost, turn: MachineContext<Post>): void {
    const limits = new DataView(buffer, byteOffset);
    this.apply(['post', topic, data, limits.getFloat64(0), limits.getFloat64(8)], '', turn);
  }

  /** A new state knows nothing of the messages before its first view. */
  advance({ time }: MachineContext<Post>): void {
    if (this.number === 0) this.number = this.forgotten = nextStamp(0, time);
  }

  /** The kept messages from a start on; the latest ones if they exceed `sizeMax`. */
  backlog(pattern: string, start: SubscriptionStart, sizeMax = Infinity): TopicBacklog {
    const { last = Infinity, since = Infinity, after = 0 } = start as { last?: number; since?: number; after?: number };
    const histories = last === 0 && since > this.number ? [] : this.#matching(pattern);
    const kept = histories
      .flatMap(({ posts }) =>
        posts.slice(since > this.number ? -last : 0).filter((post): post is Post => post !== null && post[0] > after),
      )
      .sort((one, other) => one[0] - other[0]);
    const all = kept.slice(Math.max(0, kept.findLastIndex(([number]) => number < since) + 1 - last));
    let size = 0;
    const cut = all.findLastIndex(([, topic, data]) => (size += topic.length + sizeOf(data) + 8) > sizeMax);
    const mayBeForgotten = this.forgotten > after && !this.topics.has(pattern);
    const isLacking = mayBeForgotten || after > this.number || histories.some(({ dropped }) => dropped > after);
    return { posts: all.slice(cut + 1), number: this.number, hasGap: cut >= 0 || ('after' in start && isLacking) };
  }

  drop(sessions: ReadonlySet<string>): void {
    for (const session of sessions) this.wanted.get(session)?.forEach((pattern) => this.#unsubscribe(session, pattern));
  }

  save(): Saved {
    const { number, forgotten, bytes, wanted } = this;
    const rows = [...this.topics.values()].map(({ [place]: _, ...rest }) => ({ ...rest, posts: [...rest.posts] }));
    return { head: { number, forgotten, bytes, wanted: structuredClone(wanted) }, rows };
  }

  loadHead({ wanted, ...numbers }: Pick<TopicState, 'number' | 'forgotten' | 'bytes' | 'wanted'>): void {
    Object.assign(this, numbers);
    for (const [session, patterns] of wanted) for (const pattern of patterns) this.#subscribe(session, pattern);
  }

  loadRow({ topic, posts, first, bytes, dropped, used }: Omit<TopicHistory, typeof place>): TopicHistory {
    const history = { topic, posts, first, bytes, dropped, used, [place]: -1 };
    this.topics.set(topic, history);
    this.#byUse.add(history);
    return history;
  }

  summary(): SummaryTable[] {
    const rows = rowsOf(this.topics.values(), ({ topic, posts, first, bytes }) => [topic, posts.length - first, bytes]);
    return [{ title: 'Topics', columns: ['name', 'messages kept', 'bytes'], rows, total: this.topics.size }];
  }

  #forward(post: Post, turn: MachineContext<Post>): void {
    const sessions = new Set<string>();
    this.#clients.match(post[1], (session) => sessions.add(session));
    for (const session of sessions) turn.notify(session, post);
  }

  #matching(pattern: string): TopicHistory[] {
    if (!isPattern(pattern)) return [this.topics.get(pattern) ?? []].flat();
    const only = new Patterns<null>();
    only.add(pattern, null);
    const found: TopicHistory[] = [];
    for (const [topic, history] of this.topics) only.match(topic, () => found.push(history));
    return found;
  }

  #subscribe(session: string, pattern: string): void {
    this.wanted.set(session, (this.wanted.get(session) ?? new Set<string>()).add(pattern));
    this.#clients.add(pattern, session);
  }

  #unsubscribe(session: string, pattern: string): void {
    const patterns = this.wanted.get(session);
    if (patterns?.delete(pattern) && patterns.size === 0) this.wanted.delete(session);
    this.#clients.delete(pattern, session);
  }

  #keep(post: Post, keep: number, maxBytes: number): void {
    const { 0: number, 1: topic, 2: data } = post;
    const known = this.topics.get(topic);
    if (!known && keep === 0) return void (this.forgotten = number);
    const history =
      known ?? this.loadRow({ topic, posts: [], first: 0, bytes: 0, dropped: this.forgotten, used: number });
    if (known) this.bytes -= weightOf(known);
    history.posts.push(post);
    history.bytes += sizeOf(data);
    trim(history, keep, maxBytes);
    this.bytes += weightOf(history);
    while (this.bytes > totalBytesMax) this.#evict(this.#byUse.first as TopicHistory);
  }

  /** Drops a topic, or gives it a later place if it has had messages since it got its place. */
  #evict(history: TopicHistory): void {
    const latest = history.posts.at(-1)?.[0] ?? history.dropped;
    this.#byUse.remove(history);
    if (latest > history.used) {
      history.used = latest;
      return this.#byUse.add(history);
    }
    this.topics.delete(history.topic);
    this.bytes -= weightOf(history);
    this.forgotten = Math.max(this.forgotten, latest);
  }
}

function weightOf({ topic, posts, first, bytes }: TopicHistory): number {
  return topicBytes + topic.length + bytes + (posts.length - first) * (postBytes + topic.length);
}

function trim(history: TopicHistory, keep: number, maxBytes: number): void {
  const { posts } = history;
  while (posts.length - history.first > keep || history.bytes > maxBytes || weightOf(history) > totalBytesMax) {
    const [number, , data] = posts[history.first] as Post;
    posts[history.first++] = null;
    history.bytes -= sizeOf(data);
    history.dropped = number;
  }
  if (2 * history.first <= posts.length) return;
  history.posts = posts.slice(history.first);
  history.first = 0;
}
