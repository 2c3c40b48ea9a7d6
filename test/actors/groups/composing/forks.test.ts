/** Rule M10: a source that goes on from a replica that was cut off loses no send, and repeats none. */
import test from 'ava';
import { dispatch } from 'nact';
import { groupRef, leave } from '../../../../actors/index.js';
import { sweep } from '../../../harness/tiers.js';
import { drained, messagesOf, recorder, started, upTo } from './kit.js';

for (const [alone, other, count] of sweep([
  ['a', 'b', 3],
  ['b', 'a', 3],
  ['a', 'b', 4200],
] as const)) {
  test(`M10: ${alone} comes back with ${count} sends that ${other} has passed on, and with its own`, async (t) => {
    const domain = await started(t, {
      nodes: 5,
      groups: { voters: 5 },
      spawn: (system, node) =>
        'ab'.includes(node)
          ? recorder(system, 'source', (all: unknown[], ctx) =>
              all.forEach((n) => ctx.send(groupRef(system, 'target'), n)),
            )
          : undefined,
    });
    const source = (node: string) => domain.node(node).actors!;
    dispatch(source(alone), upTo(count));
    await domain.advance(500);
    domain.partition([alone]);
    dispatch(source(alone), ['same', 'alone', 'more', 'last']);
    // the flush gives this the number of the first of those
    dispatch(source(other), ['in the same view']);
    await domain.advance(5000);
    const earlier = recorder(domain.node('c').system, 'target');
    dispatch(source(other), ['alone']);
    await drained(domain, source(other));
    // what the target knows is part of its state
    const target = recorder(domain.node('d').system, 'target');
    await messagesOf(domain, target);
    await domain.until(leave(earlier));
    domain.crash(other);
    await domain.advance(3000);
    domain.heal();
    await domain.advance(5000);
    await domain.expectConverged();
    t.deepEqual(await messagesOf(domain, target), [
      ...upTo(count),
      'in the same view',
      'alone',
      'same',
      'alone',
      'more',
      'last',
    ]);
  });
}
