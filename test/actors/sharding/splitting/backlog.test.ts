/** Splits of a group whose sends pile up (rules M14 and Z18). */
import test, { type ExecutionContext } from 'ava';
import { explain, groupRef, read, spawnReplicated } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { keysUpTo, placementOf } from '../kit.js';

const megabyte = 'x'.repeat(1_000_000);

/** A node whose objects send numbered letters of a megabyte. `first` is in shard 0, and so stays with the parent. */
async function started(t: ExecutionContext, shards: number) {
  const domain = await testDomain({
    nodes: 1,
    spawn(system) {
      const writer = defineObject({
        state: () => ({ sent: 0, text: '' }),
        methods: {
          post: (ctx, to: string): void => ctx.send(groupRef(system, to), [++ctx.state.sent, megabyte]),
          postLater(ctx): void {
            ctx.after(10, this).post('mailer');
          },
          fill: (ctx): void => void (ctx.state.text = megabyte),
        },
      });
      return spawnObjects(system, writer, 'writers', { shards, attempts: 1 });
    },
  });
  t.teardown(() => domain.stop());
  const writers = () => domain.nodes[0]!.actors;
  const first = () => writers().of(keysUpTo(99).find((key) => writers().shardOf(key) === 0)!);
  const post = async (letters: number, to = 'mailer'): Promise<void> => {
    for (let i = 0; i < letters; i++) await domain.until(first().post(to));
    // a coordinator answers before its own replica has the send
    await domain.advance(100);
  };
  /** Spawns the target, and asserts that it gets so many letters, in order. */
  const deliver = async (length: number): Promise<void> => {
    const take = (got: number[], [number]: [number]): number[] => [...got, number];
    const mailer = spawnReplicated(domain.nodes[0]!.system, take, 'mailer', { initialState: [] });
    await domain.advance(5000);
    await domain.expectConverged();
    t.deepEqual(
      await domain.until(read(mailer, (got) => got)),
      Array.from({ length }, (_, i) => i + 1),
    );
  };
  return { domain, writers, first, post, deliver };
}

secondTier.serial('splits on command under a backlog fail no timer and no call', async (t) => {
  const { domain, writers, first, post, deliver } = await started(t, 8);
  await post(34);
  for (let i = 0; i < 3; i++) await domain.until(writers().split(0));
  await domain.until(first().postLater());
  await domain.advance(1000);
  t.falsy(explain(first()).failed?.count);
  await post(1);
  await deliver(36);
});

secondTier.serial('a new holder has the limits from before the split, which end with the backlog', async (t) => {
  const { domain, writers, post, deliver } = await started(t, 2);
  await post(9);
  await domain.until(writers().split(0));
  domain.start('b');
  domain.start('c');
  await domain.until(() => placementOf(writers())?.shards.every(({ holders }) => holders.length === 3) === true);
  domain.crash('a');
  await post(1);
  await deliver(10);
  await post(9, 'nobody');
  await t.throwsAsync(post(1, 'nobody'), { message: /too many unconfirmed sends/ });
});

test.serial('a large group splits by itself only when its backlog has gone', async (t) => {
  const { domain, writers, post, deliver } = await started(t, 2);
  await post(17);
  for (const key of keysUpTo(36)) await domain.until(writers().of(key).fill());
  await domain.advance(20_000);
  t.is(placementOf(writers())?.groups.length, 1);
  await deliver(17);
  t.is(placementOf(writers())?.groups.length, 2);
});
