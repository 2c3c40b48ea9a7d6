/** The calls of an object under test run one at a time, and those of each caller in their order. */

/** One call, from its arrival to its end. */
export interface Turn {
  /** The run that has made it, if any. */
  readonly caller: object | undefined;
  readonly ended: Promise<void>;
  /** Undefined while it stands aside. */
  onGrant?: (() => void) | undefined;
}

/** The queue and the lock of one object. */
export class Turns {
  /** One of its own calls, or a transaction of another object. */
  holder: Turn | undefined;
  readonly #queue: Turn[] = [];

  /** Runs a task with the lock. */
  async take<T>(caller: object | undefined, task: (turn: Turn) => Promise<T>): Promise<T> {
    let end!: () => void;
    const turn: Turn = { caller, ended: new Promise((resolve) => (end = resolve)) };
    this.#queue.push(turn);
    await this.#claim(turn);
    try {
      return await task(turn);
    } finally {
      this.#queue.splice(this.#queue.indexOf(turn), 1);
      this.release();
      end();
    }
  }

  /** Frees the lock until another call has ended. The turn keeps its place, and only other callers pass it. */
  async standAside(turn: Turn, other: Turn): Promise<void> {
    turn.onGrant = undefined;
    this.release();
    await other.ended;
    await this.#claim(turn);
  }

  /** Hands the lock on. */
  release(): void {
    const isFirst = (turn: Turn): boolean => this.#queue.find(({ caller }) => caller === turn.caller) === turn;
    this.holder = this.#queue.find((turn) => turn.onGrant && isFirst(turn));
    this.holder?.onGrant?.();
  }

  #claim(turn: Turn): Promise<void> {
    return new Promise((resolve) => {
      turn.onGrant = resolve;
      if (!this.holder) this.release();
    });
  }
}
