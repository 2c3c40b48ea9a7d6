/** Durable shards for a kept directory: `node dist/test/actors/storage/disk/kept/main.js shards-2`. */
import type { Ref } from 'nact';
import { groupRef, multicast } from '../../../../../actors/index.js';
import { type Sharded, spawnSharded } from '../../../../../actors/sharding/index.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { apply, initialStateFunc, type ToCart } from '../cart.js';
import { copyDisks } from './voters.js';

/** Actors that each keep texts. */
export type Carts = Sharded<ToCart, readonly string[]>;

const century = 100 * 365 * 86_400_000;
const snapshotEvery = 60;
/** Too long for the name of a timer, so the shard takes a hash. */
const longKey = 'k'.repeat(1100);
/** These fall into all shards. */
export const keys = ['ann', 'bob', 'cy', 'dee', '', 'żółć 🛒', longKey];

/** Spawns {@link Carts}. */
export function spawnCarts(system: Ref<never>): Carts {
  return spawnSharded(system, apply, 'Carts', { initialStateFunc, shards: 3, durable: true, snapshotEvery });
}

/**
 * Writes the directory `shards`, of three killed nodes. What begins with 'early' is in the snapshots, and what begins
 * with 'late' only in the messages. Of both times, each key has a timer with a name, one without, and a send to an absent archive.
 */
export async function writeShards(folder: string): Promise<void> {
  const domain = await testDomain({ groups: { directory: 'shards' }, spawn: spawnCarts });
  const carts = domain.node('a').actors;
  const put = (key: string, message: ToCart) => domain.until(multicast(carts.of(key), message).delivered);
  const spoiltElsewhere = [...'uvwxyz'].find((key) => carts.shardOf(key) !== carts.shardOf('spoilt'))!;
  await domain.advance(2000);
  await put('cleared', { text: 'gone', after: 1e6 });
  await domain.until(carts.clear());
  for (const when of ['early', 'late']) {
    for (const key of keys) {
      await put(key, { text: `${when} soon`, after: 900_000 });
      await put(key, { text: `${when} far`, after: century, name: when });
      await put(key, { text: `${when} filed`, to: 'archive' });
    }
    await put('ann', { text: `${when} passed`, to: carts.of('bob') });
    await put(`${when} removed`, { text: 'gone', after: 900_000 });
    await put(`${when} removed`, { text: 'gone', removes: true });
    // a purge removes the early one; the late one of its shard goes at once, and the other by a purge in the log
    for (const key of when === 'early' ? ['spoilt'] : ['spoilt', spoiltElsewhere])
      await put(key, { text: 'gone', after: 900_000, spoils: true });
    const shard = `Carts+${carts.shardOf(when === 'early' ? 'spoilt' : spoiltElsewhere)}of3`;
    await domain.until(multicast(groupRef(domain.node('a').system, shard), [null, 'purge']).delivered);
    await domain.advance(100);
    // each count is a message to each shard
    for (let i = 0; i < (when === 'early' ? snapshotEvery : 1); i++) await domain.until(carts.count());
  }
  copyDisks(domain, folder);
}
