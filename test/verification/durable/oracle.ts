/** What the users of one durable group may rely on. It knows receipts and states, and nothing of the trace. */
import assert from 'node:assert/strict';

/** A group's state: a line for each message and view that it has applied. A message's line begins with its id. */
export type Lines = readonly string[];

/** The confirmed messages of a group. Its methods throw if a promise is broken. */
export class Oracle {
  /** The ids, in the order of their confirmation. */
  readonly confirmed: string[] = [];
  /** The longest state that is known to be durable. */
  #history: Lines = [];
  #everywhere = { confirmations: 0, history: this.#history };
  readonly #doubted: string[] = [];
  /** The confirmed messages that an operator's force has cost. */
  readonly givenUp: string[] = [];

  /** `lines`: the sender's state with the message, if it is a member. `before`: the confirmations before the send. */
  confirm(id: string, lines: Lines | undefined, before: number): void {
    this.confirmed.push(id);
    if (lines === undefined) return;
    this.#compare(lines, before, `the state in which ${id} is confirmed`);
    if (lines.length > this.#history.length) this.#history = lines;
  }

  /** Checks a state that has to hold everything that was confirmed so far. */
  check(lines: Lines, whose: string): void {
    for (const id of this.#doubted.splice(0))
      (lines.some((line) => line.startsWith(`${id} `)) ? this.confirmed : this.givenUp).push(id);
    this.#compare(lines, this.confirmed.length, whose);
  }

  /** All disks have what is confirmed so far. */
  noteEverywhere(): void {
    this.#everywhere = { confirmations: this.confirmed.length, history: this.#history };
  }

  /** An operator gives up a disk. The next checked state may lack what was confirmed since {@link noteEverywhere}. */
  doubt(): void {
    this.#doubted.push(...this.confirmed.splice(this.#everywhere.confirmations));
    this.#history = this.#everywhere.history;
  }

  /** These messages may be lost. Later states may differ from the first of them on. */
  doubtOnly(ids: readonly string[]): void {
    this.confirmed.splice(0, Infinity, ...this.confirmed.filter((id) => !ids.includes(id)));
    const at = this.#history.findIndex((line) => ids.some((id) => line.startsWith(`${id} `)));
    if (at >= 0) this.#history = this.#history.slice(0, at);
  }

  /** An operator has given up what the missing disks hold. */
  forget(): void {
    this.confirmed.length = 0;
    this.#history = [];
  }

  #compare(lines: Lines, confirmations: number, whose: string): void {
    const messages = lines.map((line) => line.split(' ')[0]).filter((id) => id !== 'view');
    const ids = new Set(messages);
    assert(ids.size === messages.length, `${whose} has a message twice`);
    const lost = this.confirmed.slice(0, confirmations).filter((id) => !ids.has(id));
    assert(lost.length === 0, `${whose} has lost ${lost.join(' ')}`);
    const at = lines.findIndex((line, i) => line !== (this.#history[i] ?? line));
    assert(at < 0, `${whose} has '${lines[at] ?? ''}' where '${this.#history[at] ?? ''}' was confirmed`);
  }
}
