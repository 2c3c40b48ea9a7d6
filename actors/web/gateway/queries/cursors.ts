/**
 * Seals the cursors of indexes, which hold fields that `watch` may hide. A client can neither read one nor make one up.
 * The text's HMAC is also the counter for AES, so an unchanged page stays equal at every gateway.
 */
import { createCipheriv, createHmac, timingSafeEqual } from 'node:crypto';

const keyBytes = 32;
const tagBytes = 16;
/** A text is padded to a multiple of this, since its length tells that of its keys. */
const paddedLength = 256;

/** Only the same `secret` and `owner` open the result. The cursor is ASCII. */
export function sealed(secret: Buffer, owner: string, cursor: string): string {
  const text = Buffer.from(cursor.padEnd(Math.ceil(cursor.length / paddedLength) * paddedLength));
  const tag = tagOf(secret, owner, text);
  return Buffer.concat([tag, masked(secret, tag, text)]).toString('base64url');
}

/** Takes any text. Undefined unless {@link sealed} has made it. */
export function opened(secret: Buffer, owner: string, given: string): string | undefined {
  const bytes = Buffer.from(given, 'base64url');
  if (bytes.length < tagBytes) return undefined;
  const tag = bytes.subarray(0, tagBytes);
  const text = masked(secret, tag, bytes.subarray(tagBytes));
  return timingSafeEqual(tag, tagOf(secret, owner, text)) ? text.toString().trimEnd() : undefined;
}

function tagOf(secret: Buffer, owner: string, text: Buffer): Buffer {
  const hmac = createHmac('sha256', secret.subarray(0, keyBytes));
  return hmac.update(JSON.stringify(owner)).update(text).digest().subarray(0, tagBytes);
}

function masked(secret: Buffer, tag: Buffer, bytes: Buffer): Buffer {
  return createCipheriv('aes-256-ctr', secret.subarray(keyBytes), tag).update(bytes);
}
