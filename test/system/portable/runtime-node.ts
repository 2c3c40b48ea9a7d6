/**
 * A node for any runtime: `runtime-node.js NAME DOMAIN DIRECTORY [LISTEN SEED...]`. With addresses it uses `tcp()`. Each
 * line of its input is a command, which it answers with a line of JSON.
 */
import { createInterface } from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import { start } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import { groups, leaveDomain, multicast, read, tcp } from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { jobs, lock, sharedMap } from '../../../actors/toolkit/index.js';

const [name = '', domain = '', directory = '', listen, ...seeds] = process.argv.slice(2);
const transport =
  listen === undefined ? {} : { transport: tcp({ listen, seeds }), insecure: true, voters: seeds.length };
// on a busy machine nobody may be excluded for being slow
const system = start(groups({ domain, name, directory, detector: { timeout: 20_000, discovery: 100 }, ...transport }));

const map = sharedMap<unknown>(system, 'map', { durable: true });
const door = lock(system, 'door');
const boxes = spawnSharded(system, (_: unknown, value: unknown) => value, 'boxes', { shards: 2, durable: true });
const sample = new Map([[1n, [new Date(5), Buffer.alloc(200_000, 7)]]]);

/** Each runtime does the jobs of two queues, which are named after it. */
const queues = ['node', 'bun', 'deno'].flatMap((runtime) =>
  (['process', 'thread'] as const).map((isolation) =>
    runtime === name
      ? jobs(system, `${runtime}-${isolation}`, new URL('./runtime-job.js', import.meta.url), {
          isolation,
          durable: false,
        })
      : jobs(system, `${runtime}-${isolation}`, { durable: false }),
  ),
);

const commands: Record<string, () => Promise<unknown>> = {
  // in two steps, so only the lock keeps the count exact
  count: () =>
    door.run(async () => {
      const count = Number((await map.fetch('count'))?.value ?? 0) + 1;
      await map.set('count', count);
      return count;
    }),
  hold: () => door.acquire().then(() => true),
  write: () => Promise.all([map.set(name, sample), multicast(boxes.of(name), sample).delivered]).then(() => true),
  async read() {
    // after a restart of all, a shard counts as lost until the nodes with its logs are back
    await firstValueFrom(
      boxes.placement.pipe(filter(({ shards }) => shards.every(({ holders }) => holders.length > 0))),
    );
    const values = ['node', 'bun', 'deno'].flatMap((key) => [
      map.fetch(key).then((entry) => entry?.value),
      read(boxes.of(key), (value) => value, { linearizable: true }),
    ]);
    return (await Promise.all(values)).every((value) => isDeepStrictEqual(value, sample));
  },
  async work() {
    const results = (await Promise.all(queues.map((queue) => queue.add(sample).done))) as [string, unknown][];
    return results.map(([runtime, data]) => isDeepStrictEqual(data, sample) && runtime);
  },
};

for await (const event of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify({ event, value: await commands[event]?.() }));
}
await leaveDomain(system);
