/** The model check of the lease rule in its smallest worlds. `npm run verify -- explore --lease` searches larger ones. */
import test from 'ava';
import { mutantWorlds, search, small } from './search.js';

for (const newcomer of ['new', 'restarted'] as const) {
  test(`no configuration without a node is chosen while it has a lease; the newcomer is ${newcomer}`, (t) => {
    const { counterexample, leased, excluded } = search({ ...small, newcomer });
    t.is(counterexample, null);
    t.true(leased > 100 && excluded > 100, `${leased} states with a lease, ${excluded} after an exclusion`);
  });
}

test('a proposer that goes on granting is found by a shortest way', (t) => {
  const { counterexample } = search(mutantWorlds.find(({ without }) => without === 'exclusionBars')!);
  t.deepEqual(counterexample?.slice(3), [
    'b proposes {a b}',
    'b grants',
    'the grant of b arrives',
    '{a b} is chosen as configuration 1',
  ]);
});
