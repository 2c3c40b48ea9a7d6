/** Open transactions and indexes, for a kept directory: `node dist/test/actors/storage/disk/kept/main.js atomic-7`. */
import type { Ref } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { snapshotSoon } from '../../../../../actors/groups/member/compaction/snapshots.js';
import { collection, defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { deferred } from '../../../../../actors/groups/queues/deferred.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { never } from '../../../objects/scripted.js';
import { places } from './forms.js';
import { copyDisks } from './voters.js';

const user = defineObject({
  state: () => ({ name: '', points: 0 }),
  collections: { names: collection<string, boolean>() },
  indexes: { byPoints: ({ points }) => points },
  unique: { name: ({ name }) => name },
  methods: {
    rename(ctx, name: string): void {
      ctx.state.name = name;
      ctx.collections.names.set(name, true);
      ctx.send(this).score();
    },
    score: (ctx): number => ++ctx.state.points,
    names: async (ctx): Promise<string[]> => (await ctx.collections.names.list()).map(([name]) => name),
  },
});

function spawnPlace(system: Ref<never>, place: string, gate: Promise<unknown>) {
  const props = { durable: true, shards: 2 };
  const users = spawnObjects(system, user, `${place}-users`, props);
  const desk = defineObject({
    state: () => 0,
    atomic: ['renameTwice'],
    methods: {
      async renameTwice({ key }): Promise<void> {
        for (const count of [1, 2]) await users.of(key).rename(`${key} ${count}`);
        await (key === 'decided' ? gate : never);
      },
    },
  });
  return { users, desks: spawnObjects(system, desk, `${place}-desks`, props) };
}

/** The program of one node. */
export function spawnAtomic(system: Ref<never>, gate: Promise<unknown> = never) {
  return { log: spawnPlace(system, 'log', gate), snapshot: spawnPlace(system, 'snapshot', gate) };
}

/** Writes the directory `atomic`, of three killed nodes. */
export async function writeAtomic(folder: string): Promise<void> {
  const gate = deferred<boolean>();
  const domain = await testDomain({
    groups: { directory: 'atomic' },
    spawn: (system) => spawnAtomic(system, gate.promise),
  });
  for (const place of places) {
    const { users, desks } = domain.node('a').actors[place];
    for (const key of ['decided', 'open']) await domain.until(users.of(key).rename(key));
    for (const key of ['decided', 'open']) desks.of(key).renameTwice().catch(String);
  }
  await domain.advance(1000);
  // no participant hears of the decision
  for (const { system } of domain.nodes) hostOf(system).members.relayPauses.begin();
  gate.resolve(true);
  await domain.advance(500);
  for (const { system } of domain.nodes)
    for (const [group, member] of hostOf(system).members) if (group.includes('snapshot-')) snapshotSoon(member);
  await domain.advance(500);
  copyDisks(domain, folder);
}
