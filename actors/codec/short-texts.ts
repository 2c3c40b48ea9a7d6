/**
 * Makes short ASCII texts of bytes, and remembers recent ones.
 *
 * Keys, names and types come again and again. V8 computes the hash of a text once, and compares the same text by its
 * address. So a remembered text is quicker in a Map, as a property key and in a `switch` than an equal new one.
 */

/** Up to this length a text is made of its codes, which costs less than a native call. */
export const shortTextMax = 24;
const placeBits = 12;

const codesByLength = Array.from({ length: shortTextMax + 1 }, (_, length) => Array.from({ length }, () => 0));
const recent = Array.from({ length: 1 << placeBits }, () => '');

/** The text of at most {@link shortTextMax} bytes; undefined unless all are ASCII. */
export function shortText(bytes: Uint8Array, from: number, length: number): string | undefined {
  const codes = codesByLength[length] as number[];
  let all = 0;
  let hash = 0;
  for (let i = 0; i < length; i++) {
    const code = (codes[i] = bytes[from + i] as number);
    all |= code;
    hash = Math.imul(hash ^ code, 0x9e37_79b1);
  }
  if (all >= 0x80) return undefined;
  const place = hash >>> (32 - placeBits);
  const known = recent[place] as string;
  return hasCodes(known, codes) ? known : (recent[place] = String.fromCharCode(...codes));
}

function hasCodes(text: string, codes: readonly number[]): boolean {
  if (text.length !== codes.length) return false;
  for (let i = 0; i < codes.length; i++) if (text.charCodeAt(i) !== codes[i]) return false;
  return true;
}
