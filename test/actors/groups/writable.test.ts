/** `isWritable` follows a node from its start to its end. */
import test from 'ava';
import { type Ref, start, stop } from 'nact';
import { InvalidOption, isWritable, leave, leaveDomain, NotInDomain, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';

const add = (sum: number, n: number): number => sum + n;
const spawn = (system: Ref<unknown>) => spawnReplicated(system, add, 'sum', { initialState: 0 });

test('a node is writable only while it is in a domain with a quorum', async (t) => {
  const domain = await testDomain({ nodes: 2, spawn });
  t.teardown(() => domain.stop());
  const { system, actors } = domain.start('c');
  const both = () => [isWritable(system), isWritable(actors)];
  t.deepEqual(both(), [false, false], 'starting');
  await domain.expectConverged();
  t.deepEqual(both(), [true, true]);
  domain.partition(['a', 'b'], ['c']);
  await domain.advance(3000);
  t.deepEqual(both(), [false, false], 'wedged');
  t.true(isWritable(domain.node('a').system));
  domain.heal();
  await domain.until(() => isWritable(system));
  domain.pause('c');
  await domain.advance(3000);
  t.deepEqual(both(), [false, false], 'before it knows of its exclusion');
  domain.resume('c');
  await domain.until(() => isWritable(system));
  const left = leaveDomain(system);
  t.deepEqual(both(), [false, false], 'leaving');
  await domain.until(left);
  t.deepEqual(both(), [false, false], 'left');
});

test('a node that waits for more nodes is not writable', async (t) => {
  const domain = await testDomain({ nodes: [], spawn: () => undefined, groups: { voters: 2 } });
  t.teardown(() => domain.stop());
  const { system } = domain.start('a');
  await domain.advance(5000);
  t.false(isWritable(system));
  domain.start('b');
  await domain.until(() => isWritable(system));
});

test('a system is not writable while a replicated member lacks its state, but may lose a member', async (t) => {
  const domain = await testDomain({ nodes: 1, spawn });
  t.teardown(() => domain.stop());
  const { system, actors } = domain.node('a');
  const late = spawnReplicated(system, add, 'late', { initialState: 0 });
  t.deepEqual([system, actors, late].map(isWritable), [false, true, false]);
  await domain.until(() => isWritable(system));
  const left = leave(late);
  t.deepEqual([system, actors, late].map(isWritable), [true, true, false]);
  await domain.until(left);
});

test('isWritable names what is no ref, or in no domain', (t) => {
  t.throws(() => isWritable('shop' as never), { instanceOf: InvalidOption, message: /not 'shop'/ });
  const system = start();
  t.throws(() => isWritable(system), { instanceOf: NotInDomain });
  stop(system);
});
