/** The phases of an index, and the catalogs that its transitions store. */
import test from 'ava';
import { ShardCatalog } from '../../../../actors/objects/indexes/catalog.js';
import type { IndexSet } from '../../../../actors/objects/indexes/index-set.js';
import { assertTransition } from '../../../../actors/objects/indexes/phases.js';

const plain = { name: 'p', stamp: 'a b' };
const unique = { name: 'u', stamp: 'c d unique' };
const stamps = [plain, unique].map(({ name, stamp }) => [name, stamp] as const);
const both = { indexes: [plain, unique], unique: [unique], stamps } as unknown as IndexSet;
const none = { indexes: [], unique: [], stamps: [] } as unknown as IndexSet;
const broken = { name: 'BrokenInvariant' };

/** A term that begins with this catalog. */
function termWith(stored?: object) {
  const shard = { text: stored && JSON.stringify(stored), millis: 0, isBlocked: false };
  const coordinator = {
    rows: { items: { get: () => shard.text } },
    env: { elapsed: () => shard.millis },
    term: {
      shard: 0,
      commit(_key: string, [{ text }]: [{ text: string | undefined }]): void {
        shard.text = text;
      },
    },
  };
  const catalog = new ShardCatalog(coordinator as never, () => shard.isBlocked);
  return { shard, catalog, phases: () => `${catalog.phaseOf('p')} ${catalog.phaseOf('u')}` };
}

test('new indexes go through their phases, and the catalog goes with the last of them', async (t) => {
  const { shard, catalog, phases } = termWith();
  t.is(phases(), 'absent absent');
  catalog.restartBuild(both, { unbuilt: ['p', 'u'], shifted: [] });
  catalog.noteSample();
  t.is(phases(), 'building building');
  shard.millis = 1000;
  shard.isBlocked = true;
  t.is(phases(), 'building building', 'no lookup passes an earlier intent');
  shard.isBlocked = false;
  t.is(phases(), 'building overdue');
  catalog.shift('u');
  catalog.advance('k');
  t.is(phases(), 'building shifted');
  t.is(shard.text, JSON.stringify({ isInDoubt: true, stamps, unbuilt: ['p', 'u'], shifted: ['u'], from: 'k' }));
  catalog.completeBuild();
  await catalog.bind('u', Promise.resolve(false));
  t.is(phases(), 'ready unbound');
  const bound = catalog.bind('u', Promise.resolve(true));
  t.is(phases(), 'ready binding');
  await bound;
  t.is(phases(), 'ready ready');
  t.is(shard.text, JSON.stringify({ isInDoubt: true, bound: ['u'], stamps, unbuilt: [] }));
  catalog.restartBuild(none, { unbuilt: [], shifted: [] });
  t.is(phases(), 'absent absent');
  catalog.noteSample();
  catalog.completeBuild();
  t.is(shard.text, undefined);
});

test('a term samples what is built, and a new build ends a binding', async (t) => {
  const { catalog, phases } = termWith({ stamps, unbuilt: [] });
  t.is(phases(), 'sampling sampling');
  catalog.noteSample();
  const bound = catalog.bind('u', Promise.resolve(true));
  catalog.resumeBuild();
  await bound;
  catalog.noteSample();
  t.is(phases(), 'ready unbound');
});

test('an inconsistent catalog and an unlisted transition break invariants', (t) => {
  t.throws(() => termWith({ stamps, unbuilt: ['u'], bound: ['u'], from: '' }), broken);
  t.throws(() => termWith({ stamps, unbuilt: [] }).catalog.shift('u'), broken);
  const unbuilt = { stored: { stamps, unbuilt: ['p'], from: '' }, hasSampled: true, bindings: [] };
  const built = { ...unbuilt, stored: { stamps, unbuilt: [] } };
  t.notThrows(() => assertTransition('completion', unbuilt, built, false));
  t.throws(() => assertTransition('step', unbuilt, built, false), { message: /from building to ready/ });
});
