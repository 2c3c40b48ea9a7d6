/**
 * A value that changes, in the forms that React, RxJS and plain callbacks take.
 *
 * Invariant: a listener gets no value from a stream that may belong to an earlier user. Streams are numbered for this.
 */
import { refusalMillis } from './attempt.js';
import type { Live } from './types.js';

type Observer<Value> = { next?(value: Value): void; error?: ((error: unknown) => void) | undefined; complete?(): void };

type Listener<Value> = (value: Value | undefined) => void;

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
  /** The text of that event, to which the next delta refers. */
  deltaBase = '';
  /** What the next request says beside the path: the cursor of events, or the page's entry of a presence. */
  argument = '';
  /** Why it has ended, and when; no error if the client was closed. */
  end: { readonly error: unknown; readonly at: number } | undefined;
  /** Each listener, and the first stream whose values it may see. */
  readonly #listeners = new Map<Listener<Value>, number>();
  /** The stream that has brought the value. */
  broughtBy = 0;
  /** The first stream whose values `get` may give. It cannot tell who asks, so the newest listener decides. */
  #shownFrom = 0;
  /** True if `get` has withheld the value since the last event. */
  #wasMissed = false;
  /** True during the task in which a new stream has ended the wait for a withheld value. */
  #isJustConfirmed = false;

  /** `onUse` learns of the first listener, and of the end of the last. `firstStream` is asked for each new listener of a view. */
  constructor(
    private readonly onUse: (isUsed: boolean) => void = () => undefined,
    private readonly firstStream?: (isConfirmed: boolean) => number,
  ) {
    const key = (Symbol.observable as symbol | undefined) ?? '@@observable';
    (this as Record<string | symbol, unknown>)[key] = () => ({
      subscribe: (observer: Observer<Value>) => ({ unsubscribe: this.observe(observer) }),
    });
  }

  get live(): Live<Value> {
    return this as unknown as Live<Value>;
  }

  readonly get = (): Value | undefined => {
    if (this.end?.error) throw this.end.error as Error;
    if (!this.firstStream || this.end) return this.value;
    this.#wasMissed ||= this.isAwaited;
    return this.isAwaited || this.#listeners.size === 0 ? undefined : this.value;
  };

  get isUsed(): boolean {
    return this.#listeners.size > 0;
  }

  /** True while the value is withheld until a newer stream brings one. */
  get isAwaited(): boolean {
    return this.#shownFrom > this.broughtBy;
  }

  subscribe = this.#subscriber();

  /** Gives an observer each value, and the end. An error that it does not take is thrown apart. */
  observe(observer: Observer<Value>): () => void {
    let last: Value | undefined;
    return this.#listen((value) => {
      const { end } = this;
      const isNew = value !== undefined && value !== last;
      last = value;
      if (!end) return void (isNew && observer.next?.(value));
      if (!end.error) return observer.complete?.();
      if (!observer.error) throw end.error as Error;
      observer.error(end.error);
    });
  }

  put(value: Value | undefined, id?: string): void {
    this.value = value;
    this.id = id;
    this.#tell(-1);
  }

  /** Takes an event of a stream. A known value goes only to those who may have waited for it. */
  receive(value: Value, id: string | undefined, stream: number): void {
    const after = this.#wasMissed ? -1 : this.broughtBy;
    if (this.isAwaited && this.id !== undefined && stream >= this.#shownFrom) {
      this.#isJustConfirmed = true;
      setTimeout(() => (this.#isJustConfirmed = false));
    }
    this.broughtBy = stream;
    this.#wasMissed &&= this.isAwaited;
    if (id && id === this.id) this.#tell(after);
    else this.put(value, id);
  }

  /** Calls the listeners whose first stream lies after this one. */
  #tell(after: number): void {
    for (const [listener, first] of [...this.#listeners]) {
      const isDue = this.end !== undefined || (first > after && first <= this.broughtBy);
      if (isDue && this.#listeners.has(listener)) this.#call(listener, first);
    }
  }

  #call(listener: Listener<Value>, first: number): void {
    guarded(() => listener(first <= this.broughtBy ? this.value : undefined));
  }

  /** Ends all subscriptions. After an error the value is gone, since its user may no longer see it. */
  finish(error?: unknown): void {
    const last = error || this.end?.error ? undefined : this.get();
    this.end = { error, at: Date.now() };
    this.put(last);
    this.onUse(false);
    this.#listeners.clear();
  }

  /** Forgets a refusal that is old enough. */
  revived(): this {
    if (!this.end?.error || Date.now() < this.end.at + refusalMillis) return this;
    // React subscribes again only to another function
    this.end = undefined;
    this.subscribe = this.#subscriber();
    return this;
  }

  #subscriber(): Live<Value>['subscribe'] {
    // a component that subscribes anew whenever it renders would otherwise ask for streams without end
    return (listener) => this.#listen((value) => listener(value), this.#isJustConfirmed);
  }

  #listen(listener: Listener<Value>, isConfirmed = false): () => void {
    const { end } = this.revived();
    if (end?.error) {
      // it asks anew when the refusal is old enough, so that a listener which subscribes again does not spin
      const timer = setTimeout(() => (stop = this.#listen(listener)), end.at + refusalMillis - Date.now());
      let stop = (): void => clearTimeout(timer);
      return () => stop();
    }
    const first = this.firstStream?.(isConfirmed) ?? 0;
    this.#shownFrom = Math.max(this.#shownFrom, first);
    if (!end && this.#listeners.set(listener, first).size === 1) this.onUse(true);
    this.#call(listener, first);
    return () => void (this.#listeners.delete(listener) && this.#listeners.size === 0 && this.onUse(false));
  }
}
