/** Tells the chunks of a system state (member/composing/system-pages.ts) from the first chunk of the user's state. */

/** Each chunk of a system state begins with these bytes. No head of a state does. */
export const pageMark: readonly number[] = [0xff, 0xff, 0xff, 0xfe];

/** True for a chunk with a page, or with a part of one. A later chunk of the user's state may begin with any bytes. */
export function isPage(chunk: Uint8Array): boolean {
  return pageMark.every((byte, i) => chunk[i] === byte);
}
