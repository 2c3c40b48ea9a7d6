/**
 * A ring of packets in shared memory. One thread writes, and any number of threads read.
 *
 * The writer never waits and holds no lock, so a thread may stall or be terminated at any instruction. A reader that is
 * a whole ring behind loses packets, as a full socket does, and the protocol sends them again.
 *
 * Invariant: a reader hands on only whole packets, in order. The writer claims bytes before it overwrites them, and
 * publishes them afterwards. A reader looks at the claim after it has copied a packet. Both use a read-modify-write on
 * the claim, because a plain load or store would not order the copies around it.
 */

/** Two counters of bytes since the ring began come first. */
const claimed = 0;
const published = 1;
const countersBytes = 64;
/** A record begins with its packet's length and a mask of its readers. */
const headBytes = 8;

/** Records begin at multiples of eight, where V8 copies shared memory by words. */
function recordBytes(length: number): number {
  return headBytes + Math.ceil(length / 8) * 8;
}

/** Memory for a ring of so many bytes, a multiple of eight. */
export function ringMemory(bytes: number): SharedArrayBuffer {
  return new SharedArrayBuffer(countersBytes + bytes);
}

/** One thread's place in a ring. The thread uses it either to write or to read. */
export class Ring {
  readonly #counters: BigInt64Array;
  readonly #words: Int32Array;
  readonly #bytes: Uint8Array;

  constructor(
    readonly memory: SharedArrayBuffer,
    /** The bytes that were written before this place. */
    public position = 0,
  ) {
    this.#counters = new BigInt64Array(memory, 0, 2);
    this.#words = new Int32Array(memory, countersBytes);
    this.#bytes = new Uint8Array(memory, countersBytes);
  }

  /** Writes a packet, which is smaller than the ring, for the readers whose bits are in the mask. */
  write(packet: Uint8Array, mask: number): void {
    const left = this.#bytes.length - (this.position % this.#bytes.length);
    // a record for nobody fills the end of the ring
    if (recordBytes(packet.length) > left) this.#claim(left - headBytes, 0);
    this.#bytes.set(packet, this.#claim(packet.length, mask));
    Atomics.store(this.#counters, published, BigInt(this.position));
  }

  /** Begins a record, and returns the place of its packet. */
  #claim(length: number, mask: number): number {
    const at = this.position % this.#bytes.length;
    this.position += recordBytes(length);
    Atomics.exchange(this.#counters, claimed, BigInt(this.position));
    this.#words[at / 4] = length;
    this.#words[at / 4 + 1] = mask;
    return at + headBytes;
  }

  /** Hands on a copy of each packet that is published by now and has this bit in its mask. */
  read(bit: number, take: (packet: Uint8Array) => void): void {
    const end = Number(Atomics.load(this.#counters, published));
    while (this.position < end) {
      const at = this.position % this.#bytes.length;
      const length = this.#words[at / 4] as number;
      const isWanted = ((this.#words[at / 4 + 1] as number) & bit) !== 0;
      const packet = isWanted && this.#isIntact() ? this.#copy(at + headBytes, length) : undefined;
      if (!this.#isIntact()) break;
      this.position += recordBytes(length);
      if (packet) take(packet);
    }
    this.position = end;
  }

  #isIntact(): boolean {
    return Number(Atomics.add(this.#counters, claimed, 0n)) - this.position <= this.#bytes.length;
  }

  #copy(at: number, length: number): Uint8Array {
    const packet = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
    packet.set(this.#bytes.subarray(at, at + length));
    return packet;
  }
}
