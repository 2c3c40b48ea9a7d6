/** Calls travel in batches, and none holds up another (rules R4 and R10 to R12). */
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { ask, type Context, groupRef, memoryHub, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { requestsMax } from '../../../lib/limits.js';
import { system } from '../../harness/systems.js';
import { secondTier } from '../../harness/tiers.js';

const one = { replies: 'one', timeout: 100_000 } as const;
const upTo = (length: number): number[] => [...Array(length).keys()];
const count = (n: number, isWanted: boolean, ctx: Context): number => (isWanted && ctx.reply(n), n + 1);

/** Three holders of some shards, and the caller d. */
async function keyed(t: ExecutionContext, f: typeof count, shards = 2) {
  const domain = await testDomain({
    nodes: 4,
    spawn: (node, name) =>
      spawnSharded(node, f, 'keys', { initialState: 0, shards, replica: name !== 'd', compare: false }),
  });
  t.teardown(() => domain.stop());
  await domain.advance(3000);
  const links = () => [...hostOf(domain.node('d').system).incarnation.core!.links.values()];
  const messages = () => links().reduce((sum, { sent, received }) => sum + sent + received, 0);
  const sent = () => links().reduce((sum, link) => sum + link.sent, 0);
  return { domain, messages, sent, call: (key: string) => ask(domain.node('d').actors.of(key), true, one) };
}

test.serial('R10: the calls of one turn share their messages, although their shards take turns', async (t) => {
  const { domain, messages, call } = await keyed(t, count);
  const before = messages();
  const replies = await domain.until(Promise.all(upTo(400).map((i) => call(`k${i % 10}`))));
  t.deepEqual(
    replies.map(([reply]) => reply?.value),
    upTo(400).map((i) => Math.floor(i / 10)),
  );
  t.true(messages() - before < 40, `${messages() - before} messages`);
});

secondTier.serial('R10: the calls of one turn to many shards take one message to their sequencer', async (t) => {
  const { domain, sent, call } = await keyed(t, count, 24);
  const before = sent();
  await domain.until(Promise.all(upTo(200).map((i) => call(`k${i}`))));
  t.is(sent() - before, 1);
});

secondTier.serial('R11: one holder answers a series of calls', async (t) => {
  const { domain, messages, call } = await keyed(t, count);
  const before = messages();
  for (let i = 0; i < 50; i++) await domain.until(call('k'));
  await domain.advance(100);
  t.true(messages() - before < 4 * 50, `${messages() - before} messages`);
});

test.serial('R11: another holder answers if the contact does not', async (t) => {
  const { domain, call } = await keyed(t, (n, _, ctx) => count(n, !ctx.mine, ctx));
  t.like(await domain.until(call('k'), 100), [{ value: 0 }]);
});

secondTier.serial('R4: unanswered asks hold up no later call', async (t) => {
  t.timeout(120_000);
  const node = system(t, memoryHub(), 'a');
  await read(spawnReplicated(node, count, 'g', { initialState: 0 }), Number);
  const ref = groupRef<boolean>(node, 'g');
  for (let i = 0; i < 2000; i++) ask(ref, false, one).catch(() => undefined);
  await multicast(ref, false).accepted;
  for (let i = 0; i < 16; i++)
    await Promise.all(upTo(requestsMax / 16).map(() => ask(ref, true, { ...one, timeout: 20_000 })));
  t.like(await ask(ref, true, one), [{ value: 2001 + requestsMax }]);
});

secondTier.serial('R12: large replies wait for room', async (t) => {
  t.timeout(120_000);
  const [hub, large] = [memoryHub(), new Uint8Array(2 ** 21)];
  const holder = system(t, hub, 'a');
  let heldBytes = 0;
  const f = (n: number, _: unknown, ctx: Context): number => {
    for (const link of hostOf(holder).incarnation.core!.links.values())
      heldBytes = Math.max(heldBytes, link.p2pMessages.heldBytes);
    return (ctx.reply(large), n);
  };
  await read(spawnReplicated(holder, f, 'g', { initialState: 0 }), Number);
  const ref = groupRef(system(t, hub, 'b'), 'g');
  const lengths = await Promise.all(upTo(200).map(async () => (await ask<Uint8Array>(ref, 0, one))[0]?.value.length));
  t.deepEqual(new Set(lengths), new Set([large.length]));
  t.true(heldBytes <= 2 ** 26, `${heldBytes} bytes`);
});

test.serial('the error for a reply beyond the fixed limit advises no option', async (t) => {
  const f = (n: number, _: unknown, ctx: Context): number => (ctx.reply(new Uint8Array(2 ** 24)), n);
  const ref = spawnReplicated(system(t, memoryHub(), 'a'), f, 'g', { initialState: 0 });
  await t.throwsAsync(ask(ref, 0, one), { message: /send it in parts, or keep it in the state/ });
});
