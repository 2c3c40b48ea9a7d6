/** Stored rows split their groups early only for a spare host. */
import test from 'ava';
import { CachedTablet } from '../../../../../actors/storage/store/tablets/tablet.js';
import { placementOf } from '../../../sharding/kit.js';
import { docCount, filled } from './kit.js';

test('large groups split when a spare host comes', async (t) => {
  const { domain, docs, write, settled } = await filled(t);
  const groups = (): number | undefined => placementOf(docs())?.groups.length;
  await domain.until(docs().split(0));
  await settled();
  const tablet = { bytes: 40e6 };
  Object.defineProperty(CachedTablet.prototype, 'bytes', { get: () => tablet.bytes });
  await domain.until(write(docCount));
  await domain.advance(10_000);
  t.is(groups(), 2, 'three hosts have all rows anyway');

  tablet.bytes = 30e6;
  domain.start('d');
  await domain.advance(60_000);
  t.is(groups(), 2, 'each has less than 64 MiB');

  tablet.bytes = 40e6;
  await domain.until(write(docCount));
  await domain.advance(30_000);
  t.is(groups(), 4);
});
