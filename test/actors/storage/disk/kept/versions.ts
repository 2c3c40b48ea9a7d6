/** Actors with a version for a kept directory: `node dist/test/actors/storage/disk/kept/main.js versions-4`. */
import type { Ref } from 'nact';
import { ask, type GroupRef, groupRef, type ReplicatedContext, spawnReplicated } from '../../../../../actors/index.js';
import { spawnSharded } from '../../../../../actors/sharding/index.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { copyDisks } from './voters.js';

/** One value of each kind that has a fingerprint. */
export const values: readonly unknown[] = [
  1,
  0.5,
  'żółć',
  2n,
  null,
  { a: [true] },
  new Map([[1, new Set('x')]]),
  new Date(7),
  'long'.repeat(3000),
];

/** A replicated and a keyed actor of version 3 that keep their messages, reply, send and set timers. */
export function spawnLists(system: Ref<never>, factor = 1): GroupRef<unknown, unknown[]>[] {
  const f = (list: unknown[], value: unknown, ctx: ReplicatedContext<unknown>): unknown[] => {
    ctx.reply(factor * list.length);
    ctx.send(groupRef(system, 'absent'), value);
    ctx.after(1e13, value, { name: 'far' });
    return [...list, value];
  };
  const props = { initialState: [], durable: true, version: 3, snapshotEvery: 1000 };
  return [
    spawnReplicated(system, f, 'list', props),
    spawnSharded(system, f, 'lists', { ...props, shards: 1 }).of('ann'),
  ];
}

/** Writes the directory `versions`, of three killed nodes. */
export async function writeVersions(folder: string): Promise<void> {
  const domain = await testDomain({ groups: { directory: 'versions' }, spawn: (system) => spawnLists(system) });
  for (const value of values) {
    for (const ref of domain.node('a').actors) await domain.until(ask(ref, value, { replies: 'one' }));
    await domain.advance(300);
  }
  copyDisks(domain, folder);
}
