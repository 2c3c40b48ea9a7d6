/** A value that changes, in the forms that React, RxJS and plain callbacks take. */
import type { Live } from './types.js';

type Observer<Value> = { next?(value: Value): void; error?(error: unknown): void; complete?(): void };

/** A refused subscription stays so for this long, or a component would ask again as it shows the error. In milliseconds. */
const refusalMillis = 1000;

/** Runs a listener. Its error must not end the stream of all others, so it is thrown apart. */
function guarded(listener: () => void): void {
  try {
    listener();
  } catch (error) {
    setTimeout(() => {
      throw error;
    });
  }
}

/** See {@link Live}. */
export class Store<Value> {
  value: Value | undefined;
  /** The id of the event that has brought the value. */
  id: string | undefined;
  /** Why it has ended, and when; no error if the client was closed. */
  end: { readonly error: unknown; readonly at: number } | undefined;
  readonly #listeners = new Set<() => void>();

  /** `onUse` learns of the first listener, and of the end of the last. */
  constructor(private readonly onUse: (isUsed: boolean) => void = () => undefined) {
    const key = (Symbol.observable as symbol | undefined) ?? '@@observable';
    Reflect.set(this, key, () => ({
      subscribe: (observer: Observer<Value>) => ({ unsubscribe: this.observe(observer) }),
    }));
  }

  get live(): Live<Value> {
    return this as unknown as Live<Value>;
  }

  readonly get = (): Value | undefined => {
    if (this.end?.error) throw this.end.error as Error;
    return this.value;
  };

  subscribe = this.#subscriber();

  /** Gives an observer each value, and the end. An error that it does not take is thrown apart. */
  observe(observer: Observer<Value>): () => void {
    return this.#listen(() => {
      const { end, value } = this;
      if (!end) return void (value !== undefined && observer.next?.(value));
      if (!end.error) return observer.complete?.();
      if (!observer.error) throw end.error as Error;
      observer.error(end.error);
    });
  }

  set(value: Value | undefined, id?: string): void {
    [this.value, this.id] = [value, id];
    for (const listener of [...this.#listeners]) if (this.#listeners.has(listener)) guarded(listener);
  }

  /** Ends all subscriptions. After an error the value is gone, since its user may no longer see it. */
  finish(error?: unknown): void {
    this.end = { error, at: Date.now() };
    this.set(error ? undefined : this.value);
    this.onUse(false);
    this.#listeners.clear();
  }

  /** Forgets a refusal that is old enough. */
  revived(): this {
    if (!this.end?.error || Date.now() < this.end.at + refusalMillis) return this;
    // React subscribes again only to another function
    [this.end, this.subscribe] = [undefined, this.#subscriber()];
    return this;
  }

  #subscriber(): Live<Value>['subscribe'] {
    return (listener) => this.#listen(() => listener(this.value));
  }

  #listen(listener: () => void): () => void {
    const { end } = this.revived();
    if (end?.error) {
      // it asks anew when the refusal is old enough, so that a listener which subscribes again does not spin
      const timer = setTimeout(() => (stop = this.#listen(listener)), end.at + refusalMillis - Date.now());
      let stop = (): void => clearTimeout(timer);
      return () => stop();
    }
    if (!end && this.#listeners.add(listener).size === 1) this.onUse(true);
    guarded(listener);
    return () => void (this.#listeners.delete(listener) && this.#listeners.size === 0 && this.onUse(false));
  }
}
