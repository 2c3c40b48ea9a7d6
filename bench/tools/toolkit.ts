/** The toolkit's side: each process holds a replica of everything. */
import { start } from 'nact';
import { groups, udpMulticast } from '../../actors/index.js';
import { jobs, lock, sharedMap, topic } from '../../actors/toolkit/index.js';
import type { Network } from '../processes.js';
import { concurrency, type Side, type Sides } from './work.js';

/** Joins the domain. Calls `handle` for each message and each job that this process gets. */
export async function openToolkit({ domain, address, port }: Network, handle: () => void): Promise<Sides> {
  // the load may keep a process from the processor for long
  const system = start(
    groups({ domain, detector: { timeout: 10_000 }, transport: udpMulticast({ address, port }), insecure: true }),
  );
  const map = sharedMap(system, 'bench');
  // Redis keeps no messages either
  const news = topic<string>(system, 'bench', { keep: 0 });
  news.subscribe().subscribe(handle);
  const queue = jobs<string, void>(system, 'bench', handle, { concurrency, maxBacklog: Infinity, maxBytes: Infinity });
  await Promise.all([map, news, queue, lock(system, 'bench')].map((tool) => tool.ready()));
  const side: Side = {
    get: (key) => map.get(key),
    fetch: async (key) => (await map.fetch(key))?.value,
    set: (key, value) => map.set(key, value),
    increment: (key) => map.increment(key),
    publish: (message) => news.publish(message),
    lock: async (name) => (await lock(system, name).acquire()).release(),
    addJobs: (all) => Promise.all(all.map((data) => queue.add(data))),
  };
  return { single: side, pipelined: side };
}
