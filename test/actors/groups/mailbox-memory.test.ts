/** A mailbox keeps no payload that was taken. */
// @alone because it measures the heap
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { Mailbox } from '../../../actors/groups/queues/mailbox.js';

test.serial('a mailbox that is never empty lets go of the items that were taken', async (t) => {
  const mailbox = new Mailbox();
  for (let i = 0; i < 2; i++) mailbox.put({ kind: 'task', run: () => undefined });
  const taken = new WeakRef(mailbox.take());
  // a WeakRef holds its target until the end of the turn
  await nextTurn();
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  t.is(taken.deref(), undefined);
  t.is(mailbox.length, 1);
});
