/** This release goes on with the journals that release 0.5.0 has stored, from a log and from a snapshot. */
import test from 'ava';
import { explain, read } from '../../../../../actors/index.js';
import { callAs } from '../../../../../actors/objects/index.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { askingAt } from '../../../groups/admin/asking.js';
import { ann, places } from './forms.js';
import { numbered, spawnJournals, undone } from './journals.js';
import { startFrom, unpack } from './unpacking.js';

test('open journals go on, and failed ones wait for their retries', async (t) => {
  const groups = { directory: 'journals' };
  const domain = await testDomain({ nodes: [], groups, spawn: (system) => spawnJournals(system, true) });
  t.teardown(() => domain.stop());
  await domain.advance(60_000);
  startFrom(domain, unpack(t, 'journals-4'), 'journals');
  await domain.expectConverged();
  const ask = askingAt(domain, 'b');
  for (const place of places) {
    const orders = domain.node('b').actors[place];
    const stateOf = (key: string) => domain.until(read(orders.of(key), (state) => state));
    const { group } = explain(orders.of('failed'));
    const { rows } = await ask(group, 'failed.list', { offset: 0 });
    t.is(rows.length, 2);
    for (const { id } of rows) await ask(group, 'failed.retry', { id });
    await domain.until(callAs(orders.of('undone'), undone).pay('undo'));
    await domain.expectConverged();
    for (const key of ['sent', 'failed', 'middle', 'keyed', 'orphan']) {
      const user = key === 'keyed' || key === 'orphan' ? ann.id : undefined;
      t.deepEqual([await stateOf(key), await stateOf(`wallet of ${key}`)], [[0, 'before', user], ['paid']], key);
    }
    t.deepEqual(await stateOf('wallet of undone'), ['paid', 'refund', 'paid']);
    t.deepEqual(await stateOf('straggler'), ['slow']);
    const like = (number: number) => domain.until(callAs(orders.of('likes'), numbered(number)).add('like'));
    await t.throwsAsync(like(1), { message: /late duplicate/ });
    t.is(await like(2), 2);
  }
});
