/** A process that leaves gets the answers that it waits for. */
import test from 'ava';
import { leaveDomain, read } from '../../../../actors/index.js';
import { exists } from '../../../../actors/objects/index.js';
import { type Cards, keysOf, started } from './kit.js';

const queries: Record<string, (cards: Cards) => Promise<boolean>> = {
  list: async (cards) => keysOf(await cards.index('x').list()) === 'k1 k2 k3',
  count: async (cards) => (await cards.index('x').count()) === 3,
  get: async (cards) => (await cards.index('x').get(2))?.key === 'k2',
  exists: (cards) => exists(cards.of('k1')),
  'linearizable read': (cards) => read(cards.of('k1'), ({ a }) => a === 1, { linearizable: true }),
  'leased read': (cards) => read(cards.of('k1'), ({ a }) => a === 1, { lease: true }),
};

for (const [what, ask] of Object.entries(queries)) {
  for (const who of ['caller', 'holder']) {
    test(`leaveDomain of a ${who} finishes its open ${what}`, async (t) => {
      const { domain, fill, coordinator } = await started(t, {}, { nodes: ['a', 'b', 'c', 'z'] });
      await fill(3);
      domain.crash(await coordinator('k1'));
      const { actors, system } = who === 'caller' ? domain.node('z') : domain.nodes[0]!;
      const [isRight] = await domain.until(Promise.all([ask(actors), leaveDomain(system)]));
      t.true(isRight);
    });
  }
}
