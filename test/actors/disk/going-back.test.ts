/** No log gets format 5 while the last node of release 0.3.0 may only be restarting. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/host/registry.js';
import { multicast } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { folderMark, traitsMark } from '../../../lib/wire/capabilities.js';
import { spawnCounters } from './kept/shared.js';

const metadata = `{}${traitsMark({ voters: 0, isReturning: false }, 3)}${folderMark}`;

/** Three nodes, of which the first `c` says that it runs 0.3.0. A name's first letter is its machine. */
async function mixed(t: ExecutionContext) {
  const former = new Set(['c']);
  const spawn = (system: Ref<never>, name: string) => {
    if (former.delete(name)) Object.assign(hostOf(system).options, { metadata });
    return spawnCounters(system);
  };
  const shop = await testDomain({ groups: { directory: 'data' }, machine: (name) => name.charAt(0), spawn });
  t.teardown(() => shop.stop());
  /** The nodes that make a shared log under load. */
  const sharers = async (): Promise<string[]> => {
    await shop.expectConverged();
    for (let i = 0; i < 20; i++)
      await shop.until(Promise.all(shop.node('a').actors.map((ref) => multicast(ref, 1).durable)));
    return shop.nodes.map(({ name }) => name).filter((name) => shop.disk(name).files().join().includes('.wal'));
  };
  return { shop, sharers };
}

test('a process that starts after the last node of 0.3.0 has gone waits too, and the wait ends for good', async (t) => {
  const { shop, sharers } = await mixed(t);
  await shop.advance(700_000);
  t.deepEqual(await sharers(), []);
  await shop.leave('c');
  await shop.advance(500_000);
  shop.losePower('b');
  await shop.join('b2');
  t.deepEqual(await sharers(), []);
  await shop.advance(601_000);
  await shop.leave('b2');
  await shop.join('b3');
  t.deepEqual(await sharers(), ['a', 'b3']);
});

test('a process that takes over votes which name a node of 0.3.0 waits', async (t) => {
  const { shop, sharers } = await mixed(t);
  shop.crash('c');
  await shop.advance(3000);
  // that release writes nothing beside its folder
  shop.disk('c').wipe('data/.nact-groups.mixed');
  await shop.join('c');
  t.deepEqual(await sharers(), []);
});
