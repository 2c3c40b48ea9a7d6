/** A method's node may lack its quorum for a moment. That delays the method's reads, and its caller sees no error. */
import test from 'ava';
import { read } from '../../../actors/index.js';
import { exists } from '../../../actors/objects/index.js';
import { type Lists, started } from './scripted.js';

const readers: Record<string, (lists: Lists) => Promise<boolean>> = {
  'with a lease': (lists) => read(lists.of('other'), (list) => list.length > 0, { lease: true }),
  linearizably: (lists) => read(lists.of('other'), (list) => list.length > 0, { linearizable: true }),
  'with exists': (lists) => exists(lists.of('other')),
  'with count': async (lists) => (await lists.count()) > 0,
};

for (const [how, reader] of Object.entries(readers)) {
  test(`a method that reads ${how} waits until its node has a quorum again after a stall`, async (t) => {
    const { domain, lists, act, coordinator } = await started(t, {}, { nodes: ['a', 'b', 'z'], groups: { voters: 3 } });
    await domain.until(lists.of('other').add(1));
    // without the voter that has crashed, nobody can exclude the coordinator
    domain.crash(coordinator === 'a' ? 'b' : 'a');
    await domain.advance(3000);
    domain.pause(coordinator);
    // a run that ends while its node is wedged would be repeated anyway
    const call = act('k', (_, here) => reader(here.lists).finally(() => here.sleep(1000)));
    await domain.advance(3000);
    domain.resume(coordinator);
    t.is(await domain.until(call), true);
  });
}

test('a read within a step waits too', async (t) => {
  const { domain, lists, act, coordinator } = await started(t, {}, { nodes: ['a', 'b', 'z'], groups: { voters: 3 } });
  await domain.until(lists.of('other').add(1));
  domain.crash(coordinator === 'a' ? 'b' : 'a');
  await domain.advance(3000);
  const call = act('k', (ctx, here) => {
    const look = async (): Promise<boolean> => {
      await here.sleep(1000);
      // by now the node has noticed its stall
      await here.sleep(5);
      return exists(here.lists.of('other'));
    };
    return ctx.step('look', look).finally(() => here.sleep(1000));
  });
  await domain.advance(300);
  domain.pause(coordinator);
  await domain.advance(3000);
  domain.resume(coordinator);
  t.is(await domain.until(call), true);
});
