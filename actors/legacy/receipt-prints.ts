/** The prints of paged receipts, and a Bloom filter over them. Snapshots hold prints, and no filter. */

/** Thirty bits of a hash in Base64. */
const printChars = 5;
/** A filter that is full gives one wrong answer in about 70. A new one is half full. */
const bitsPerPrint = 16;
const printsMin = 256;

/** The print of a receipt's id. */
export function printOf(id: string): string {
  return id.slice(0, printChars).padEnd(printChars);
}

/** Knows of most prints that no page has them. It forgets none, so a new one replaces it once it is full. */
export class PrintFilter {
  readonly #words: Int32Array;
  #room: number;

  /** Each text has the prints of one page. */
  constructor(pages: readonly string[]) {
    const count = pages.reduce((sum, prints) => sum + prints.length / printChars, 0);
    this.#room = Math.max(printsMin, 2 * count);
    this.#words = new Int32Array(Math.ceil((this.#room * bitsPerPrint) / 32));
    for (const prints of pages) this.add(prints);
  }

  /** False if it is full. */
  add(prints: string): boolean {
    const words = this.#words;
    for (let at = 0; at < prints.length; at += printChars) {
      const hash = hashAt(prints, at);
      words[hash % words.length]! |= bitsOf(hash);
    }
    this.#room -= prints.length / printChars;
    return this.#room > 0;
  }

  mayHave(print: string): boolean {
    const hash = hashAt(print, 0);
    return (~this.#words[hash % this.#words.length]! & bitsOf(hash)) === 0;
  }
}

function hashAt(prints: string, start: number): number {
  let hash = 0;
  for (let at = start; at < start + printChars; at++) hash = Math.imul(hash ^ prints.charCodeAt(at), 0x9e3779b1);
  return (hash ^ (hash >>> 15)) >>> 0;
}

/** Three bits of one word, so a lookup reads memory once. */
function bitsOf(hash: number): number {
  const mixed = Math.imul(hash, 0x85ebca6b);
  return (1 << (mixed >>> 27)) | (1 << (mixed >>> 22)) | (1 << (mixed >>> 17));
}
