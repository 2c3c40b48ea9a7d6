/** A short form of `npm run verify -- composing`, and a test of its oracle. */
import test from 'ava';
import { testDomain } from '../../../actors/testkit/index.js';
import { sweep } from '../../harness/tiers.js';
import type { Books } from './actor.js';
import { excuses } from './excuses.js';
import { faultsIn, type Outcome } from './oracle.js';
import { play } from './run.js';
import { metByCut } from './world.js';

for (const [seed, hasVoters] of sweep([
  [1, true],
  [2, true],
  [10, false],
] as const)) {
  test.serial(`npm run verify -- composing${hasVoters ? ' --voters' : ''} --seed ${seed}`, async (t) => {
    const { world, violation } = await play(seed, hasVoters);
    t.is(violation, undefined);
    t.true(world.counts.get('SEND')! > 0 && world.counts.get('TIMER')! > 0);
  });
}

test.serial('a crash may lose a send of a node whose replica had left and come back long before', async (t) => {
  const { world, violation } = await play(785_333_751, true);
  t.is(violation, undefined);
  t.deepEqual(
    world.excused.filter(({ covers }) => covers.includes('o24/0')).map(({ name }) => name),
    [excuses.lostNote],
  );
});

test('a cut also meets a node that has not been let in yet, but no other node of the larger side', async (t) => {
  const domain = await testDomain({ groups: { voters: 3 }, spawn: () => undefined });
  t.teardown(() => domain.stop());
  t.deepEqual(metByCut(domain, ['c']), ['c']);
  domain.crash('a');
  domain.start('a');
  t.deepEqual(metByCut(domain, ['c']), ['c', 'a']);
});

/** The faults if a source has sent `x` and `y`, and the target's state has these. */
function faultsWith(ids: string, lostAt = -Infinity, seen = ids): string[] {
  const outcome = (name: string, books: Partial<Books>, arrived = ''): Outcome => ({
    name,
    books: { sent: {}, got: {}, faults: [], ...books } as Books,
    witness: {
      made: new Map([...'xyz'].map((id) => [id, 5])),
      arrivals: new Map([...arrived].map((id) => [id, { from: 's', at: 5 }])),
    },
    lostAt,
  });
  const got = [...ids].map((id) => ({ id, previous: id === 'y' ? 'x' : undefined }));
  return faultsIn([outcome('s', { sent: { t: ['x', 'y'] } }), outcome('t', { got: { s: got } }, seen)], []);
}

test('the oracle sees a loss, a repetition, another order, and a send without a cause', (t) => {
  t.deepEqual(faultsWith('xy'), []);
  t.deepEqual(faultsWith('x'), ['s to t: y has never come']);
  t.deepEqual(faultsWith('x', -Infinity, 'xy'), ['s to t: the target has lost y']);
  t.deepEqual(faultsWith('xyy'), ['s to t: y has come twice']);
  t.deepEqual(faultsWith('yx'), ['s to t: y has come before x']);
  t.deepEqual(faultsWith('xyz'), ['s to t: z has come, and the source has lost its cause']);
  t.is(faultsWith('yz', 4, 'xyz').length, 2, 'a loss of history excuses nothing after it');
  t.deepEqual(faultsWith('x', 6), ['s to t: y has never come']);
  t.deepEqual(faultsWith('yz', 6, 'xyz'), [], 'groups that have begun anew');
});
