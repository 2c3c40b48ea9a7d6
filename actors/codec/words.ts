/** Copies short runs of bytes by words. `set` would need a view of each run, which costs more than the copy. */

/** The lengths for which that pays. */
export function isShort(length: number): boolean {
  return length >= 4 && length <= 256;
}

/** Copies a run for which {@link isShort} holds. */
export function copyWords(from: DataView, start: number, into: DataView, at: number, length: number): void {
  for (let i = 0; i < length - 4; i += 4) into.setInt32(at + i, from.getInt32(start + i, true), true);
  into.setInt32(at + length - 4, from.getInt32(start + length - 4, true), true);
}
