/** What members send each other by themselves keeps to the limit of the queue, which the user may have filled. */
import test from 'ava';
import { GroupFull, multicast, read, spawnReplicated, type GroupRef } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { phrases } from '../../harness/phrases.js';

const limits = { queueLengthMax: 40, windowBytes: 16_384 };

function fill(ref: GroupRef<string, number>): number {
  for (let sent = 0; ; sent++) {
    try {
      multicast(ref, 'x'.repeat(2000));
    } catch (error) {
      if (error instanceof GroupFull) return sent;
      throw error;
    }
  }
}

test('digests of a member whose queue is full end no incarnation of its node', async (t) => {
  const all = await testDomain({
    groups: { limits },
    spawn: (system) => spawnReplicated(system, (n: number, _: string) => n + 1, 'g', { initialState: 0, digests: 1 }),
  });
  t.teardown(() => all.stop());
  const refs = ['a', 'b', 'c'].map((name) => all.node(name).actors);
  let sent = 0;
  for (let round = 0; round < 50; round++) {
    for (const ref of refs) sent += fill(ref);
    await all.advance(1);
  }
  await all.expectConverged();
  t.deepEqual(
    all.log.filter((line) => phrases('a bug').test(line)),
    [],
  );
  t.true(
    all.log.some((line) => line.includes('is not sent')),
    'the queue was full',
  );
  t.deepEqual(await all.until(Promise.all(refs.map((ref) => read(ref, (n) => n)))), [sent, sent, sent]);
});
