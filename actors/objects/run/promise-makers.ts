/**
 * Remembers which run has made a promise.
 *
 * The runtime reports an unhandled rejection in the async context of the code that has rejected. For a command on a shared
 * connection that is the connection's context, and not that of the method which has forgotten its `await`.
 */
import v8 from 'node:v8';

/** Gives a subclass any object as its `this`. */
function Adopting(target: object): object {
  return target;
}

/** Puts a private field on a promise. Unlike a property, no program can see it, and it is much quicker than a `WeakMap`. */
class Made extends (Adopting as unknown as new (target: object) => object) {
  readonly #maker: unknown;

  constructor(promise: object, maker: unknown) {
    super(promise);
    this.#maker = maker;
  }

  static makerOf(promise: object): unknown {
    return #maker in promise ? promise.#maker : undefined;
  }
}

/** A hook on the promises of a process. */
interface Watch {
  readonly owner: object;
  readonly stop: () => void;
}

/** Jest loads a copy of the library for each test file. There the watch of the next replaces that of the last. */
const watchKey = Symbol.for('nact-groups.promise-watch');

/** The makers of a process's promises. */
export class PromiseMakers<Maker> {
  /** Undefined before the first try. Bun has no hooks on promises. */
  #canWatch: boolean | undefined;

  /** `current` gives the maker that the running code belongs to. */
  constructor(private readonly current: () => Maker | undefined) {}

  /** Notes the makers from now on. `holder` keeps the watch, and ends an earlier one that it has. */
  watch(holder: object): void {
    const last = Reflect.get(holder, watchKey) as Watch | undefined;
    if (last?.owner === this || this.#canWatch === false) return;
    last?.stop();
    try {
      const stop = v8.promiseHooks.onInit(this.#note) as () => void;
      Reflect.set(holder, watchKey, { owner: this, stop } satisfies Watch);
      this.#canWatch = true;
    } catch {
      this.#canWatch = false;
    }
  }

  readonly #note = (promise: object): void => {
    const maker = this.current();
    if (maker !== undefined) void new Made(promise, maker);
  };

  /** The maker of a promise. Without a watch, it is that of the running code. */
  of(promise: unknown): Maker | undefined {
    if (!this.#canWatch || typeof promise !== 'object' || promise === null) return this.current();
    return Made.makerOf(promise) as Maker | undefined;
  }
}
