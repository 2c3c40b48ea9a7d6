/** Seeds of `history` that once failed, at moments that no staged test reaches. Each test sees its moment come. */
import test from 'ava';
import { only } from './facts.js';
import { play } from './run.js';

test.serial('J11: one claim of an excluded node does not add up with late packets from long before', async (t) => {
  const { problems, world } = await play(1_774_924_327, { setup: 'dynamic', leases: true });
  t.deepEqual(problems, []);
  const losers = world.domain.log.filter((line) => line.includes('both have confirmed writes'));
  t.deepEqual(losers.map((line) => /(\w) error/.exec(line)?.[1]).toSorted(), ['b', 'e']);
});

test.serial('a loser that stops for its logs counts as stopping until it has ended', async (t) => {
  const { problems, world } = await play(25, { setup: 'dynamic', disks: true, durable: true });
  t.deepEqual(problems, []);
  const facts = only(world.facts, 'stopping', 'ended').filter(({ process }) => process === 'e2');
  t.like(facts, [{ kind: 'stopping' }, { kind: 'ended', how: 'displaced' }]);
});
