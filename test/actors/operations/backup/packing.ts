/** What the tests of packing share. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { survey } from '../../../../actors/operations/cli/disk-survey.js';
import { readLog } from '../../../../actors/storage/disk/log-reader.js';
import { systemFiles } from '../../../../actors/storage/disk/system-files.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import type { Restored } from '../../../../actors/index.js';
import { shardOf } from '../../../../actors/sharding/keys.js';
import { partsOf, type ShardState } from '../../../../actors/sharding/shard/state.js';
import {
  keys,
  lastBackup,
  type Office,
  openVaults,
  props,
  restoreAnew,
  startPaying,
  startRestored,
  thisLibrary,
} from './office.js';

/** The options of a restore that packs. */
export const pack = { pack: true };
/** In milliseconds. */
export const hour = 3_600_000;

/** By name: the number of packed groups, or why there are none. */
export function outcomesOf({ sharded }: Restored): Record<string, number | string> {
  return Object.fromEntries(sharded.map(({ name, groups, whyNotPacked }) => [name, whyNotPacked ?? groups]));
}

/** The records of each log. The files differ in their salts. */
export async function recordsIn(t: ExecutionContext, directory: string): Promise<Record<string, string>> {
  const { logs, faults } = await survey(directory);
  t.deepEqual(faults, []);
  const all: Record<string, string> = {};
  for (const log of logs)
    for await (const batch of readLog(systemFiles, log.path, log))
      all[log.group] = (all[log.group] ?? '') + Buffer.concat(batch).toString('hex');
  return all;
}

/** Takes a backup while the tills pay. */
export async function backupUnderLoad(t: ExecutionContext, domain: Office, library = thisLibrary) {
  await openVaults(domain);
  const paid = startPaying(domain, 12);
  await domain.until(() => paid.every((n) => n >= 4));
  return { confirmed: [...paid], folder: await lastBackup(t, domain, {}, library) };
}

/** Packs a map that release 0.4.0 has written. */
export async function expectPackedMap(t: ExecutionContext, library: typeof thisLibrary): Promise<void> {
  const mapIn =
    ({ sharedMap }: typeof library) =>
    (system: Ref<never>) =>
      sharedMap<string>(system, 'prices', props);
  const old = await library.testDomain({ nodes: 1, groups: { directory: 'data' }, spawn: mapIn(library) });
  for (const key of keys) {
    await old.until(old.node('a').actors.set(key, key, { ttl: hour }));
    await old.until(old.node('a').actors.set(`${key} stays`, key));
  }
  await old.advance(10_000);
  const late = keys.find((key) => shardOf(key, 4) === 3)!;
  await old.until(old.node('a').actors.set(late, late, { ttl: hour }));
  const made = await restoreAnew(t, await lastBackup(t, old, {}, library), pack);
  t.deepEqual(outcomesOf(made), { 'tools.map.prices': 1 });

  // this machine's clock is behind
  const domain = await startRestored(t, [made.directory], mapIn(thisLibrary), 0);
  const prices = domain.node('a').actors;
  await domain.until(prices.ready());
  const { state, systemState, time } = hostOf(domain.node('a').system).members.get('tools.map.prices+0of4')!.replica;
  const entries = () => partsOf(state as ShardState).flatMap(({ actors }) => [...actors] as [string, number[]][]);
  const lastStamp = Math.max(...entries().map(([, entry]) => entry[1]!));
  t.like(state, { lastStamp });
  t.true(time >= Math.floor(lastStamp / 1000));
  for (const key of keys) t.like(await domain.until(prices.fetch(key)), { value: key });
  await domain.until(prices.delete(late));
  await domain.until(prices.set('new', 'new', { ttl: hour }));
  t.is(systemState?.timers.size, keys.length);
  await domain.until(() => systemState?.timers.size === 0, 2 * hour);
  t.deepEqual(
    entries()
      .map(([key]) => key)
      .sort(),
    keys.map((key) => `${key} stays`),
  );
  t.true(partsOf(state as ShardState).every(({ timers }) => timers.size === 0));
}
