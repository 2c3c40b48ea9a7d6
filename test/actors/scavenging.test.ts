/** Payloads die young: a large one moves to the young generation without a change, and a mailbox keeps none that is taken. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { madeYoung } from '../../actors/codec/scavenging.js';
import { Mailbox } from '../../actors/queues/mailbox.js';

const large = (): Uint8Array => Uint8Array.from({ length: 40_000 }, (_, i) => i);

test.serial('a large array moves, and a small one or a part of one stays', (t) => {
  const [bytes, small, part] = [large(), Uint8Array.of(1), large().subarray(1)];
  t.deepEqual(madeYoung(bytes), large());
  t.is(bytes.length, 0);
  t.is(madeYoung(small), small);
  t.is(madeYoung(part), part);
});

test.serial('an array stays if the test runner has no structuredClone that can transfer', (t) => {
  const { structuredClone } = globalThis;
  t.teardown(() => Object.assign(globalThis, { structuredClone }));
  for (const other of [undefined, (value: unknown): unknown => JSON.parse(JSON.stringify(value))]) {
    Object.assign(globalThis, { structuredClone: other });
    t.deepEqual(madeYoung(large()), large());
  }
});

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
