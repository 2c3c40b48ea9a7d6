/**
 * Bounds the keys that a term keeps in memory for their due letters, where rows are stored. Each method *admits* so many.
 * Of the others it remembers only which stretch of the index has them, and goes over that when it has room. So millions
 * of due timers take no memory, and those of a slow method hold back no other.
 *
 * Each shard has a share of its own, so it never waits for another. Beyond that it borrows while its process has idle slots.
 *
 * Invariant: a key that was put off has a mark in a stretch, or ahead in the pass that runs.
 */
import type { Coordinator } from '../coordinator/coordinator.js';
import type { BoxName } from '../replica/records/shard.js';
import { type Later, type Mark, markAfter } from '../replica/rows/rows.js';

/** The shares of all shards have so many keys together. */
const keysInAll = 4096;
/** Fewer if their states would take more than `inAll`. Until a term has seen one, it guesses their size. */
const stateBytes = { inAll: 32 * 1024 * 1024, guess: 512 * 1024 };
/** A `concurrency` up to this holds with states of any size. */
const sureSlots = 64;

/** The marks from one to another, inclusive. */
interface Stretch {
  first: Mark;
  last: Mark;
}

/** The keys of one method. */
interface Line {
  admitted: number;
  readonly stretches: Map<BoxName, Stretch>;
  /** The boxes with a pass, and how those that wait for room go on. */
  readonly passes: Set<BoxName>;
  readonly waiting: (() => void)[];
}

function isBefore(one: Mark, other: Mark): boolean {
  return one.at < other.at || (one.at === other.at && one.name < other.name);
}

/** The admissions of one term. */
export class Admission {
  readonly #lines = new Map<string, Line>();
  /** By method: the keys that all terms of this process have admitted. After the term, a map that no other reads. */
  #inProcess: Map<string, number>;
  /** A moving mean. */
  #stateBytes: number | undefined;

  /** `recall` looks at a key again, and admits it if its next letter is for this method. */
  constructor(
    private readonly coordinator: Coordinator,
    inProcess: Map<string, number>,
    private readonly recall: (box: BoxName, key: string, method: string) => Later<unknown>,
  ) {
    this.#inProcess = inProcess;
    coordinator.onEnd(() => {
      for (const [method, { admitted }] of this.#lines) this.#count(method, -admitted);
      this.#inProcess = new Map();
    });
  }

  /** The keys of one method in all shares. A process may borrow as many. */
  get #budget(): number {
    const { type, rows } = this.coordinator;
    const fitting = Math.min(keysInAll, stateBytes.inAll / (this.#stateBytes ?? stateBytes.guess));
    return rows.states ? Math.max(fitting, Math.min(type.limits.concurrency, sureSlots)) : Infinity;
  }

  /** A pass may admit as many again. */
  get #share(): number {
    return Math.ceil(this.#budget / this.coordinator.type.shards);
  }

  /** Call it with the size of each state that a drain has loaded. */
  noteState(bytes: number): void {
    this.#stateBytes = (7 * (this.#stateBytes ?? bytes) + bytes) / 8;
    for (const [method, line] of this.#lines) this.#wake(method, line);
  }

  hasRoom(method: string): boolean {
    if ((this.#lines.get(method)?.admitted ?? 0) < this.#share) return true;
    return (this.#inProcess.get(method) ?? 0) < Math.min(this.coordinator.type.limits.concurrency, this.#budget);
  }

  /** Counts a key until the result is called. */
  admit(method: string): () => void {
    const line = this.#lineOf(method);
    line.admitted += 1;
    this.#count(method, 1);
    return () => {
      line.admitted -= 1;
      this.#count(method, -1);
      this.#wake(method, line);
      this.#dropIfIdle(method, line);
    };
  }

  /** Recalls the key of this mark when its method has room. */
  putOff(box: BoxName, mark: Mark, method: string): void {
    const line = this.#lineOf(method);
    const stretch = line.stretches.get(box) ?? { first: mark, last: mark };
    if (isBefore(mark, stretch.first)) stretch.first = mark;
    if (isBefore(stretch.last, mark)) stretch.last = mark;
    line.stretches.set(box, stretch);
    if (!line.passes.has(box)) void this.#catchUp(box, method, line);
  }

  /** What is put off during a pass waits for the next, so no key is overtaken for ever. */
  async #catchUp(box: BoxName, method: string, line: Line): Promise<void> {
    line.passes.add(box);
    for (let stretch = line.stretches.get(box); stretch; stretch = line.stretches.get(box)) {
      line.stretches.delete(box);
      await this.#pass(box, method, line, stretch);
    }
    line.passes.delete(box);
    this.#dropIfIdle(method, line);
  }

  async #pass(box: BoxName, method: string, line: Line, { first, last }: Stretch): Promise<void> {
    const { coordinator } = this;
    const index = coordinator.rows.derived.indexes[box];
    for (let from: Mark | undefined = first; from && !isBefore(last, from);) {
      await new Promise<void>((resume) =>
        this.hasRoom(method) ? coordinator.env.soon(resume) : line.waiting.push(resume),
      );
      const share = this.#share;
      const read = (): readonly Mark[] => index.upTo(last.at, from, share);
      const marks: readonly Mark[] = (await coordinator.load(read, read)) ?? [];
      const keys = new Set(marks.map(({ name }) => name));
      await Promise.all(Array.from(keys, (key) => this.recall(box, key, method)));
      from = markAfter(marks);
    }
  }

  #count(method: string, more: number): void {
    const count = (this.#inProcess.get(method) ?? 0) + more;
    if (count === 0) this.#inProcess.delete(method);
    else this.#inProcess.set(method, count);
  }

  #wake(method: string, { waiting }: Line): void {
    if (waiting.length > 0 && this.hasRoom(method)) for (const resume of waiting.splice(0)) resume();
  }

  #lineOf(method: string): Line {
    const line = this.#lines.get(method) ?? { admitted: 0, stretches: new Map(), passes: new Set(), waiting: [] };
    this.#lines.set(method, line);
    return line;
  }

  #dropIfIdle(method: string, { admitted, passes }: Line): void {
    if (admitted + passes.size === 0) this.#lines.delete(method);
  }
}
