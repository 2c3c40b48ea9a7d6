/** Warnings that go to the log, and that `explain` then repeats for a while. */
import { withoutFrames } from '../../common/thrown.js';
import type { ObjectType } from './definition.js';

/** `explain` shows so many, each for so many milliseconds. */
const shown = { most: 5, millis: 3_600_000 };
/** So many objects get a topic of their own. The log then names one of the others each second. */
const namedMax = 100;

/** The recent warnings about one type of objects in this process. */
export class Notices {
  readonly #recent = new Map<string, { readonly text: string; readonly until: number }>();
  readonly #named: string[] = [];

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
    this.warn(`${topic} ${this.#named.indexOf(key)}`, text);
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
