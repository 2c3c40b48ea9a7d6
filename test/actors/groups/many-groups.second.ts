/** A domain with many groups stays open to joiners, and a node keeps nothing for each group that it has left. */
import test from 'ava';
import type { Ref } from 'nact';
import { Registry } from 'prom-client';
import { messageBytes } from '../../../lib/membership/messages.js';
import { configBytesMax } from '../../../lib/limits.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { defaultCodec } from '../../../actors/storage/codec/codec.js';
import { noRefs } from '../../../actors/storage/codec/wire-format.js';
import { groupRef, GroupRefused, leave, multicast, read, spawnMember, spawnReplicated } from '../../../actors/index.js';
import { registerMetrics } from '../../../actors/operations/telemetry/prometheus.js';
import { jobs, sharedMap } from '../../../actors/toolkit/index.js';
import { times, trio } from '../toolkit/trio.js';

const count = (sum: number) => sum + 1;

/** Long names fill the list with few groups. */
const longName = (n: number) => String(n).padEnd(256, 'g');
const codec = { ...defaultCodec(noRefs), name: 'c'.repeat(250) };

/** Spawns members, and resolves with the numbers of those that the domain lets in. */
async function spawnAll(system: Ref<unknown>, numbers: readonly number[]): Promise<number[]> {
  const results = numbers.map((n) =>
    read(spawnMember(system, count, longName(n), { initialState: 0, codec }), () => [n], { linearizable: true }).catch(
      (error: unknown) => {
        if (error instanceof GroupRefused && /groups is full.*shorter names/.test(error.why)) return [];
        throw error;
      },
    ),
  );
  return (await Promise.all(results)).flat();
}

test.serial(
  'nodes that spawn too many groups at once are refused, and joiners get in and can enter them',
  async (t) => {
    const { shop, a, b, c, now } = await trio(t, (system) => system);
    const spawned = await now(
      Promise.all(
        [a, b, c].map((system, i) =>
          spawnAll(
            system,
            times(620, (n) => 3 * n + i),
          ),
        ),
      ),
    );
    const open = spawned.flat();
    t.true(open.length > 1700 && open.length < 3 * 620, `${open.length} groups`);
    t.regex(
      shop.log.join('\n'),
      /error this node cannot join group '\d+g+': the list of the domain's \d+ groups is full/,
    );

    const { system: d } = await shop.join('d');
    const some = open.slice(0, 20);
    t.deepEqual(await now(spawnAll(d, some)), some);
    t.deepEqual(await now(spawnAll(d, [9999])), []);
    const { config, ledger } = hostOf(d).incarnation.core?.membership ?? {};
    t.true(
      config &&
        ledger &&
        messageBytes({ kind: 'config-snapshot', config, ledger, configChanges: [] }) <= configBytesMax,
    );

    await shop.leave('c');
    t.deepEqual(await now(spawnAll(d, [9999])), [9999]);
  },
);

/** The names of rooms that can be reached from an object, without calling any function. */
function roomsIn(root: object): Set<string> {
  const rooms = new Set<string>();
  const seen = new Set<unknown>([root]);
  for (const value of seen) {
    if (typeof value === 'string') for (const [name] of value.matchAll(/room-\d+/g)) rooms.add(name);
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) continue;
    const parts: unknown[] = value instanceof Map || value instanceof Set ? [...value].flat() : Object.values(value);
    for (const part of parts) seen.add(part);
  }
  return rooms;
}

test.serial('no node remembers groups that were left long ago, and the ids of multicasts stay unique', async (t) => {
  const { shop, a, b, c, now } = await trio(t, (system) => system, { groups: { directory: 'data' } });
  const registry = new Registry();
  registerMetrics(a, registry);
  const actors = async (name: string) => {
    const refs = [a, b].map((system) => spawnReplicated(system, count, name, { initialState: 0, durable: false }));
    const receipts = refs.map((ref) => multicast(ref, 1));
    await Promise.all(receipts.map(({ stable }) => stable));
    await multicast(groupRef(c, name), 1).delivered;
    await Promise.all(refs.map((ref) => leave(ref)));
    return receipts.map(({ id }) => id);
  };
  const tools = async (name: string) => {
    const [map, queue] = [sharedMap(a, name, { ttl: 1e9, durable: false }), jobs(b, name, count, { durable: false })];
    await Promise.all([map.set('k', 1), queue.add(1).done]);
    await Promise.all([map.close(), queue.close()]);
  };
  const ids = await now(actors('room-0'));
  await now(tools('room-1'));
  // long names, so that these few configuration changes are more than a joiner gets
  const other = async (system: Ref<unknown>, n: number) => {
    const ref = spawnMember(system, count, longName(n), { initialState: 0 });
    await multicast(ref, 1).stable;
    await leave(ref);
  };
  for (let round = 0; round < 4; round++) {
    await now(Promise.all(times(200, (n) => other(n % 2 === 0 ? a : b, 200 * round + n))));
    await shop.expectConverged();
  }
  for (const system of [a, b, c]) t.deepEqual([...roomsIn(hostOf(system))], []);
  t.notRegex(await registry.metrics(), /room-/);

  t.is(new Set([...ids, ...(await now(actors('room-0')))]).size, 4);
  await shop.expectConverged();
});
