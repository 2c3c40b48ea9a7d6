/**
 * Hears of the process's unhandled rejections before its listeners do.
 *
 * Under Node.js it wraps `process.emit`. A listener would turn off the default for all code, and could not keep an error
 * from another listener that exits. Packages such as `signal-exit` assign `process.emit`, so the property is an accessor
 * that wraps whatever it is given. Bun and Deno emit nothing without a listener, so there the hook is one. So it is
 * if the property is frozen.
 */
import { runInThisContext } from 'node:vm';
import type { PromiseMakers } from './promise-makers.js';

/** What becomes of an unhandled rejection: the program hears nothing of it, it hears and goes on, or all is as usual. */
export type Treatment = 'hide' | 'tolerate' | 'usual';

/** Who hears of the rejections. */
export interface RejectionListener {
  onUnhandled(error: unknown, promise: unknown): Treatment;
  /** A promise has got its handler late. */
  onHandled(promise: unknown): void;
}

type Emit = (event: string, ...args: unknown[]) => boolean;

/** Gives the function inside a wrapper. */
const wrapped = Symbol.for('nact-groups.wrapped');

/**
 * Gives the listeners behind the accessor. A second copy of the library adds its own. But Jest loads a copy for each test
 * file, and there the next replaces the last.
 */
const shared = Symbol.for('nact-groups.rejection-listeners');

const isBun = 'bun' in process.versions;
const isNode = !isBun && !('deno' in process.versions);

/** The hook of a process. */
export class RejectionHook {
  /** Jest gives its tests a copy of `process`, on which nothing is emitted. */
  #process: NodeJS.Process | undefined;
  #emit: Emit | undefined;
  #installations = 0;
  #isEmitting = false;
  /** The promises of which the program's listeners have not heard. */
  readonly #hidden = new WeakSet<object>();
  /** Those of the accessor through which it last heard. */
  #listeners: Set<RejectionListener> | undefined;

  constructor(
    private readonly listener: RejectionListener,
    private readonly makers: PromiseMakers<unknown>,
  ) {}

  /**
   * Installs it, unless it is in place. The result stays the same for as long as it has heard of every rejection. It is
   * undefined where it cannot: if `process.emit` is frozen, and under Bun, which loses the async context of some.
   */
  ensure(): number | undefined {
    this.#process ??= isNode ? (runInThisContext('process') as NodeJS.Process) : process;
    this.makers.watch(this.#process === process ? this : this.#process);
    if (isNode && this.#wrapEmit(this.#process)) return this.#installations;
    this.#listen(this.#process);
    return isNode || isBun ? undefined : this.#installations;
  }

  /** Calls the program's listeners soon, as the process would have. */
  announce(error: unknown, promise: unknown): void {
    for (const listener of this.#process?.listeners('unhandledRejection') ?? [])
      if (listener !== this.#onUnhandled) queueMicrotask(() => listener(error, promise as Promise<unknown>));
  }

  #wrapEmit(target: NodeJS.Process): boolean {
    const accessor: { readonly get?: object } | undefined = Reflect.getOwnPropertyDescriptor(target, 'emit');
    const present = accessor?.get && (Reflect.get(accessor.get, shared) as Set<RejectionListener> | undefined);
    if (present && present === this.#listeners) return true;
    this.#installations += 1;
    if (present && target === process) {
      this.#listeners = present.add(this.listener);
      return true;
    }
    this.#listeners = new Set([...(this.#listeners ?? []), this.listener]);
    const get = Object.assign((): Emit | undefined => this.#emit, { [shared]: this.#listeners });
    const wrap = (emit: Emit): void => {
      this.#emit = this.#wrapperOf(emit);
    };
    function set(this: object, value: Emit): void {
      if (this === target && typeof value === 'function') wrap(value);
      else Reflect.defineProperty(this, 'emit', { value, writable: true, configurable: true });
    }
    wrap(Reflect.get(target, 'emit') as Emit);
    return Reflect.defineProperty(target, 'emit', { get, set, configurable: true });
  }

  /** A proxy keeps the properties by which other packages know their own wrappers. */
  #wrapperOf(given: Emit): Emit {
    const emit = (Reflect.get(given, wrapped) as Emit | undefined) ?? given;
    return new Proxy(emit, {
      get: (_, name): unknown => (name === wrapped ? emit : Reflect.get(emit, name)),
      apply: (_, self: unknown, args: Parameters<Emit>) => this.#intercept(args, () => emit.apply(self, args)),
    });
  }

  #intercept([event, first, second]: Parameters<Emit>, emit: () => boolean): boolean {
    // another package's wrapper may call one of ours again
    if (this.#isEmitting || (event !== 'unhandledRejection' && event !== 'rejectionHandled')) return emit();
    const listeners = [...(this.#listeners ?? [])];
    if (event === 'rejectionHandled') {
      for (const listener of listeners) listener.onHandled(first);
      return this.#hidden.has(first as object) || emit();
    }
    const treatment = listeners.map((each) => each.onUnhandled(first, second)).find((each) => each !== 'usual');
    if (treatment === 'hide') {
      if (typeof second === 'object' && second !== null) this.#hidden.add(second);
      return true;
    }
    this.#isEmitting = true;
    try {
      return emit() || treatment === 'tolerate';
    } finally {
      this.#isEmitting = false;
    }
  }

  #listen(target: NodeJS.Process): void {
    if (target.listeners('unhandledRejection').includes(this.#onUnhandled)) return;
    this.#installations += 1;
    target.on('unhandledRejection', this.#onUnhandled);
    target.off('rejectionHandled', this.#onHandled).on('rejectionHandled', this.#onHandled);
  }

  readonly #onUnhandled = (error: unknown, promise: unknown): void => {
    const isUsual = this.listener.onUnhandled(error, promise) === 'usual';
    if (isUsual && process.listenerCount('unhandledRejection') === 1) throw error;
  };

  readonly #onHandled = (promise: unknown): void => this.listener.onHandled(promise);
}
