/** The flushes of many types share one room. */
import { dirname } from 'node:path';
import test from 'ava';
import { defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { FlushRoom } from '../../../../../actors/storage/store/tablets/flush-room.js';
import type { SimulatedDisk } from '../../../../../actors/testkit/disk.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { secondTier } from '../../../../harness/tiers.js';

const rowOf = (length: number) => new Map([['key', ['x'.repeat(length), 1] as const]]);

test('large tablets wait for room in their order, but never for one flush alone', async (t) => {
  const room = new FlushRoom();
  const large = rowOf(5_000_000);
  const inside = Array.from({ length: 24 }, (_, at) => room.enter(large, `type${at % 2}`));
  t.true(inside.every(({ turn }) => turn === undefined));
  const entered: string[] = [];
  void room.enter(large, 'a').turn?.then(() => entered.push('large'));
  void room.enter(rowOf(1), 'b').turn?.then(() => entered.push('small'));
  inside[0]!.leave();
  inside[0]!.leave();
  await Promise.resolve();
  t.deepEqual(entered, ['large']);
  inside[1]!.leave();
  await Promise.resolve();
  t.deepEqual(entered, ['large', 'small']);
});

test('the flushes of one store leave room for the others, and keep their order', async (t) => {
  const room = new FlushRoom();
  const large = rowOf(5_000_000);
  const paused = Array.from({ length: 32 }, () => room.enter(large, 'paused'));
  t.is(paused.filter(({ turn }) => turn === undefined).length, 16);
  const others = Array.from({ length: 9 }, () => room.enter(large, 'other'));
  t.is(others.filter(({ turn }) => turn === undefined).length, 8);
  const entered: string[] = [];
  void others[8]!.turn?.then(() => entered.push('other'));
  for (const at of [16, 17]) void paused[at]!.turn?.then(() => entered.push(`paused ${at}`));
  others[0]!.leave();
  paused[0]!.leave();
  await Promise.resolve();
  t.deepEqual(entered, ['other', 'paused 16']);
});

secondTier('types that flush at once take turns, and all reach their stores', async (t) => {
  const names = Array.from({ length: 26 }, (_, i) => `texts${i}`);
  const text = () =>
    defineObject({ state: () => '', methods: { fill: (ctx) => void (ctx.state = 'x'.repeat(530_000)) } });
  const domain = await testDomain({
    nodes: 1,
    groups: { directory: '/data' },
    spawn: (system) => names.map((name) => spawnObjects(system, text(), name, { durable: true, shards: 1 })),
  });
  t.teardown(() => domain.stop());
  const disk = domain.disk('a') as SimulatedDisk;
  const stores = () => new Set(disk.files().flatMap((file) => (file.includes('.rows/') ? dirname(file) : []))).size;
  const release = disk.hold(({ kind, path }) => kind === 'sync' && path.includes('.rows'));
  await domain.until(Promise.all(domain.node('a').actors.map((type) => type.of('only').fill())));
  await domain.advance(4000);
  t.is(stores(), 24);
  release();
  await domain.advance(4000);
  t.is(stores(), names.length);
});
