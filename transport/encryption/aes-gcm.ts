/**
 * Authenticated encryption with AES-256-GCM. On a processor with AES instructions, it is quicker than
 * ChaCha20-Poly1305 at every size.
 *
 * Nonces are counters, and each key belongs to one incarnation of one sender. So no nonce is reused, which would break
 * GCM, and the limit of 2^32 messages for random nonces does not apply. Callers renew a key after `encryptedBlocksMax`.
 */
import { createCipheriv, createDecipheriv } from 'node:crypto';

const algorithm = 'aes-256-gcm';

/** Bytes of the authentication tag. */
export const tagBytes = 16;

const nonceBytes = 12;
const blockBytes = 16;
const options = { authTagLength: tagBytes } as const;

/** How many of its `encryptedBlocksMax` blocks a key uses up when it encrypts so many bytes, and authenticates so many besides. */
export function blocksOf(bytes: number, authenticated: number): number {
  return 1 + Math.ceil(bytes / blockBytes) + Math.ceil(authenticated / blockBytes);
}

/** One buffer for all calls: the cipher reads it before anything else can write to it. */
const nonce = Buffer.alloc(nonceBytes);

function setNonce(counter: number): void {
  nonce.writeUIntBE(counter, nonceBytes - 6, 6);
}

/** The largest counter: enough for a million frames a second during nine years. */
export const counterMax = 2 ** 48 - 1;

/**
 * Encrypts bytes under a counter that was never used with this key. Returns the ciphertext, which is as long, and puts
 * the tag into `head` at `tagAt`. `authenticated` is the associated data (AAD).
 */
export function encrypt(
  key: Uint8Array,
  counter: number,
  bytes: Uint8Array,
  authenticated: Uint8Array,
  head: Uint8Array,
  tagAt: number,
): Uint8Array {
  if (counter > counterMax) throw new RangeError('a key has encrypted all that it may');
  setNonce(counter);
  const cipher = createCipheriv(algorithm, key, nonce, options);
  cipher.setAAD(authenticated);
  const encrypted = cipher.update(bytes);
  cipher.final();
  head.set(cipher.getAuthTag(), tagAt);
  return encrypted;
}

/** Decrypts bytes into memory of their own. Returns null if any bit of them, or of `authenticated`, is not as it was sent. */
export function decrypt(
  key: Uint8Array,
  counter: number,
  bytes: Uint8Array,
  authenticated: Uint8Array,
  tag: Uint8Array,
): Uint8Array | null {
  return decryptPieces(key, counter, [bytes], authenticated, tag)?.[0] ?? null;
}

/** Decrypts bytes that came in pieces, into as many pieces; see {@link decrypt}. */
export function decryptPieces(
  key: Uint8Array,
  counter: number,
  pieces: readonly Uint8Array[],
  authenticated: Uint8Array,
  tag: Uint8Array,
): Uint8Array[] | null {
  setNonce(counter);
  const decipher = createDecipheriv(algorithm, key, nonce, options);
  decipher.setAuthTag(tag);
  decipher.setAAD(authenticated);
  const decrypted = pieces.map((piece) => plain(decipher.update(piece)));
  // a stack trace would be the largest cost of a forged datagram
  const { stackTraceLimit } = Error;
  Reflect.set(Error, 'stackTraceLimit', 0);
  try {
    decipher.final();
    return decrypted;
  } catch {
    return null;
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  }
}

/** On a Buffer `slice` would mean something else to the receiver. */
function plain({ buffer, byteOffset, byteLength }: Buffer): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
