/** Lets a page refer to a key that a `label` hides. It gets the key encrypted, with a secret that ends with this process. */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { RequestFailed } from '../../groups/admin/requests.js';

const secrets = { cipher: randomBytes(32), digest: randomBytes(32) };
const digestBytes = 16;

function digestOf(type: string, text: string): Buffer {
  return createHmac('sha256', secrets.digest)
    .update(JSON.stringify([type, text]))
    .digest()
    .subarray(0, digestBytes);
}

/** Equal texts give equal results. They open only for the same type, since another would show the key. */
export function seal(type: string, text: string): string {
  const digest = digestOf(type, text);
  return Buffer.concat([digest, createCipheriv('aes-256-ctr', secrets.cipher, digest).update(text)]).toString(
    'base64url',
  );
}

/** Throws {@link RequestFailed}. */
export function unseal(type: string, sealed: string): string {
  const bytes = Buffer.from(sealed, 'base64url');
  const digest = bytes.subarray(0, digestBytes);
  if (digest.length === digestBytes) {
    const text = createDecipheriv('aes-256-ctr', secrets.cipher, digest).update(bytes.subarray(digestBytes)).toString();
    if (digestOf(type, text).equals(digest)) return text;
  }
  throw new RequestFailed(
    'failed',
    'a link to a hidden key ends with the process of its inspector: find the object again',
  );
}
