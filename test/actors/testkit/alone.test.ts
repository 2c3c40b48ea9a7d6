/** The only member of a group keeps its state after a pause for which its node is excluded. */
// @alone because it loads the bundle
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { read, spawnReplicated, type GroupRef } from 'nact-groups';
import { testDomain } from 'nact-groups/testkit';

interface Actors {
  readonly own: GroupRef<number, number>;
  readonly shared: GroupRef<number, number>;
}

const add = (sum: number, n: number): number => sum + n;

test('the only member of a group keeps the state, as no other member can have a newer one', async (t) => {
  const spawn = (system: Ref<unknown>, name: string): Actors => ({
    own: spawnReplicated(system, add, `of-${name}`, { initialState: 0 }),
    shared: spawnReplicated(system, add, 'shared', { initialState: 0 }),
  });
  const domain = await testDomain({ spawn });
  const { own, shared } = domain.node('c').actors;
  dispatch(own, 7);
  dispatch(shared, 1);
  t.deepEqual([await domain.until(read(own, (sum) => sum)), await domain.until(read(shared, (sum) => sum))], [7, 1]);
  domain.pause('c');
  await domain.advance(5000);
  dispatch(domain.node('a').actors.shared, 1);
  domain.resume('c');
  await domain.expectConverged();
  t.deepEqual([await domain.until(read(own, (sum) => sum)), await domain.until(read(shared, (sum) => sum))], [7, 2]);
});
