/** Two ends agree on a secret by exchanging shares. */
import test from 'ava';
import { drawShare } from '../../transport/encryption/key-agreement.js';

test('two ends agree on one secret, and a third share gives another', (t) => {
  const [one, other, third] = [drawShare(), drawShare(), drawShare()];
  t.deepEqual(one.secretWith(other.bytes), other.secretWith(one.bytes));
  t.notDeepEqual(third.secretWith(one.bytes), other.secretWith(one.bytes));
});
