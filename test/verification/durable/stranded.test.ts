/** L6: a member that waits for a log or a holder keeps no message from its node's other groups. */
import test from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { ask, explain, groupRef, read, spawnReplicated, type Context } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { isDue } from '../../../lib/p2p/past.js';
import type { Node } from '../../../lib/state/node.js';

function add(sum: number, n: number, ctx: Context<number, number>): number {
  ctx.reply(sum + n);
  return sum + n;
}

for (const durable of [true, false]) {
  test(`L6: a node whose member waits for a ${durable ? 'log' : 'holder'} serves a caller that has used that group`, async (t) => {
    const domain = await testDomain({ groups: { voters: 3, directory: 'data' }, spawn: () => undefined });
    t.teardown(() => domain.losePower());
    const spawn = (node: string, group: string) =>
      spawnReplicated(domain.node(node).system, add, group, { initialState: 0, durable });
    const call = (group: string) =>
      domain.until(ask(groupRef<number>(domain.node('a').system, group), 1, { replies: 'one' }));
    for (const member of [spawn('c', 'lost'), spawn('b', 'other')]) await domain.until(read(member, (sum) => sum));
    // the reply puts the group into the caller's causal past
    await call('lost');
    domain.partition(['c']);
    const stranded = spawn('b', 'lost');
    await domain.advance(15_000);
    t.not(explain(stranded).status, 'active');
    await t.notThrowsAsync(call('other'));
    // the call has not waited for that past, so the reply has to pass it on
    const [a, b] = ['a', 'b'].map((node) => hostOf(domain.node(node).system).incarnation.core!) as [Node, Node];
    const toldBy = (from: Node, to: Node) => from.links.get(to.self)?.p2pMessages.told.get(b.groups.get('lost')!.id);
    t.truthy(toldBy(a, b));
    t.deepEqual(toldBy(b, a), toldBy(a, b));
    domain.heal();
    t.is(await domain.until(read(stranded, (sum) => sum)), 1);
  });
}

test('L6: a message waits for multicasts of the view that a stranded member waits for, and for no earlier ones', (t) => {
  const member = { replica: { kind: 'absent' }, flush: { target: { id: 7 } }, durability: { obstacle: {} } };
  const node = { domain: { number: 7 }, groupsById: new Map([[1, member]]) } as unknown as Parameters<typeof isDue>[0];
  const isDueAfter = (view: number, seqnos: number[]) =>
    isDue(node, { state: 7, groups: [{ group: 1, view, entries: seqnos.map((seqno, rank) => ({ rank, seqno })) }] });
  t.deepEqual([isDueAfter(6, [3]), isDueAfter(7, []), isDueAfter(7, [3])], [true, true, false]);
});
