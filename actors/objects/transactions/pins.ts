/**
 * A *pin* locks an object beside its running ordinary method, which then waits before it commits (rule UQ8).
 *
 * Invariant: the task that has a key at the start of a pin keeps it until the pin's end, and changes no state meanwhile.
 */
import { assert } from '../model/assert.js';

/** The pins of one term, by key. */
export class Pins {
  readonly #pinnable = new Set<string>();
  readonly #ends = new Map<string, Promise<void>>();

  /** `onPinnable` gets the key of each ordinary method that begins to wait. */
  constructor(private readonly onPinnable: (key: string) => void) {}

  /** True while the ordinary method that has this key waits for something. */
  isPinnable(key: string): boolean {
    return this.#pinnable.has(key);
  }

  /** Resolves at the end of the key's pin. Undefined if it has none. */
  endOf(key: string): Promise<void> | undefined {
    return this.#ends.get(key);
  }

  /** Lets an ordinary run wait for `promise`, and then for the pin that has come meanwhile. */
  after<Value>(key: string, promise: Promise<Value>, then: (value: Value) => Promise<void> | void): Promise<void> {
    this.#pinnable.add(key);
    const ended = promise.then((value) => {
      this.#pinnable.delete(key);
      return this.endOf(key)?.then(() => then(value)) ?? then(value);
    });
    this.onPinnable(key);
    return ended;
  }

  /** Pins an object, and returns what ends the pin. */
  pin(key: string): () => void {
    assert(!this.#ends.has(key), 'an object has one pin at a time');
    let end!: () => void;
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    this.#ends.set(key, ended);
    return () => {
      this.#ends.delete(key);
      end();
    };
  }
}
