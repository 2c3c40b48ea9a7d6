/** Seeds of `npm run verify -- deploys` that change the shapes of objects, and a test of its oracle. */
import test from 'ava';
import { sweep } from '../../harness/tiers.js';
import { play } from './run.js';
import type { Card } from './shapes/fields.js';
import { faultsIn } from './shapes/oracle.js';
import { firstRelease } from './shapes/releases.js';
import type { Write } from './shapes/writes.js';

const situations = [
  'releases that raise both versions',
  'changed units with a version',
  'transactions that met both sides of a switch',
  'added fields without a version',
  'sends that met older code',
  'writes refused for an unknown field',
  'writes refused as not unique',
  'rollouts that halted',
  'strikes at a migration',
  'releases without upgrade after a migration',
];

for (const [seed, wanted] of sweep<readonly [number, readonly string[]]>(
  [
    [2425, situations],
    [165, ['rewrites by old code of a value with a new field']],
  ],
  [],
))
  test.serial(`npm run verify -- deploys --seed ${seed}`, async (t) => {
    const { world, violation } = await play(seed);
    const missing = wanted.filter((situation) => !world.counts.has(situation));
    t.is(violation, undefined);
    t.deepEqual(missing, []);
  });

/** What differs from one card `k` that has taken one confirmed patch. */
interface Flaws {
  readonly write?: Partial<Write>;
  readonly state?: Card;
  readonly page?: { readonly items?: []; readonly isIncomplete?: true };
  /** Adds a second card, which has taken the same patch. */
  readonly hasTwin?: boolean;
}

function faultWith({ write, state, page, hasTwin }: Flaws): string | undefined {
  const keys = hasTwin ? ['k', 'l'] : ['k'];
  const numbers = { title: 7, handle: 1 };
  const items = keys.map((key) => ({ key, state: { ...numbers, log: [[`w${key}`, 0]], ...state } }));
  return faultsIn({
    release: firstRelease(),
    writes: keys.map((key) => ({
      id: `w${key}`,
      kind: 'patch',
      type: 'cards',
      key,
      numbers,
      outcome: 'confirmed',
      ...write,
    })),
    objects: { cards: items.map((item) => ({ key: item.key, state: [0, item.state], rows: new Map() })), copies: [] },
    pages: { cards: { items, cursor: undefined, ...page }, copies: { items: [], cursor: undefined } },
    isAtRest: true,
  })[0];
}

test('the oracle of shapes sees lost and refused writes, other shapes, gaps in an index and doubled values', (t) => {
  const entry = ['wk', 0];
  t.is(faultWith({}), undefined);
  t.is(faultWith({ state: { log: [] } }), 'wk at cards/k is lost');
  t.is(faultWith({ state: { log: [entry, entry] } }), 'wk at cards/k is taken twice');
  t.is(faultWith({ state: { title: -1 } }), 'cards/k has -1 in title, not 7 from patch wk');
  t.is(faultWith({ state: { title: '7' } }), "cards/k has another shape than version 0: title is '7'");
  t.is(faultWith({ state: { heading: 7 } }), 'cards/k has another shape than version 0: heading is 7');
  t.is(faultWith({ write: { key: 'other' } }), 'wk at cards/k has no cause');
  t.is(faultWith({ write: { outcome: 'refused' } }), 'wk was refused, and is at cards/k');
  t.is(faultWith({ write: { kind: 'send', to: 'c' } }), 'the send wk to copies/c is lost');
  t.is(faultWith({ write: { kind: 'copy', to: 'c' } }), 'the copy wk to copies/c is lost');
  t.is(faultWith({ page: { items: [] } }), 'the index of cards lists , not k');
  t.is(faultWith({ page: { isIncomplete: true } }), 'the index of cards is incomplete');
  t.is(faultWith({ hasTwin: true }), 'the unique value 1 of cards/k is doubled in l');
});
