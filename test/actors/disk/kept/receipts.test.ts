/** This release opens votes of format 8, and the paged receipts of shards' format 8. */
import test from 'ava';
import { domainOf } from '../../objects/scripted.js';
import { pagesAt, resultsUpTo, spawnTickets } from '../../objects/stored/paged.js';
import { groups, keptCount } from './receipts.js';
import { startFrom, unpack } from './unpacking.js';

test('paged receipts answer the repetitions of their calls', async (t) => {
  const domain = await domainOf(t, { nodes: [], groups, spawn: (system) => spawnTickets(system) });
  await domain.advance(60_000);
  startFrom(domain, unpack(t, 'receipts-8'), 'receipts');
  await domain.expectConverged();
  const { system, actors } = domain.node('b');
  t.true(pagesAt(system) >= 8);
  t.deepEqual(await domain.until(actors.drawAll(0, keptCount + 10)), resultsUpTo(keptCount + 10));
  await domain.advance(400_000);
  t.is(pagesAt(system), 0);
});
