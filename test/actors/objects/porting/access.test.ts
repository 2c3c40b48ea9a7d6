/** An `authorize` that names only older actions also refuses the newer ones that do the same. */
import test from 'ava';
import { encodeShown } from '../../../../actors/groups/admin/values.js';
import { askingAt } from '../../groups/admin/asking.js';
import { domainOf } from '../scripted.js';
import { partsIn, spawnPeople } from './people.js';

test('who may not read or change an object may not export or import it', async (t) => {
  let refused = '';
  const domain = await domainOf(t, {
    nodes: 1,
    groups: { authorize: (request) => !('operation' in request && request.operation?.action === refused) || 'no' },
    spawn: (system) => spawnPeople(system, 'people'),
  });
  await domain.expectConverged();
  const ask = askingAt(domain, 'a');
  const page = () => ask('people+0of1', 'objects.page', { shard: 0 });
  const rows = () => ask('people+0of1', 'actor.rows', { key: 'ann', collection: 'notes', range: encodeShown({}) });
  const parts = partsIn({ key: 'ann', state: {} });
  const write = () => ask('people', 'objects.import', { id: 'one', overwrites: true, parts });
  for (const [action, request] of [
    ['actor.keys', page],
    ['actor.get', page],
    ['actor.rows', page],
    ['actor.get', rows],
    ['actor.send', write],
  ] as const) {
    refused = action;
    await t.throwsAsync(request, { message: new RegExp(`refuses ${action}`) });
  }
  t.deepEqual((await page()).objects, []);
});
