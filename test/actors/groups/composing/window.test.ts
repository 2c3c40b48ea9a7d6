/** The relays of a node share a part of each target's backlog. */
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { ask, groupRef, multicast } from '../../../../actors/index.js';
import { type Ctx, drained, messagesOf, recorder, started, upTo } from './kit.js';

const sendBytes = 64 * 1024;
const limits = { backlogBytesMax: 32 * sendBytes };

/** Five sources at one node, which send eight large messages to the group that they are told. Two targets at another. */
async function sourcesAndTargets(t: ExecutionContext, act: () => Promise<unknown>) {
  const domain = await started(t, { nodes: ['a', 'b'], groups: { limits }, spawn: () => undefined });
  const a = domain.node('a').system;
  const b = domain.node('b').system;
  const send = (to: string, ctx: Ctx): void => {
    if (to === 'nobody') return void ctx.reply(true);
    for (let i = 0; i < 8; i++) ctx.send(groupRef(a, to), new Uint8Array(sendBytes));
  };
  const sources = upTo(5).map((i) => recorder(a, `source${i}`, send));
  const targets = ['one', 'two'].map((name) => recorder(b, name, act));
  for (const ref of [...sources, ...targets]) await messagesOf(domain, ref);
  return { domain, sources, b, requests: hostOf(a).incarnation.requests };
}

test.serial('five sources of one node leave a target the room to ask back', async (t) => {
  const outcomes: string[] = [];
  const askBack = async (): Promise<void> => {
    await new Promise<void>((resolve) => hostOf(b).runtime.after(50, resolve));
    outcomes.push(
      await ask(groupRef(b, 'source1'), 'nobody', { replies: 'one', timeout: 1000 }).then(() => 'ok', String),
    );
  };
  const { domain, sources, b, requests } = await sourcesAndTargets(t, askBack);
  for (const source of sources) multicast(source, 'one');
  for (const source of sources) await drained(domain, source);
  t.deepEqual(outcomes, Array(40).fill('ok'));
  t.is(requests.relayedBytes.size, 0);
});

test.serial('requests to a slow group narrow no window to another', async (t) => {
  const wait = (): Promise<void> => new Promise((resolve) => hostOf(b).runtime.after(2000, resolve));
  const { domain, sources, b, requests } = await sourcesAndTargets(t, wait);
  for (const [i, source] of sources.entries()) {
    multicast(source, i < 4 ? 'one' : 'two');
    await domain.advance(200);
  }
  const underway = [...requests.relayedBytes.values()].map((bytes) => Math.floor(bytes / sendBytes));
  t.deepEqual(underway, [8 + 3, 8]);
});
