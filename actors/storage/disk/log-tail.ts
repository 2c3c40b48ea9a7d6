/**
 * The write buffer of a log: it frames and checksums records, writes them out, and preallocates the file ahead of them.
 */
import { ifPossible } from './failures.js';
import type { OpenFile } from './file-system.js';
import { frameBytes, writeFrame, seedOf } from './format.js';

const chunkBytes = 256 * 1024;
/** Up to this size, a blocking write into the page cache costs less than a trip to the thread pool. */
const blockingBytesMax = 2 * chunkBytes;
/** Writes up to this size get preallocation. For larger ones it costs more than it saves. */
const smallBytes = 32 * 1024;
const pageBytes = 4096;
const zeros = new Uint8Array(smallBytes);
const zerosBytesMax = 256 * 1024;
const headroomBytes = { min: 256 * 1024, max: 16 * 1024 * 1024 };

/** Frames records, and writes them behind each other. */
export class LogTail {
  /** The offset behind the last record that was appended. */
  end: number;
  /** The offset behind the last record that was handed to the file. */
  written: number;
  #full: Buffer[] = [];
  #chunk = Buffer.alloc(0);
  /** The part of the chunk that waits. */
  #from = 0;
  #to = 0;
  #size = 0;
  #zeroed = 0;

  constructor(
    private readonly salt: number,
    offset: number,
  ) {
    this.end = this.written = offset;
  }

  /** Copies both parts into one record. */
  append(head: Uint8Array, body: Uint8Array | undefined): void {
    const length = frameBytes + head.length + (body?.length ?? 0);
    if (this.#to + length > this.#chunk.length) {
      this.#cut();
      this.#chunk = Buffer.allocUnsafeSlow(Math.max(length, Math.min(chunkBytes, this.end)));
      this.#from = this.#to = 0;
    }
    this.#chunk.set(head, this.#to + frameBytes);
    if (body) this.#chunk.set(body, this.#to + frameBytes + head.length);
    writeFrame(this.#chunk, this.#to, length, seedOf(this.salt, this.end));
    this.#to += length;
    this.end += length;
  }

  #cut(): void {
    if (this.#to > this.#from) this.#full.push(this.#chunk.subarray(this.#from, this.#to));
    this.#from = this.#to;
  }

  /** Removes the records that wait, and returns them. */
  take(): Buffer[] {
    this.#cut();
    if (this.#chunk.length > chunkBytes) this.#chunk = Buffer.alloc(0);
    return this.#full.splice(0);
  }

  /** The records from this offset on, if they are small and still in the buffer. Valid until the next write. */
  since(offset: number): Uint8Array | undefined {
    const bytes = this.end - offset;
    const isHere = bytes <= this.#to && this.#to <= this.#chunk.length;
    return isHere && bytes <= smallBytes ? this.#chunk.subarray(this.#to - bytes, this.#to) : undefined;
  }

  /** Writes the records that wait. `keeps` leaves them in the buffer too. One call runs at a time. */
  async writeTo(file: OpenFile, keeps = false): Promise<void> {
    let offset = this.written;
    const bytes = this.end - offset;
    if (bytes === 0) return;
    this.written = this.end;
    for (const chunk of this.take()) {
      if (bytes <= blockingBytesMax) file.writeNow(chunk, offset);
      else await file.write(chunk, offset);
      offset += chunk.length;
    }
    // a new chunk for each quarter of a megabyte would make V8 mark its whole heap more often
    if (!keeps && this.#from === this.#to && this.#full.length === 0) this.#from = this.#to = 0;
    if (bytes <= smallBytes && offset >= this.#zeroed)
      this.#writeZeros(file, bytes > pageBytes ? smallBytes : pageBytes);
    this.#keepHeadroom(file, bytes);
  }

  /** Preallocates by writing zeros: fsync is faster if it need not allocate blocks. If preallocation fails, truncates. */
  #writeZeros(file: OpenFile, step: number): void {
    this.#zeroed = this.written + Math.min(zerosBytesMax, 4 * this.written);
    try {
      // a large write gets large folios in the page cache, which slow down the fsync of a few bytes
      for (let at = this.written; at < this.#zeroed; at += step - (at % step))
        file.writeNow(zeros.subarray(at % step, step), at);
    } catch {
      file.resize(this.written);
      this.#size = this.written;
    }
  }

  /**
   * Keeps the file's size well beyond the synced offset. A backup by tar takes the size first and reads the offset later,
   * and a copy that ends before its synced offset counts as corrupt.
   */
  #keepHeadroom(file: OpenFile, bytes: number): void {
    const headroom = Math.min(headroomBytes.max, Math.max(headroomBytes.min, 32 * bytes));
    if (this.#size >= this.written + headroom) return;
    this.#size = this.written + 2 * headroom;
    ifPossible(() => file.resize(this.#size));
  }
}
