/** The first timer and the first send of a group follow from its log, though no record shows them. */
import test, { type ExecutionContext } from 'ava';
import { explain, groupRef, multicast, type ReplicatedProps } from '../../../../actors/index.js';
import { drained, type Got, messagesOf, recorder, started } from '../../groups/composing/kit.js';
import { phrases } from '../../../harness/phrases.js';

/** A durable source, which sends on 'send' and sets a timer on 'wait', and its durable target. */
function pair(t: ExecutionContext, nodes: number, props: ReplicatedProps<Got[], unknown> = {}) {
  return started(t, {
    nodes,
    groups: { directory: 'data' },
    spawn: (system) => ({
      source: recorder(
        system,
        'source',
        (message: unknown, ctx) => {
          if (message === 'send') ctx.send(groupRef(system, 'target'), 'sent');
          if (message === 'wait') ctx.after(600_000, 'fired');
        },
        { durable: true, ...props },
      ),
      target: recorder(system, 'target', undefined, { durable: true, ...props }),
    }),
  });
}

test('a node that catches up gets the first send to its group', async (t) => {
  const domain = await pair(t, 3);
  const { source, target } = domain.node('a').actors;
  await domain.until(multicast(target, 'x'.repeat(200_000)).durable);
  await domain.leave('c');
  await domain.until(multicast(source, 'send').durable);
  await drained(domain, source);
  const c = await domain.join('c');
  await domain.expectConverged();
  t.regex(domain.log.join('\n'), /'target' has read \d+ bytes of state and [1-9]\d* messages/);
  t.is((await messagesOf(domain, c.actors.target)).at(-1), 'sent');
  t.notRegex(domain.log.join('\n'), phrases('fetches the whole state'));
});

for (const [where, before] of [
  ['the first view of a group', 0],
  ['the view of a snapshot', 5],
] as const) {
  test(`a restart repeats the first send and the first timer in ${where}`, async (t) => {
    const domain = await pair(t, 1, { snapshotEvery: before || 1000 });
    const { source, target } = domain.node('a').actors;
    for (let n = 0; n < before; n++)
      await domain.until(Promise.all([source, target].map((ref) => multicast(ref, n).durable)));
    await domain.advance(100);
    for (const message of ['wait', 'send']) await domain.until(multicast(source, message).durable);
    await drained(domain, source);
    domain.losePower('a');
    const { actors } = await domain.join('a');
    await drained(domain, actors.source);
    t.like(explain(actors.source).timers, { count: 1 });
    t.deepEqual((await messagesOf(domain, actors.target)).slice(before), ['sent']);
  });
}
