/** A host that gets a group in the middle of its split does not fetch the child's rows with it. */
import test from 'ava';
import { docBytes, docCount, filled } from './kit.js';

test('a new host fetches each row once, although the group splits', async (t) => {
  const { domain, docs, tap, expectWhole } = await filled(t);
  domain.start('d');
  await domain.advance(60_000);
  tap.before = 0;
  tap.delay = () => 300;
  const split = docs().split(0);
  await domain.advance(100);
  domain.crash('c');
  await domain.until(split);
  await expectWhole();
  t.is(Math.round((4 * tap.before) / (docCount * docBytes)) / 4, 1);
});
