/** This release ends the transactions that release 0.5.0 has stored, and uses its indexes, from a log and from a snapshot. */
import test from 'ava';
import { domainOf } from '../../../objects/scripted.js';
import { spawnAtomic } from './atomic.js';
import { places } from './forms.js';
import { startFrom, unpack } from './unpacking.js';

test('a decided transaction commits, and an open one rolls back', async (t) => {
  const domain = await domainOf(t, {
    nodes: [],
    groups: { directory: 'atomic' },
    spawn: (system) => spawnAtomic(system),
  });
  await domain.advance(60_000);
  startFrom(domain, unpack(t, 'atomic-7'), 'atomic');
  await domain.expectConverged();
  for (const place of places) {
    const { users } = domain.node('b').actors[place];
    t.deepEqual((await domain.until(users.index('byPoints').list())).items, [
      { key: 'open', state: { name: 'open', points: 1 } },
      { key: 'decided', state: { name: 'decided 2', points: 3 } },
    ]);
    t.deepEqual(await domain.until(users.of('decided').names()), ['decided', 'decided 1', 'decided 2']);
    for (const name of ['open', 'decided 2'])
      await t.throwsAsync(domain.until(users.of('new').rename(name)), { name: 'NotUnique' });
    for (const name of ['open 2', 'decided']) await domain.until(users.of('new').rename(name));
  }
});
