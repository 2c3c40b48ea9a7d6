/** The latest values of a stream. The producer never waits: whoever reads too slowly finds that values are gone. */
import { type Packed, sizeOf } from '../../storage/codec/packed.js';

/** What a value takes in memory beside its data. */
const overheadBytes = 32;

/** What a value counts towards the size of a backlog. */
export function bytesOf(value: Packed | undefined): number {
  return overheadBytes + sizeOf(value ?? '');
}

/** Values, numbered from 0. It has those from `first` up to `end`, and always the last. Undefined stands for a gap. */
export class RecentValues {
  first = 0;
  end = 0;
  bytes = 0;
  readonly #values = new Map<number, Packed | undefined>();

  constructor(public bytesMax: number) {}

  push(value: Packed | undefined): void {
    this.#values.set(this.end, value);
    this.end += 1;
    this.bytes += bytesOf(value);
    while (this.bytes > this.bytesMax && this.#values.size > 1) {
      this.bytes -= bytesOf(this.at(this.first));
      this.#values.delete(this.first);
      this.first += 1;
    }
  }

  /** Undefined for a gap, and for a value that is gone. */
  at(index: number): Packed | undefined {
    return this.#values.get(index);
  }

  /** The index to read after this one. All values that are gone make one gap. */
  after(index: number): number {
    return Math.max(index + 1, this.first);
  }
}
