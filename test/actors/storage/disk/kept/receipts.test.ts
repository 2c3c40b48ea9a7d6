/** This release opens votes of format 8, and the paged receipts of shards' format 8. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { lastBackup, restoreAnew, startRestored } from '../../../operations/backup/office.js';
import { domainOf } from '../../../objects/scripted.js';
import { pagesAt, resultsUpTo, spawnTickets } from '../../../objects/stored/paged.js';
import { groups, keptCount } from './receipts.js';
import { startFrom, unpack } from './unpacking.js';

/** The nodes a, b and c, started on the kept directory. */
async function keptDomain(t: ExecutionContext) {
  const domain = await domainOf(t, { nodes: [], groups, spawn: (system) => spawnTickets(system) });
  await domain.advance(60_000);
  startFrom(domain, unpack(t, 'receipts-8'), 'receipts');
  await domain.expectConverged();
  return domain;
}

test('paged receipts answer the repetitions of their calls', async (t) => {
  const domain = await keptDomain(t);
  const { system, actors } = domain.node('b');
  t.true(pagesAt(system) >= 8);
  t.deepEqual(await domain.until(actors.drawAll(0, keptCount + 10)), resultsUpTo(keptCount + 10));
  await domain.advance(400_000);
  t.is(pagesAt(system), 0);
});

test('pages answer repetitions after a crash of all and a split, and go when their time is up', async (t) => {
  const domain = await keptDomain(t);
  const repeatAt = (name: string) => domain.until(domain.node(name).actors.drawAll(0, keptCount));
  for (const name of 'abc') domain.crash(name);
  for (const name of 'abc') domain.start(name);
  await domain.expectConverged();
  t.deepEqual(await repeatAt('c'), resultsUpTo(keptCount));
  await domain.until(domain.node('a').actors.desks.split(0));
  await domain.expectConverged();
  t.true(pagesAt(domain.node('c').system) >= 8);
  t.deepEqual(await repeatAt('b'), resultsUpTo(keptCount));
  await domain.advance(400_000);
  t.is(pagesAt(domain.node('c').system), 0);
  t.is(await domain.until(domain.node('a').actors.draw(keptCount - 1)), keptCount / 10 + 1);
});

test('a backup has the pages, without the results of a removed object', async (t) => {
  const domain = await keptDomain(t);
  await domain.until(domain.node('a').actors.desks.of('desk 7').close());
  t.deepEqual(await domain.until(domain.node('b').actors.draw(777)), resultsUpTo(keptCount)[777]);
  const backup = await lastBackup(t, domain);
  const files = readdirSync(backup, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const bytes = Buffer.concat(files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))));
  t.deepEqual([bytes.includes('secret of desk 4'), bytes.includes('secret of desk 7')], [true, false]);
  const { directory } = await restoreAnew(t, backup);
  const restored = await startRestored(t, [directory], (system) => spawnTickets(system));
  const { system, actors } = restored.node('a');
  t.deepEqual(await restored.until(Promise.all([784, 785].map(actors.draw))), resultsUpTo(786).slice(784));
  t.true(pagesAt(system) >= 8);
  await t.throwsAsync(restored.until(actors.draw(777)), { code: 'conflict' });
});
