/** A function's `length` does not show whether it will reply. */
import test from 'ava';
import { ask, environment, groupRef, spawnReplicated } from '../../../actors/index.js';
import { type Ctx, started } from './composing/kit.js';

test('a function with a rest parameter may reply until the timeout', async (t) => {
  const domain = await started(t, {
    spawn(system, node) {
      const late = (state: number, _message: unknown, ...[ctx]: [Ctx]) => {
        environment(system).after(node === 'a' ? 1500 : 4000, () => ctx.reply(node));
        return state;
      };
      return node === 'c' ? groupRef(system, 'g') : spawnReplicated(system, late, 'g', { initialState: 0 });
    },
  });
  for (const node of ['a', 'c'])
    t.is((await domain.until(ask(domain.node(node).actors, 1, { replies: 'all', timeout: 5000 }))).length, 2);
  await domain.expectConverged();
});
