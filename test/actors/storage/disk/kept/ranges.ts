/** Groups of many shards for a kept directory: `node dist/test/actors/storage/disk/kept/main.js ranges-5`. */
import type { Ref } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { groupRef, multicast } from '../../../../../actors/index.js';
import { snapshotSoon } from '../../../../../actors/groups/member/compaction/snapshots.js';
import { callAs, defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { sharedMap } from '../../../../../actors/toolkit/index.js';
import { places } from './forms.js';
import { copyDisks } from './voters.js';

/** These fall into all shards. */
export const keys = [...'abcdfgjl'];
/** What each key gets: before the finished split, and before the one that is half done. */
export const rounds = ['early', 'late'];
/** Timers are due, and entries end, after so many milliseconds. */
export const dueMillis = 30_000;

function spawnPlace(system: Ref<never>, place: string) {
  const props = { durable: true, shards: 8 };
  const list = defineObject({
    state: (): string[] => [],
    methods: {
      add: (ctx, item: string): number => ctx.state.push(item),
      post(ctx, item: string): number {
        ctx.send(lists.of(`copy of ${ctx.key}`)).add(item);
        ctx.send(groupRef<string>(system, 'archive'), `${place} ${ctx.key} ${item}`);
        ctx.after(dueMillis, this, { name: 'due' }).add('due');
        return ctx.state.push(item);
      },
    },
  });
  const lists = spawnObjects(system, list, `${place}-lists`, props);
  return { lists, map: sharedMap<string>(system, `${place}-map`, props) };
}

/** The program of one node, without the group `archive`. So the sends to that wait. */
export function spawnRanges(system: Ref<never>) {
  return { log: spawnPlace(system, 'log'), snapshot: spawnPlace(system, 'snapshot') };
}

/** Writes the directory `ranges`, of three killed nodes. Each type has split at shard 4, and has frozen its shards 6 and 7. */
export async function writeRanges(folder: string): Promise<void> {
  const domain = await testDomain({ groups: { directory: 'ranges' }, spawn: spawnRanges });
  await domain.expectConverged();
  const { system, actors } = domain.node('a');
  const write = async (item: string): Promise<void> => {
    for (const { lists, map } of Object.values(actors)) {
      await domain.until(Promise.all(keys.map((key) => callAs(lists.of(key), { idempotencyKey: item }).post(item))));
      await domain.until(Promise.all(keys.map((key) => map.set(`${item} ${key}`, item, { ttl: dueMillis }))));
      await domain.until(lists.count());
    }
  };
  const split = async (first: number, at: number): Promise<void> => {
    for (const name of places.flatMap((place) => [`${place}-lists`, `tools.map.${place}-map`]))
      await domain.until(multicast(groupRef(system, `${name}+${first}of8`), [null, 'split', at]).delivered);
    await domain.advance(1000);
  };
  for (const { map } of Object.values(actors)) {
    await domain.until(Promise.all(keys.map((key) => map.set(key, 'cleared'))));
    await domain.until(map.clear());
  }
  await write('early');
  await split(0, 4);
  await write('late');
  // a held node founds no child
  for (const node of domain.nodes) hostOf(node.system).members.relayPauses.begin();
  await split(4, 6);
  for (const node of domain.nodes)
    for (const [group, member] of hostOf(node.system).members)
      if (group.includes('snapshot-') && member.replica.view) snapshotSoon(member);
  await domain.advance(500);
  copyDisks(domain, folder);
}
