/** Each major version of Keyv gets from the store what it gets from its own, and reports the store's errors in its way. */
import { readFileSync } from 'node:fs';
import test from 'ava';
import Keyv from 'keyv';
import { Keyv as Keyv6 } from 'keyv6';
import { KeyvStore } from '../../../../actors/web/adapters/keyv.js';
import { environment, memoryHub, NotAMember } from '../../../../actors/index.js';
import { sharedMap } from '../../../../actors/toolkit/index.js';
import { cuttable, system } from '../../../harness/systems.js';
import { eventually } from '../../../harness/waiting.js';

/** `npm run verify -- releases` installs other versions as `keyv`. */
const manifest = readFileSync(new URL('../../../../../node_modules/keyv/package.json', import.meta.url), 'utf8');
const installed = parseInt((JSON.parse(manifest) as { version: string }).version);
const classes = new Map([[6, Keyv6 as unknown as typeof Keyv]]).set(installed, Keyv);

/** The results of all calls that this version has. */
async function useAll(keyv: Keyv, major: number): Promise<unknown[]> {
  const results: unknown[] = [];
  const entries = ['x', 'y', 'z'].map((key) => ({ key, value: key, ttl: 600_000 }));
  results.push(
    await keyv.set('a', { tea: Buffer.from('3') }),
    await keyv.set('b', 0, 600_000),
    await keyv.set('c', ''),
  );
  results.push(await keyv.get(['a', 'b', 'absent']), await keyv.has('c'), await keyv.has('absent'));
  results.push(await keyv.delete(['a', 'b']), await keyv.delete(['c', 'absent']), await keyv.delete('c'));
  if (major >= 5) {
    results.push(await keyv.setMany(entries), await keyv.hasMany(['x', 'absent']), await keyv.getMany(['y', 'absent']));
    results.push(await keyv.deleteMany(['x', 'absent', 'y', 'x']), await keyv.deleteMany([]));
  }
  await keyv.set('last', null);
  for await (const entry of keyv.iterator?.(undefined) ?? []) results.push(entry);
  await keyv.clear();
  return [...results, await keyv.get<unknown>('last')];
}

/** A store with shards iterates in the order of its keys. */
function sorted(results: unknown[]): unknown[] {
  const isEntry = (result: unknown) => Array.isArray(result) && ['z', 'last'].includes(result[0] as string);
  return [...results.filter((result) => !isEntry(result)), ...results.filter(isEntry).sort()];
}

for (const [major, Class] of classes) {
  test.serial(`Keyv ${major} gets the same results with shards`, async (t) => {
    const node = system(t, memoryHub(), 'a');
    const open = (namespace: string) => new Class({ store: new KeyvStore(node, { shards: 1 }), namespace });
    await open('other').set('last', 'kept');
    t.deepEqual(
      await useAll(open('shop'), major).then(sorted),
      await useAll(new Class({ namespace: 'shop' }), major).then(sorted),
    );
    t.is(await open('other').get('last'), 'kept');
  });

  test.serial(`Keyv ${major} gets the results that its own store gives`, async (t) => {
    const node = system(t, memoryHub(), 'a');
    const open = (options: object) => new Class({ store: new KeyvStore(node), ...options });
    await open({ namespace: 'other' }).set('last', 'kept');
    for (const options of [{}, { namespace: 'shop' }]) {
      t.deepEqual(await useAll(open(options), major), await useAll(new Class(options), major));
    }
    t.is(await open({ namespace: 'other' }).get('last'), 'kept');

    await open({ namespace: 'brief' }).set('tea', 3, 3_600_000);
    const map = sharedMap(node, 'keyv');
    const { expiresAt = 0 } = map.entry([...map.keys()].find((key) => key.endsWith('tea')) ?? '') ?? {};
    t.is(Math.round((expiresAt - Date.now()) / 60_000), 60);
  });

  test.serial(`Keyv ${major} reports errors as the manual says`, async (t) => {
    const store = new KeyvStore(system(t, memoryHub(), 'a'));
    await store.disconnect();
    const failed = { instanceOf: NotAMember };
    const keyv = new Class({ store, throwOnErrors: major === 5 });
    await t.throwsAsync(keyv.get('tea'), failed);
    await t.throwsAsync(keyv.set('tea', 3), failed);
    if (major < 5) return;
    const hiding = new Class({ store });
    if (major >= 6) hiding.on('error', (error) => t.true(error instanceof NotAMember));
    t.deepEqual([await hiding.get('tea'), await hiding.set('tea', 3)], [undefined, false]);
  });
}

test.serial('a local read gives no entry past its end, even while nothing can expire', async (t) => {
  const { hub, cut } = cuttable(t);
  const nodes = ['a', 'b', 'c'].map((name) => system(t, hub, name));
  const stores = nodes.map((node) => new KeyvStore(node, { linearizable: false }));
  await Promise.all(stores.map((store) => store.ready()));
  const [node, store] = [nodes[2]!, stores[2]!];
  const keyv = new Keyv6(store, { checkExpired: false });
  await Promise.all([keyv.set('tea', 3, 300), keyv.set('rum', 5)]);
  const end = environment(node).now() + 300;
  cut(node);
  await eventually(() => environment(node).now() > end + 5, 'the end of the entry');
  t.deepEqual(await keyv.getMany(['tea', 'rum']), [undefined, 5]);
});
