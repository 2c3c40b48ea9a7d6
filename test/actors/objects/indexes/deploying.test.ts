/** Indexes that are added, changed, dropped and restored. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { explain, switchVersion, versions } from '../../../../actors/index.js';
import { lastBackup, restoreAnew, startRestored } from '../../operations/backup/office.js';
import { fail, nodes, seen } from '../scripted.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { byA, byB, type Card, keysOf, program, script, started, type Variant } from './kit.js';
import { expectIndexesEqualScan } from './scan.js';

const none: Variant = { indexes: {} };
const reloading = { nodes: 1, groups: { reload: true } };

for (const durable of sweep([false, true])) {
  const where = durable ? 'on disk' : 'in memory';

  test.serial(`a deploy adds, changes and drops an index, and a rollback brings it back, ${where}`, async (t) => {
    const { domain, fill, set, keys, rows } = await started(t, { durable }, { nodes: 2 }, none);
    const deploy = (indexes: Variant['indexes']) => domain.deploy(program({ indexes }, { durable }));
    await fill(50);
    t.deepEqual(rows(), []);
    await deploy({ x: byA });
    t.is(await keys({ limit: 2 }), 'k1 k2');
    await deploy({ x: ({ a }) => (a === 9 ? 0 : a) });
    t.is(await keys({ limit: 2 }), 'k9 k1');
    t.notRegex(domain.log.join(), phrases('and is built again'), 'the stamp has told of the edit');
    await deploy({});
    t.deepEqual(rows(), []);
    await set('k1', {});
    await deploy({ x: byA });
    t.is(await keys({ limit: 2 }), 'k2 k3');
  });

  test.serial(`an index of a new type needs no build, also if a flood comes first, ${where}`, async (t) => {
    let looks = 0;
    const variant: Variant = { indexes: { x: ({ a }) => (looks++, a) } };
    const { domain, cards, fill } = await started(t, { durable }, { nodes: 1 }, variant);
    await fill(200);
    t.is(await domain.until(cards().index('x').count()), 200);
    t.is(looks, 200);
  });

  secondTier.serial(`a build does not chase the objects that are appended meanwhile, ${where}`, async (t) => {
    const props = { durable, shards: 1 };
    const { domain, cards, fill, set } = await started(t, props, { ...reloading, nodes: 2 }, none);
    await fill(700);
    const looked: string[] = [];
    const variant: Variant = { indexes: { x: ({ a }, { key }) => (looked.push(key), a) } };
    for (const { system, name } of domain.nodes) program(variant, props)(system, name);
    const counted = cards().index('x').count({ from: 1 });
    await domain.until(() => looked.length > 8);
    // the schema remembers the listing of the last write
    await Promise.all(['z', 'zz'].map((key) => set(key, { a: 0 })));
    t.true(new Set(looked).size < 700);
    t.is(await domain.until(counted), 700);
    t.is(looked.filter((key) => key === 'z').length, 1);
  });

  secondTier.serial(`a build goes on where its coordinator has crashed, and its queries wait, ${where}`, async (t) => {
    const props = { durable, shards: 1 };
    const { domain, cards, fill, coordinator } = await started(t, props, { nodes, groups: { reload: true } }, none);
    await fill(500);
    const victim = await coordinator();
    const looked = new Set<string>();
    const variant: Variant = { indexes: { x: ({ a }, { key }) => (looked.add(key), a) } };
    for (const { system, name } of domain.nodes) program(variant, props)(system, name);
    const counted = cards().index('x').count();
    await domain.until(() => looked.size > 200);
    t.true(looked.size < 500);
    domain.crash(victim);
    looked.clear();
    t.is(await domain.until(counted), 500);
    t.true(looked.size < 490, `${looked.size}`);
  });
}

test.serial('a new version is indexed as upgraded, also for idle objects and live pages', async (t) => {
  const previous = { indexes: { x: byA } };
  const next = { ...previous, previous, version: 1, upgrade: ({ a }: Card) => ({ a: a === 29 ? 0 : a }) };
  const { domain, cards, fill, keys } = await started(t, { shards: 1 }, { nodes: 2 });
  await fill(30);
  await domain.deploy(program(next, { shards: 1, switchWhen: 'told' }));
  const pages = seen(cards().index('x').watch({ limit: 2 }));
  t.is(await keys({ limit: 2 }), 'k1 k2');
  await domain.until(switchVersion(cards()));
  await domain.until(() => versions(cards()).unneeded.includes(0) && pages.length > 1);
  t.deepEqual(pages.map(keysOf), ['k1 k2', 'k29 k1']);
  t.notRegex(domain.log.join(), phrases('and is built again'), 'the stamp has told of the upgrade');
});

test.serial('a unique index binds through the switch to a version with another function', async (t) => {
  const previous = { indexes: {}, unique: { x: byA } };
  const next = { indexes: {}, unique: { x: byB }, previous, version: 1, upgrade: ({ a }: Card) => ({ b: a }) };
  const { domain, cards, set } = await started(t, {}, { nodes: 2 }, previous);
  await domain.deploy(program(next, { switchWhen: 'told' }));
  await set('ann', { a: 1 });
  const slow = script((ctx, { sleep }) => sleep(2000).then(() => (ctx.state = { a: 1, b: 1 })));
  const late = [cards().of('bob').act(slow), cards().of('cat').transact(slow)].map((call) => call.catch(String));
  await domain.advance(100);
  await domain.until(switchVersion(cards()));
  for (const error of await domain.until(Promise.all(late))) t.regex(error as string, /NotUnique/);
  await set('dan', { b: 2 });
});

test.serial('a query by other code than its coordinator has fails, unless the revisions agree', async (t) => {
  const held = { indexes: { x: byA, pinned: { by: byA, revision: 1 } } };
  const asked: Variant = { indexes: { x: byB, y: byB, pinned: { by: (card) => card.a, revision: 1 } } };
  const { fill, keys } = await started(
    t,
    {},
    { spawn: (system, node) => program(node === 'z' ? asked : held, { timeout: 2000 })(system, node) },
  );
  await fill(2);
  await t.throwsAsync(keys(), { code: 'unavailable', message: /'x' of 'cards' has another function.*revision/ });
  await t.throwsAsync(keys({}, 'y'), { code: 'unavailable', message: /'y' of 'cards' is not in the code/ });
  t.is(await keys({}, 'pinned'), 'k1 k2');
});

test.serial('a sample finds a function that has changed behind its text', async (t) => {
  const calling = (helper: typeof byA): Variant => ({ indexes: { x: (card) => helper(card) } });
  const { domain, fill, keys } = await started(t, {}, { nodes: 2 }, calling(byA));
  await fill(40);
  await domain.deploy(program(calling(byB)));
  t.is(await keys({ limit: 2 }), 'k40 k39');
  t.regex(domain.log.join('\n'), /index 'x' now gives cards.of.* another key/);
});

for (const finder of ['a scrub', 'a call'])
  test.serial(`${finder} finds a changed helper that concerns one object`, async (t) => {
    const props = { shards: 1, durable: true };
    const calling = (helper: typeof byA): Variant => ({ indexes: { x: (card) => helper(card) } });
    const { domain, fill, keys, coordinator } = await started(t, props, reloading, calling(byA));
    await fill(60);
    await keys();
    program(
      calling(({ a }) => (a === 9 ? 0 : a)),
      props,
    )(domain.node('a').system, 'a');
    t.is(await keys({ limit: 1 }), 'k1', 'no query waits for all objects to be compared');
    await (finder === 'a call' ? coordinator('k9') : domain.advance(1000));
    t.is(await keys({ limit: 1 }), 'k9');
  });

test.serial('an old state that a new index cannot take is left out until it is mended', async (t) => {
  const { domain, fill, set, keys } = await started(t, {}, reloading);
  await fill(3);
  program({ indexes: { x: byA, y: ({ a }) => (a === 2 ? fail('not two') : a) } })(domain.node('a').system, 'a');
  t.is(await keys({}, 'y'), 'k1 k3');
  t.regex(domain.log.join('\n'), /cards.of\('k2'\).*not two/);
  t.is(await keys(), 'k1 k2 k3');
  await set('k2', { a: 4 });
  t.is(await keys({}, 'y'), 'k1 k3 k2');
});

test.serial('a build passes open runs and locks, and an earlier intent commits with the new entries', async (t) => {
  const { domain, cards, fill, keys } = await started(t, {}, reloading);
  await fill(3);
  let hasIntent = false;
  const call = cards()
    .of('k1')
    .transact(
      script(async (ctx, here) => {
        await here.cards.of('k2').set({ a: 0, b: 9 });
        hasIntent = true;
        await here.sleep(100);
        ctx.state.b = -9;
        return keysOf(await here.cards.index('x').list());
      }),
    );
  await domain.until(() => hasIntent);
  program({ indexes: { x: byB } })(domain.node('a').system, 'a');
  t.is(await domain.until(call), 'k3 k2 k1');
  t.is(await keys(), 'k1 k3 k2');
});

test.serial('a backup has no entry of a removed object, and a restore has all others', async (t) => {
  const variant: Variant = { indexes: { x: ({ note }) => note?.toUpperCase() } };
  const { domain, cards, fill, set } = await started(t, { durable: true }, { nodes: 1 }, variant);
  await fill(20, (n) => ({ note: `public ${n}` }));
  await set('a private key', { note: 'private note' });
  await domain.advance(35_000);
  await domain.until(cards().of('a private key').remove());
  const folder = await lastBackup(t, domain);
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  const text = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1')).join();
  t.deepEqual([/PUBLIC/.test(text), /private/i.test(text)], [true, false]);
  const next = await startRestored(t, [(await restoreAnew(t, folder)).directory], (system) =>
    program(variant, { durable: true })(system, 'a'),
  );
  t.is(await next.until(next.node('a').actors.index('x').count()), 20);
  await next.until(expectIndexesEqualScan(next.node('a').actors, variant));
});

test.serial('an edit under the same revision is found, even if it concerns one object', async (t) => {
  const { domain, fill, keys } = await started(t, { shards: 1 }, reloading, {
    indexes: { x: { by: byA, revision: 1 } },
  });
  await fill(30);
  program({ indexes: { x: { by: ({ a }) => (a === 29 ? 0 : a), revision: 1 } } }, { shards: 1 })(
    domain.node('a').system,
    'a',
  );
  t.is(await keys({ limit: 2 }), 'k29 k1');
});

test.serial('a live page outlasts a long time with other code', async (t) => {
  const props = { timeout: 1000 };
  const { domain, cards, set } = await started(t, props, reloading);
  const pages = seen(cards().index('x').watch());
  await domain.until(() => pages.length > 0);
  for (const x of [byB, byA]) {
    program({ indexes: { x } }, props)(domain.node('a').system, 'a');
    await set('k', { a: 1, note: x.name });
    await domain.advance(2000);
  }
  t.deepEqual(pages.map(keysOf), ['', 'k']);
  t.regex(domain.log.join(), /a live page waits.*another function/);
});

test.serial('explain names a new index until it is ready', async (t) => {
  const { domain, cards, fill } = await started(t, { replicas: 1 }, reloading, none);
  const explained = (): string => explain(cards()).waiting.join();
  await fill(200);
  const during = new Set<string>();
  program({ indexes: { x: ({ a }) => (during.add(explained()), a) } }, { replicas: 1 })(domain.node('a').system, 'a');
  await domain.until(cards().index('x').count());
  t.regex([...during].join(), /the index 'x' of 'cards' is not ready: this process still builds it in \d shards/);
  t.is(explained(), '');
});
