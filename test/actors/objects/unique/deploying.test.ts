/** Unique indexes that are added, changed and dropped. */
import test from 'ava';
import { fail, nodes, upTo } from '../scripted.js';
import { program, started, usual, type Variant, verdictOf } from './kit.js';

const none: Variant = {};
const exact: Variant = { unique: { email: ({ email }) => email } };
const reloading = { nodes: 1, groups: { reload: true } };

test.serial('old duplicates are named until they are mended, also by the next coordinator', async (t) => {
  const props = { durable: true };
  const { domain, of, set, verdicts, explained } = await started(t, props, { nodes: 2 }, exact);
  await verdicts(of('ann').set('xy'), of('bob').set('XY'));
  for (const _ of upTo(2)) {
    await domain.deploy(program(usual, props));
    await domain.advance(10_000);
    for (const text of [explained(), domain.log.join()])
      t.regex(text, /unique index 'email' of 'users' has duplicates: 'xy' is in users.of\('ann'\), users.of\('bob'\)/);
  }
  t.deepEqual(
    [await set('bob', 'Xy'), await set('cat', 'xy'), await set('ann'), await set('cat', 'xy')],
    ['ok', 'taken', 'ok', 'taken'],
  );
  await domain.advance(30_000);
  t.notRegex(explained(), /duplicates/);
});

test.serial('a claim waits for a short build, and a dropped index refuses nothing', async (t) => {
  const { domain, of, set, verdicts } = await started(t, { shards: 1, durable: true }, reloading, none);
  const load = (variant: Variant) => program(variant, { shards: 1, durable: true })(domain.node('a').system, 'a');
  await verdicts(...upTo(200).map((n) => of(`k${n}`).set(`e${n}`)));
  load(usual);
  t.is(await set('ann', 'e99'), 'taken');
  load(none);
  t.is(await verdicts(of('ann').set('e99'), of('k1').set()), 'ok ok');
  load(usual);
  t.is(await set('bob', 'e1'), 'ok');
});

test.serial('a plain index that becomes unique is searched to its end', async (t) => {
  const { domain, of, set, verdicts, listed, explained } = await started(t, {}, reloading, {
    indexes: usual.unique,
  });
  // the two lie on both sides of the end of a page
  await verdicts(...upTo(1001).map((n) => of(`k${n}`).set(n < 1000 ? `e${n}` : 'z')));
  await listed();
  program(usual)(domain.node('a').system, 'a');
  t.is(await set('ann', 'z'), 'taken');
  await domain.advance(5000);
  t.regex(explained(), /'z' is in/);
});

test.serial('a duplicate by a run of the old code is named, although it commits after the build', async (t) => {
  const { domain, set, plain, verdicts, listed, explained } = await started(t, {}, reloading, none);
  await set('ann', 'x');
  const late = plain('bob', (ctx, { sleep }) => sleep(8000).then(() => (ctx.state.email = 'x')));
  await domain.advance(100);
  program(usual)(domain.node('a').system, 'a');
  t.is(await listed(), 'ann:x');
  t.is(await verdicts(late), 'ok');
  await domain.advance(3000);
  t.regex(explained(), /'x' is in/);
});

test.serial('calls go on while a deploy adds the index, and each duplicate is named', async (t) => {
  const { domain, of, ways, split, explained, expectRest } = await started(
    t,
    {},
    { nodes, groups: { reload: true } },
    none,
  );
  await split();
  const doubled: string[] = [];
  const setTwice = async (email: string, way: (typeof ways)[number]): Promise<void> => {
    const verdicts = await Promise.all([of(`one ${email}`).set(email), way(`other ${email}`, email)].map(verdictOf));
    if (!verdicts.includes('taken')) doubled.push(email);
  };
  for (const name of ['z', 'a', 'b', 'c']) {
    program(usual)(domain.node(name).system, name);
    await domain.until(Promise.all(ways.map((way, at) => setTwice(name + at, way))));
    await domain.advance(2000);
  }
  await domain.advance(12_000);
  t.deepEqual([...new Set(explained().match(/\w+(?=' is in)/g))].sort(), doubled.toSorted());
  t.regex(doubled.join(), /^z[^c]*$/);
  await expectRest();
});

test.serial('a caller keeps its value although a second index fails for its state', async (t) => {
  const { domain, set, atomic, verdicts } = await started(t, {}, reloading);
  await set('ann', 'x');
  const phone = (_: unknown, { key }: { key: string }) => (key === 'ann' ? fail() : undefined);
  program({ unique: { ...usual.unique, phone } })(domain.node('a').system, 'a');
  t.is(await verdicts(atomic('ann', (_, { of }) => of('bob').set('x'))), 'taken');
});
