/** Seeds of `history` that once failed, at moments that no staged test reaches. Each test sees its moment come. */
import test from 'ava';
import { play } from './run.js';

test.serial('J11: one claim of an excluded node does not add up with late packets from long before', async (t) => {
  const { problems, world } = await play(1_774_924_327, { setup: 'dynamic', leases: true });
  t.deepEqual(problems, []);
  const losers = world.domain.log.filter((line) => line.includes('both have confirmed writes'));
  t.deepEqual(losers.map((line) => /(\w) error/.exec(line)?.[1]).toSorted(), ['b', 'e']);
});
