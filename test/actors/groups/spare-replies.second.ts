/** Busy holders keep their spare replies for longer (rule R11). */
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { ask, type Context } from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';

const holders = ['a', 'b', 'c'];

function answer(n: number, isContactMute: boolean, ctx: Context): number {
  if (!isContactMute || !ctx.mine) ctx.reply(n);
  return n + 1;
}

/** In a wave, each of three holders calls all 64 shards. */
async function busy(t: ExecutionContext) {
  const domain = await testDomain({
    nodes: holders.length,
    spawn: (node) => spawnSharded(node, answer, 'keys', { initialState: 0, compare: false }),
  });
  t.teardown(() => domain.stop());
  await domain.advance(5000);
  const callsOf = (name: string, isContactMute: boolean) =>
    Array.from({ length: 200 }, (_, i) => ask(domain.node(name).actors.of(`k${i}`), isContactMute, { replies: 'one' }));
  const wave = (isContactMute: boolean) => Promise.all(holders.flatMap((name) => callsOf(name, isContactMute)));
  return { domain, wave };
}

test.serial('R11: busy holders send no spare replies, although a round of calls takes 100 ms', async (t) => {
  const { domain, wave } = await busy(t);
  const { links } = hostOf(domain.node('a').system).incarnation.core!;
  const sent = () => [...links.values()].reduce((sum, link) => sum + link.sent, 0);
  const before = sent();
  for (let round = 0; round < 6; round++) {
    await domain.until(wave(false));
    await domain.advance(100);
  }
  t.is(sent() - before, 0);
});

test.serial('R11: busy holders answer soon if the contact does not', async (t) => {
  const { domain, wave } = await busy(t);
  const replies = await domain.until(wave(true), 400);
  t.true(replies.every(({ length }) => length === 1));
});
