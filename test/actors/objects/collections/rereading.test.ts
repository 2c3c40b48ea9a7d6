/** What a watched range costs its holder. */
import test from 'ava';
import { watchRange } from '../../../../actors/objects/index.js';
import { coldProps } from '../cold/rows.js';
import { seen } from '../scripted.js';
import { type Script, started } from './shelves.js';

test('a watched range is read again only after a write to its collection, or a removal', async (t) => {
  let reads = 0;
  const props = coldProps([0], { onRange: ({ from }) => from.startsWith('ci') && (reads += 1) });
  const { domain, shelves, run } = await started(t, props);
  const readsFor = async (f: Script): Promise<number> => {
    reads = 0;
    await run(f);
    await domain.advance(200);
    return reads;
  };
  await run((ctx) => ctx.collections.a.set(1, 'one'));
  const pages = seen(watchRange(shelves.of('k'), 'a', { after: 0 }));
  await domain.advance(200);
  t.is(await readsFor((ctx) => (ctx.state += 1)), 0);
  t.is(await readsFor((ctx) => ctx.collections.ab.set(1, 'other')), 0);
  t.not(await readsFor(({ collections: { a, ab } }) => [ab, a].forEach((each) => each.set(2, 'two'))), 0);
  await readsFor((ctx) => ctx.collections.a.delete(1));
  await readsFor((ctx) => ctx.remove());
  t.deepEqual(pages.map(String), ['1,one', '1,one,2,two', '2,two', '']);
});
