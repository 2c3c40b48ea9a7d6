/** The budget for the write buffers of all databases. */
import { setImmediate as turn } from 'node:timers/promises';
import test from 'ava';
import { deferred } from '../../../../../actors/groups/queues/deferred.js';
import { WriteBuffers } from '../../../../../actors/storage/store/engine/write-buffers.js';

const batch = { keys: ['r'], values: ['x'.repeat(1_000_000)] };

/** Databases whose buffers are empty once `done` resolves. */
function budgetFor(done: Promise<void>) {
  const [buffers, emptied] = [new WriteBuffers(), [] as string[]];
  const write = (name: string, megabytes: number): void => {
    const emptyBuffers = (): Promise<void> => {
      emptied.push(name);
      return done;
    };
    buffers.note(
      { emptyBuffers },
      Array.from({ length: megabytes }, () => batch),
    );
  };
  return { buffers, emptied, write };
}

test('a busy database keeps its buffers, and the oldest ones make room', async (t) => {
  const { emptied, write } = budgetFor(Promise.resolve());
  write('oldest', 5);
  write('busy', 1000);
  t.deepEqual(emptied, []);
  write('newest', 5);
  await turn();
  t.deepEqual(emptied, ['oldest']);
});

test('writes wait while the buffers are far above the budget, but not for a failed database', async (t) => {
  const { promise, reject } = deferred<void>();
  const { buffers, write } = budgetFor(promise);
  for (const name of 'abcde') write(name, 7);
  const room = buffers.room().then(() => 'room');
  t.is(await Promise.race([room, turn('waits')]), 'waits');
  reject(new Error('closed'));
  t.is(await Promise.race([room, turn('waits')]), 'room');
});
