/** Warnings that go to the log, and that `explain` then repeats for a while. */
import { withoutFrames } from '../../storage/codec/thrown.js';
import type { ObjectType } from './definition.js';

/** `explain` shows so many, each for so many milliseconds. */
const shown = { most: 5, millis: 3_600_000 };
/** So many objects get a topic of their own. The log then names one of the others each second. */
const namedMax = 100;

/** The recent warnings about one type of objects in this process. */
export class Notices {
  readonly #recent = new Map<string, { readonly text: string; readonly until: number }>();
  readonly #named: string[] = [];
  /** The latest object of each topic that {@link warnOfObject} has made. */
  readonly #objects = new Map<string, { readonly topic: string; readonly key: string; readonly until: number }>();

  constructor(private readonly type: ObjectType) {}

  /** Replaces an earlier warning on the same topic. Only the log gets a stack at the end of the text. */
  warn(topic: string, text: string): void {
    const { env, name } = this.type;
    env.warn(`${topic} ${name}`, text);
    this.#recent.delete(topic);
    this.#recent.set(topic, { text: withoutFrames(text), until: env.now() + shown.millis });
    for (const oldest of [...this.#recent.keys()].slice(0, -shown.most)) this.#recent.delete(oldest);
  }

  /** As {@link warn}, so that one object does not hide another. */
  warnOfObject(topic: string, key: string, text: string): void {
    if (this.#named.length < namedMax && !this.#named.includes(key)) this.#named.push(key);
    const own = `${topic} ${this.#named.indexOf(key)}`;
    this.#objects.set(own, { topic, key, until: this.type.env.now() + shown.millis });
    this.warn(own, text);
  }

  /** The keys of the objects with a recent warning on this topic. */
  keysOf(topic: string): string[] {
    const now = this.type.env.now();
    return [...this.#objects.values()].flatMap((each) => (each.topic === topic && each.until > now ? each.key : []));
  }

  /** Takes back a warning whose cause has gone. */
  withdraw(topic: string): void {
    this.#recent.delete(topic);
  }

  /** The texts, the oldest first. */
  list(): string[] {
    return [...this.#recent.values()].flatMap(({ text, until }) => (until > this.type.env.now() ? text : []));
  }
}
