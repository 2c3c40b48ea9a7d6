/**
 * In Node.js, the web stream of a body costs more than all else that a client does with an event. A tap takes the bytes
 * from undici's dispatcher instead. The request still goes through `fetch`, and through the program's own dispatcher.
 */
import type { Chunk, Tap } from './events.js';

/** The parts of undici 5 to 7 that are used here. */
interface Dispatcher {
  dispatch(options: unknown, handler: { onData?: (bytes: Buffer) => unknown }): unknown;
}

const lineFeed = 10;

/** The tap for one request. Other runtimes, and a `fetch` that the program has replaced, have none. */
export function tapOfUndici(): Tap | undefined {
  if (typeof process === 'undefined') return undefined;
  if (!/^[5-7]\./.test(process.versions['undici'] ?? '') || !String(fetch).includes('internal/deps')) return undefined;
  // this loads undici, which then sets its dispatcher
  void Headers;
  const usual = Reflect.get(globalThis, Symbol.for('undici.globalDispatcher.1')) as Dispatcher | undefined;
  if (!usual || 'isMockActive' in usual) return undefined;
  /** The bytes that have gone into the body, less those that have come out. */
  let unread = 0;
  let last: Uint8Array = new Uint8Array();
  let take: ((chunk: Chunk) => void) | undefined;
  /** While it is true, the reader's own decoder may hold a part of a character. That decoder is much slower. */
  let isInLine = false;
  const dispatch: Dispatcher['dispatch'] = (options, handler) => {
    const { onData } = handler;
    if (onData)
      handler.onData = function (bytes) {
        if (take) {
          const wasInLine = isInLine;
          isInLine = bytes[bytes.length - 1] !== lineFeed;
          take(wasInLine || isInLine ? bytes : bytes.toString());
          return true;
        }
        unread += bytes.length;
        last = Buffer.from(bytes);
        return onData.call(this, bytes);
      };
    return usual.dispatch(options, handler);
  };
  return {
    init: { dispatcher: { dispatch } },
    read(chunk, reader) {
      unread -= chunk.length;
      // a compressed body gives other bytes than it gets
      if (unread !== 0 || last.at(-1) !== lineFeed || !Buffer.from(chunk).subarray(-last.length).equals(last)) return;
      take = reader;
      last = new Uint8Array();
    },
  };
}
