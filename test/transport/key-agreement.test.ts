/** Two ends agree on a secret by exchanging shares. Drawing a share never uses the calls that can freeze a process. */
import { generateKeyPairSync } from 'node:crypto';
import test from 'ava';
import { drawShare } from '../../transport/encryption/key-agreement.js';

test('two ends agree on one secret, and a third share gives another', (t) => {
  const [one, other, third] = [drawShare(), drawShare(), drawShare()];
  t.deepEqual(one.secretWith(other.bytes), other.secretWith(one.bytes));
  t.notDeepEqual(third.secretWith(one.bytes), other.secretWith(one.bytes));
});

/*
 * Of Node.js 20.20: a garbage collection during `export` of a key that `generateKeyPairSync` has just made may wait for a lock that its own
 * thread holds. Five of eight processes that did that 100,000 times never came to an end.
 */
test.serial('a node never exports a key after drawing it', (t) => {
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  for (const key of [publicKey, privateKey]) {
    const kind = Object.getPrototypeOf(key) as object;
    const original = Object.getOwnPropertyDescriptor(kind, 'export') as PropertyDescriptor;
    const refuse = () => {
      throw new Error('a key is exported');
    };
    Object.defineProperty(kind, 'export', { ...original, value: refuse });
    t.teardown(() => Object.defineProperty(kind, 'export', original));
  }
  t.throws(() => publicKey.export({ format: 'jwk' }), { message: 'a key is exported' });
  t.is(drawShare().bytes.length, 32);
});
