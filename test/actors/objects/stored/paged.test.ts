/** Receipts in pages, which old logs and snapshots hold, keep each promise of those with rows. */
import test from 'ava';
import { defaultCodec } from '../../../../actors/storage/codec/codec.js';
import { noRefs } from '../../../../actors/storage/codec/wire-format.js';
import { digestOf } from '../../../../actors/objects/model/origin.js';
import {
  addReceipt,
  dropReceipt,
  expireReceipts,
  heapBytesOf,
  putReceipt,
  receiptIn,
} from '../../../../actors/objects/replica/receipts.js';
import type { Rows } from '../../../../actors/objects/replica/rows/rows.js';
import { emptyStored } from '../../../../actors/objects/replica/stored/data.js';
import { PrintFilter, printOf } from '../../../../actors/legacy/receipt-prints.js';
import { TabletStore } from '../../../../actors/objects/replica/stored/store.js';
import { StoredRows } from '../../../../actors/objects/replica/stored/stored-rows.js';
import { Tablets } from '../../../../actors/storage/store/tablets/tablets.js';
import { chance, createRandom, pick } from '../../../../transport/simulation/random.js';
import { ColdTablet } from '../cold/tablet.js';

const codec = defaultCodec(noRefs);
const store = new TabletStore(codec, new Tablets());

test('any work gives the same receipts with pages and without, on cold rows and after restarts', async (t) => {
  const random = createRandom(1);
  const [plain, coldData] = [store.rowsOf(emptyStored()), emptyStored()];
  const cold = new StoredRows(
    coldData,
    new ColdTablet(coldData.$tablet, { wait: () => Promise.resolve(), complain() {} }),
    codec,
  );
  let warm = emptyStored();
  const everywhere = async (work: (rows: Rows, isPaged: boolean) => unknown): Promise<void> => {
    const expected = work(plain, false);
    for (const rows of [cold, store.rowsOf(warm)]) {
      const run = (): unknown => work(rows, true);
      t.deepEqual(await rows.load(run, run), expected);
    }
  };
  // some ids share their prints
  const idOf = (call: number): string => digestOf(String(call >> 1)) + String(call);
  const userOf = (call: number): string => `user ${call % 3}`;
  const sweep = async (tick: number): Promise<void> => {
    for (const rows of [plain, cold, store.rowsOf(warm)]) {
      const expire = (): boolean => (expireReceipts(rows, tick), rows.expiry!.isBehind(tick));
      while (await rows.load(expire, expire));
    }
  };
  for (let call = 0, tick = 0; call < 4000; call++) {
    const receipt = {
      digest: 'd',
      answer: ['result', call] as const,
      until: tick + (call % 1000 < 950 ? 2 : pick(random, [1, 3])),
    };
    await everywhere((rows, isPaged) =>
      addReceipt(rows, userOf(call), idOf(call), { ...receipt, lead: `l${call}` }, isPaged),
    );
    const old = call - pick(random, [0, 1, 40, 333, 1500, -1]);
    if (chance(random, 0.03) && old <= call)
      await everywhere((rows) => putReceipt(rows, userOf(old), idOf(old), receipt));
    if (chance(random, 0.03)) await everywhere((rows) => dropReceipt(rows, userOf(old), idOf(old)));
    await everywhere((rows) => [receiptIn(rows, userOf(old), idOf(old)), rows.counters.receiptBytes]);
    if (call % 700 !== 699) continue;
    await sweep(++tick);
    t.deepEqual(warm, coldData);
    warm = codec.decode(codec.encode(warm)) as typeof warm;
  }
  await sweep(Infinity);
  t.like(warm, { paged: undefined, counters: { receiptBytes: 0 }, $tablet: { changes: new Map() } });
});

test('a load fetches all that several changes of one commit read', async (t) => {
  const data = emptyStored();
  const rows = new StoredRows(
    data,
    new ColdTablet(data.$tablet, { wait: () => Promise.resolve(), complain() {} }),
    codec,
  );
  const receipt = { digest: 'd', answer: ['result', 1] as const, until: 1 };
  const add = (call: number): void => addReceipt(rows, '', digestOf(String(call)), receipt, true);
  const find = (call: number): boolean => receiptIn(rows, '', digestOf(String(call))) !== undefined;
  for (let call = 0; call < 64 * 32; call++) add(call);
  const found: boolean[][] = [];
  // the first closes a page
  const addAndFind = (): void => {
    add(64 * 32);
    found.push([64 * 32 - 1, 64 * 32, 5].map(find));
  };
  await rows.load(addAndFind, addAndFind);
  t.deepEqual(found.at(-2), [true, true, true], 'the last dry run finds what the real run finds');
  const sweepOften = (): void => [1, 2, 3, 4, 5].forEach(() => expireReceipts(rows, 1));
  await rows.load(sweepOften, sweepOften);
  t.like(data, { paged: undefined, counters: { receiptBytes: 0 } });
});

test('the budget of the heap counts the prints of pages, until they end', (t) => {
  const data = emptyStored();
  const rows = store.rowsOf(data);
  for (let call = 0; call < 3200; call++)
    addReceipt(rows, '', digestOf(String(call)), { digest: 'd', answer: ['result', 1], until: 1 }, true);
  const printBytes = [...data.paged!.prints].flat().join('').length;
  t.true(printBytes > 3200 && heapBytesOf(rows) > printBytes && heapBytesOf(rows) < 20 * 3200);
  while (rows.expiry!.isBehind(1)) expireReceipts(rows, 1);
  t.is(heapBytesOf(rows), 0);
});

test('a new call seldom finds its print among those of others', (t) => {
  const prints = Array.from({ length: 40_000 }, (_, call) => printOf(digestOf(String(call))));
  const filter = new PrintFilter(prints.slice(0, 10_000));
  t.false(filter.add(prints.slice(10_000, 20_000).join('')));
  t.true(prints.slice(0, 20_000).every((print) => filter.mayHave(print)));
  t.true(prints.slice(20_000).filter((print) => filter.mayHave(print)).length < 20_000 / 50);
});
