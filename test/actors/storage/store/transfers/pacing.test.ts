/** How much a donor reads at once, and how soon a failed prefetch tries again. */
import test, { type ExecutionContext } from 'ava';
import { from, lastValueFrom } from 'rxjs';
import { Frozen } from '../../../../../actors/storage/store/tablets/frozen.js';
import type { FrozenVolume } from '../../../../../actors/storage/store/volume.js';
import { secondTier } from '../../../../harness/tiers.js';
import { filled, group } from './kit.js';

/** The host d replaces c, and its disk fills up as the first rows arrive. */
async function withFullJoiner(t: ExecutionContext): ReturnType<typeof filled> {
  const kit = await filled(t);
  const { domain, tap } = kit;
  await domain.leave('c');
  domain.start('d');
  await domain.until(() => tap.before > 0);
  domain.disk('d').capacity = domain.disk('d').usedBytes + 50_000;
  await domain.until(() => domain.log.some((line) => line.includes('cannot take')));
  return kit;
}

test('a joiner with a full disk gives way to another host', async (t) => {
  const { domain, tablets } = await withFullJoiner(t);
  domain.start('e');
  await t.notThrowsAsync(domain.until(() => tablets('e').length === 4, 4000));
});

secondTier('a joiner with a full disk tries ever more rarely, until it has room', async (t) => {
  const { domain, expectWhole } = await withFullJoiner(t);
  await domain.advance(70_000);
  t.is(domain.log.filter((line) => line.includes('have not come')).length, 4);
  domain.disk('d').capacity = Infinity;
  await expectWhole();
});

secondTier('a prefetch outlasts a short failure of all donors', async (t) => {
  const { domain, host, tap, expectWhole } = await filled(t);
  await domain.leave('c');
  let isBroken = true;
  for (const {
    shards: { tablets },
  } of [host('a'), host('b')]) {
    const volumeNamed = tablets.volume.bind(tablets);
    tablets.volume = (name) => {
      if (isBroken) throw new Error('the engine restarts');
      return volumeNamed(name);
    };
  }
  domain.start('d');
  await domain.until(() => domain.log.some((line) => line.includes('have not come')));
  await domain.advance(1500);
  t.is(domain.log.filter((line) => line.includes('have not come')).length, 2);
  isBroken = false;
  await expectWhole();
  t.is(tap.joining, 0);
});

secondTier('a delta reads few large values at a time, also after many small ones', async (t) => {
  const { domain, host } = await filled(t);
  const { volume } = (await domain.until(host('a').disk!.stores.create(group, 0)))!;
  const values = Array.from({ length: 80 }, (_, i) => 'x'.repeat(i < 63 ? 1 : 300_000));
  await domain.until(volume.write(new Map(values.map((value, i) => [`k${i}`, [value, 1]])), 1));
  const frozen = volume.freeze();
  const lengths: number[] = [];
  const get: FrozenVolume['get'] = async (keys) => {
    const read = await frozen.get(keys);
    lengths.push(read.join('').length);
    return read;
  };
  const data = { version: 1, base: { ...volume.name, version: 1 }, changes: new Map() };
  const pages = new Frozen(data, { ...frozen, get }, 0).changesSince(0)!;
  await domain.until(lastValueFrom(from(pages)));
  t.deepEqual([lengths.length, Math.max(...lengths)], [17, 300_063]);
});

for (const [bytes, most] of [
  [10, 256],
  [100_000, 3],
  [1_000_000, 1],
] as const) {
  test(`a delta reads values of ${bytes} bytes ${most} at a time`, async (t) => {
    const keys = Array.from({ length: 300 }, (_, i) => `k${i}`);
    const value = new Uint8Array(bytes);
    const counts: number[] = [];
    const volume: Pick<FrozenVolume, 'get' | 'sizes' | 'changedSince'> = {
      sizes: (some) => Promise.resolve(some.map(() => bytes)),
      get(some) {
        counts.push(some.length);
        return Promise.resolve(some.map(() => value));
      },
      async *changedSince() {
        yield new Map(keys.map((key) => [key, 1]));
      },
    };
    const data = { version: 1, base: { store: 's', volume: 'v', version: 1 }, changes: new Map() };
    const given: string[] = [];
    for await (const page of new Frozen(data, volume as FrozenVolume, 0).changesSince(0)!) given.push(...page.keys());
    t.deepEqual([given, Math.max(...counts)], [keys, most]);
  });
}
