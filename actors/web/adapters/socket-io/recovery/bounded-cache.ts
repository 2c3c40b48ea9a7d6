/** A cache that is bounded in bytes. It evicts the values that were written longest ago. */
import { bytesOf } from '../format.js';

/** Each value has an `extra`, which is not measured: it is shared, or the program's own. */
export class BoundedCache<Key, Value, Extra = undefined> {
  readonly items = new Map<Key, { readonly value: Value; readonly extra: Extra; readonly bytes: number }>();
  #bytes = 0;

  constructor(private readonly bytesMax: number) {}

  /** Keeps a value, unless it is larger than the whole cache. */
  put(key: Key, value: Value, extra: Extra): void {
    this.take(key);
    const bytes = bytesOf(value);
    if (bytes > this.bytesMax) return;
    this.items.set(key, { value, extra, bytes });
    this.#bytes += bytes;
    for (const oldest of this.items.keys()) {
      if (this.#bytes <= this.bytesMax) return;
      this.take(oldest);
    }
  }

  /** Removes a value, and returns it. */
  take(key: Key): Value | undefined {
    const item = this.items.get(key);
    this.items.delete(key);
    this.#bytes -= item?.bytes ?? 0;
    return item?.value;
  }

  /** Removes the chosen values. */
  drop(isChosen: (value: Value) => boolean): void {
    for (const [key, { value }] of this.items) if (isChosen(value)) this.take(key);
  }
}
