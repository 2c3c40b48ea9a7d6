/** Hashes of passwords. The server that takes the request makes them, so no password reaches an object or a disk. */
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { z } from 'zod';

const bytes: z.ZodType<Uint8Array, Uint8Array> = z.instanceof(Uint8Array);

/** What an account keeps of its password. */
export const hashedSchema = z.object({ salt: bytes, hash: bytes });
export type Hashed = z.infer<typeof hashedSchema>;

/** Hashes a password with scrypt, by default with a new salt. */
export function hashed(password: string, salt: Uint8Array = randomBytes(16)): Promise<Hashed> {
  return new Promise((resolve, reject) => {
    scrypt(password.normalize(), salt, 32, { N: 2 ** 14, p: 5 }, (error, hash) => {
      if (error) reject(error);
      else resolve({ salt, hash });
    });
  });
}

/** True if this is the password behind the hash. */
export async function matches(password: string, known: Hashed): Promise<boolean> {
  const { hash } = await hashed(password, known.salt);
  return timingSafeEqual(hash, known.hash);
}
