/** A domain that a newcomer brings to its `minimumNodes` listens for another history before it has groups (Q6). */
import test from 'ava';
import { filter, firstValueFrom } from 'rxjs';
import { domain, type GroupsOptions } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { Site } from './site.js';

for (const lag of [0, 25, 50, 75]) {
  test(`a newcomer does not complete an older domain without writes: ${lag} ms into a heartbeat`, async (t) => {
    const site = await Site.open('', { minimumNodes: 2 });
    site.split('a', 'bc');
    site.start('abc');
    await site.write('b', 'first');
    await site.stop('c');
    await site.domain.advance(1000 + lag);
    site.split();
    site.start('c');
    t.deepEqual(await site.list('c'), ['first']);
  });
}

/** Node a waits alone for its minimum of two. `add` resolves when a further node is in its domain. */
async function waiting(detector: GroupsOptions['detector'] = {}) {
  const groups = { minimumNodes: 2, detector };
  const shop = await testDomain({ nodes: [], groups, spawn: (system) => sharedMap(system, 'm') });
  let isReady = false;
  shop.startApart('a', 'a');
  const { actors, system } = shop.node('a');
  void actors.ready().then(() => (isReady = true));
  await shop.advance(3000);
  const add = (name: string): Promise<unknown> => {
    shop.startApart(name, name);
    const views = domain(system).views.pipe(filter(({ nodes }) => nodes.some((node) => node.name === name)));
    return shop.until(firstValueFrom(views));
  };
  return { shop, add, isReady: () => isReady };
}

test.serial('nodes that come and go do not prolong the listening', async (t) => {
  const { shop, add, isReady } = await waiting();
  await add('b');
  for (const name of 'cdefg') {
    await add(name);
    await shop.advance(200);
    await shop.leave(name);
  }
  t.true(isReady());
});

test.serial('a domain may shrink below its minimum while it listens', async (t) => {
  const { shop, add, isReady } = await waiting();
  await add('b');
  await shop.leave('b');
  await shop.advance(2000);
  t.true(isReady());
});

test.serial('a stated discovery bounds the listening', async (t) => {
  const { shop, add, isReady } = await waiting({ timeout: 20_000, heartbeat: 100, discovery: 100 });
  await add('b');
  await shop.advance(1000);
  t.true(isReady());
});

test('a node that leaves while the domain listens first sends what it has queued', async (t) => {
  const site = await Site.open('', { minimumNodes: 2 });
  site.start('a');
  await site.domain.advance(3000);
  site.start('b');
  await site.form('ab');
  const sent = t.notThrowsAsync(site.send('b', 'first'));
  await site.stop('b');
  await sent;
  t.deepEqual(await site.list('a'), ['first']);
});
