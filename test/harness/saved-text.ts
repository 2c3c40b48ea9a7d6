/** One text as people and their programs save it: each has to be read as what it says. */

/** In UTF-16, with its byte order mark. */
function utf16(text: string, isBigEndian: boolean): Buffer {
  const bytes = Buffer.from(`\ufeff${text}`, 'utf16le');
  return isBigEndian ? bytes.swap16() : bytes;
}

/** By what was done to it. `text` has lines that end with `\n`. */
export function savedAs(text: string): Readonly<Record<string, Buffer>> {
  return {
    'as it is': Buffer.from(text),
    'a byte order mark': Buffer.from(`\ufeff${text}`),
    'UTF-16, little endian': utf16(text, false),
    'UTF-16, big endian': utf16(text, true),
    'lines of Windows': Buffer.from(text.replaceAll('\n', '\r\n')),
    'lines of old Macs': Buffer.from(text.replaceAll('\n', '\r')),
    'UTF-16 with lines of Windows': utf16(text.replaceAll('\n', '\r\n'), false),
    'empty lines': Buffer.from(`\n${text.replaceAll('\n', '\n  \n')}\n`),
    'no last newline': Buffer.from(text.trimEnd()),
  };
}

/** A file as it arrives in chunks of this size. */
export function* inChunks(bytes: Uint8Array, size: number): Iterable<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}
