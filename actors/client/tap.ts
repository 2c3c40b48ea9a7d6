/**
 * In Node.js, the web stream of a body costs more than all else that a client does with an event. A tap takes the bytes
 * from undici's dispatcher instead. The request still goes through `fetch`, and through the program's own dispatcher.
 */

/** The parts of undici 5 to 7 that are used here. */
interface Dispatcher {
  dispatch(options: unknown, handler: { onData?: (bytes: Uint8Array) => unknown }): unknown;
}

/** The tap of one request. */
export class Tap {
  /** Options for `fetch`. Other runtimes, and a `fetch` that the program has replaced, get none. */
  readonly options: object | undefined;
  /** The bytes that have gone into the body, less those that have come out. */
  #unread = 0;
  #take: ((bytes: Uint8Array) => void) | undefined;

  constructor() {
    const { process } = globalThis as { process?: { versions?: { undici?: string } } };
    if (!/^[5-7]\./.test(process?.versions?.undici ?? '') || !String(fetch).includes('internal/deps')) return;
    const usual = Reflect.get(globalThis, Symbol.for('undici.globalDispatcher.1')) as Dispatcher | undefined;
    if (!usual || 'isMockActive' in usual) return;
    const dispatch: Dispatcher['dispatch'] = (options, handler) => {
      const { onData } = handler;
      const took = this.#took;
      if (onData)
        handler.onData = function (bytes) {
          return took(bytes) || onData.call(this, bytes);
        };
      return usual.dispatch(options, handler);
    };
    this.options = { dispatcher: { dispatch } };
  }

  /** Once the body has given all that it got, `take` gets the further bytes. Not for a compressed body. */
  noteRead(length: number, take: (bytes: Uint8Array) => void): void {
    this.#unread -= length;
    if (this.#unread === 0) this.#take = take;
  }

  readonly #took = (bytes: Uint8Array): boolean => {
    if (this.#take) this.#take(bytes);
    else this.#unread += bytes.length;
    return this.#take !== undefined;
  };
}
